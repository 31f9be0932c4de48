// LocalInstances holds the instances that this agent checks: those declared in its configuration,
// and those that clients have attached. Pure.
//
// After any change, pass tags() to the node, which announces them. The class is copyable, so that
// the caller can try a change and discard it if the node has no room for the tags.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/services/check.h"

namespace muster::services {

// The part of a [[provide]] table that an attachment must agree with.
struct Declaration {
    std::string check;
    std::uint64_t port = 0;
    std::uint64_t weight = 0;
};

// Fails if the port (0 for none) or the weight does not fit the declaration, or the lack of one.
Result<void> check_attachment(const InstanceName& name, const std::optional<Declaration>& declared,
                              std::uint64_t port, std::optional<std::uint64_t> weight);

class LocalInstances {
public:
    // Identifies one run of a check, or one attachment. It is never 0.
    using Ticket = std::uint64_t;

    struct Entry {
        Check check;
        bool declared = true;
        Ticket ticket = 0;  // of the latest run, or of the current attachment
    };
    struct Run {
        Ticket ticket = 0;
        Spec spec;
    };

    explicit LocalInstances(std::uint64_t seed) : random_(seed) {}

    // Replaces the declared instances, and returns a phrase for each change. An instance keeps its
    // state unless its address, port or kind of check changes. An attachment ends with that state,
    // and also if the instance's `user` is replaced or removed.
    std::vector<std::string> configure(TimePoint now, const std::vector<Spec>& specs);

    // Continues from the previous run of the agent, under the same rules as configure(). Call it
    // after the first configure(). `has_left` is true if that run left the cluster.
    // REQUIRES: `saved` is from this boot of the host.
    void restore(TimePoint now, const SavedState& saved, bool has_left);
    std::vector<SavedInstance> save() const;
    // Removes the instances that restore() added.
    void erase_undeclared();

    // Makes an instance pass until detach(). If it is not declared, `port` must not be 0, and the
    // instance exists until then.
    Result<Ticket> attach(TimePoint now, const InstanceName& name, std::uint16_t port,
                          std::optional<std::uint32_t> weight);
    // Ends an attachment. Unless it is `planned`, this counts as a failure.
    void detach(TimePoint now, Ticket ticket, bool planned = false);
    // Returns false once detach() or configure() has ended the attachment.
    bool is_attached(Ticket ticket) const;
    // Records a result for an instance with a TTL check.
    Result<void> report(TimePoint now, const InstanceName& name, CheckResult result);

    // Returns one check that must run now, if any. Call finish() when it has ended.
    std::optional<Run> start_next(TimePoint now);
    // See Check::finish(). Ignores the run of an instance that has been removed or replaced.
    void finish(TimePoint now, Ticket ticket, std::optional<CheckResult> result);
    void expire(TimePoint now);
    TimePoint next_deadline() const;

    // Returns true if an instance passes its check but is damped.
    bool withholds_any() const;
    // Ends the damping of such instances if their service has no other. `is_offered_elsewhere`
    // returns whether another member offers a service.
    void release_last(TimePoint now, const std::function<bool(BytesView)>& is_offered_elsewhere);
    // Ends all damping and forgets all failures.
    void forgive() { damper_ = {}; }
    const Damper& damper() const { return damper_; }

    // Returns the instances sorted by name. One is up if its check passes and it is not damped.
    std::vector<ServiceTag> tags() const;
    const std::map<InstanceName, Entry>& all() const { return entries_; }

private:
    bool is_withheld(const Check& check) const;
    // Calls `input`, and tells the damper if that changes the state of `check`.
    void observe(TimePoint now, const Check& check, const std::function<void()>& input);
    void erase_detached();

    std::map<InstanceName, Entry> entries_;
    Damper damper_;
    Random random_;
    Ticket last_ticket_ = 0;
};

}  // namespace muster::services
