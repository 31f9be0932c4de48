// Roster decides which of this agent's instances get a `svc.*` tag, and gives each of the others a
// slot (docs/internals/services.md). It is a value, so a change can be tried first. Pure.
//
// An instance keeps its tag while it exists, and its slot while its endpoint stays the same. Slots
// are assigned in a cycle, and no slot is assigned twice under one layout number.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/features/services/instance.h"
#include "agent/features/services/section.h"

namespace muster::services {

// What the instances share the member's metadata with.
struct Room {
    cluster::Tags tags = {};
    Bytes muster_tag = {};         // in its longest form
    bool extra_instances = false;  // any instance may be extra
};

// Returns the tags that `instances` need, in their longest form. While there is room for these, a
// change of health always fits.
cluster::Tags reserved_tags(const std::vector<ServiceTag>& instances);
// The same for all `offers`. An extra instance needs no room, but its name is reserved too.
cluster::Tags reserved_names(const std::vector<Offer>& offers);

// Returns an error if `tags` have the name of a reserved tag, or leave no room for the reserved
// tags and `muster_tag`.
Result<void> check_room(const cluster::Tags& tags, const std::vector<ServiceTag>& instances,
                        BytesView muster_tag);

class Roster {
public:
    // `seed` must differ between runs of the agent. `saved` is empty or a result of save().
    explicit Roster(std::uint64_t seed = 0, BytesView saved = {});

    // Returns the roster that follows this one, even if it does not fit. Names must be distinct.
    Roster with(std::vector<Offer> offers, const Room& room) const;
    // Returns this roster with the offers of `announced` in place of the changing instances that
    // are up there, even if they do not fit. Returns nullopt if there are none. Extra instances are
    // not replaced, because their slots change with their endpoints.
    std::optional<Roster> interim(const Roster& announced) const;
    // Returns an error if there are too many instances, or a user's tag has the name of one.
    Result<void> check_names(const Room& room) const;
    // Likewise, and if their tags do not fit.
    Result<void> check_tags(const Room& room) const;
    // Likewise, and if section() is too large or the tag `muster.data` does not fit with them.
    Result<void> check_all(const Room& room) const;

    const std::vector<Offer>& offers() const { return offers_; }  // sorted by name
    std::vector<ServiceTag> tagged() const;
    bool is_up(const InstanceName& name) const;
    bool is_extra(const InstanceName& name) const;
    bool has_extras() const;
    // Returns the service section. It is empty if the tags express everything.
    const Bytes& section() const { return section_; }
    // Returns the health text. It is empty without extra instances.
    Bytes health() const;
    // Returns the assignment of tags and slots. It is empty without instances.
    Bytes save() const;

private:
    std::optional<std::size_t> find(const InstanceName& name) const;
    std::vector<bool> choose_tagged(const std::vector<Offer>& offers, const Room& room) const;
    void assign_slots(const Roster& before, const std::vector<bool>& is_tagged);
    Slot take_slot(SlotBits& used);
    void update_section();
    Bytes encode(bool with_descriptions) const;

    std::vector<Offer> offers_;
    std::vector<std::optional<Slot>> slots_;  // for each offer; nullopt if it has a tag
    Bytes section_;
    // Recently removed instances that had a tag. One that returns, as in a deploy, gets it back.
    std::vector<InstanceName> departed_;
    std::uint64_t seed_;
    std::uint32_t layout_ = 0;
    std::size_t next_slot_ = 0;
    // The slots that may have been assigned under layout_. At a start these are all, because a
    // crash may have lost some assignments.
    SlotBits assigned_ = ~SlotBits();
    // Extra instances move into free room only at a start. Later they would take that of departed_.
    bool is_starting_ = true;
};

}  // namespace muster::services
