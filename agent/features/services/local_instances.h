// LocalInstances holds the instances that this agent checks: those declared in its configuration,
// and those that clients have registered or attached. Pure.
//
// After any change, pass offers() to the node, which announces them. The class is copyable, so that
// the caller can try a change and discard it if the node has no room for the tags.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/features/services/attach_terms.h"
#include "agent/features/services/local_instance.h"

namespace muster::services {

// The part of a [[provide]] table that an attachment must agree with.
struct Declaration {
    std::string check;
    std::uint64_t port = 0;
    std::uint64_t weight = 0;
    Description description = {};
};

// Fails if the terms do not fit the declaration, or the lack of one.
Result<void> check_attachment(const InstanceName& name, const std::optional<Declaration>& declared,
                              const AttachTerms& terms);

class LocalInstances {
public:
    // Identifies one run of a check, or one attachment. It is never 0.
    using Ticket = std::uint64_t;

    using Entry = LocalInstance;
    struct Run {
        Ticket ticket = 0;
        ServiceTag instance;
        CheckSpec spec;
    };

    explicit LocalInstances(std::uint64_t seed) : random_(seed) {}

    // Replaces the configured instances, and returns a phrase for each change. See
    // LocalInstance::inherit() for the state that they keep. An attachment ends with that state.
    // An instance that was up is offered as changing until its new checks have a result.
    // A configured instance displaces any other of the same name.
    std::vector<std::string> configure(TimePoint now, const std::vector<Spec>& specs);
    // Replaces the registered instances in the same way. Fails if a name is otherwise in use.
    Result<void> set_registered(TimePoint now, const std::vector<Spec>& specs);
    // Gives the configured instances with the host name `host` a new address.
    void readdress(BytesView host, const Endpoint& address);
    // Returns the address of an instance with that host name, or else unresolved_address().
    Endpoint address_of(BytesView host) const;

    // Continues from the previous run of the agent, under the same rules as configure(). Call it
    // after the first configure(). `has_left` is true if that run left the cluster.
    // REQUIRES: `saved` is from this boot of the host.
    void restore(TimePoint now, const SavedState& saved, bool has_left);
    std::vector<SavedInstance> save() const;
    // Removes one instance that is not configured, and returns its name. Attached ones go first.
    std::optional<InstanceName> evict();

    // Makes the instance's check of kind Attached pass until detach(). If the instance is not
    // declared, it needs a port, and exists until then.
    Result<Ticket> attach(TimePoint now, const InstanceName& name, const AttachTerms& terms);
    // Ends an attachment. Unless it is `planned`, this counts as a failure.
    void detach(TimePoint now, Ticket ticket, bool planned = false);
    // Returns false once detach() or configure() has ended the attachment.
    bool is_attached(Ticket ticket) const;
    // Records a result for a TTL check. `check_id` may be empty if the instance has only one.
    Result<void> report(TimePoint now, const InstanceName& name, CheckResult result,
                        std::string_view check_id = {});

    // Keeps an instance down, or ends that. A drain ends with the instance's declaration. That of
    // an undeclared instance outlasts its process, so that the process can be replaced meanwhile.
    Result<void> drain(const InstanceName& name, bool is_on);
    bool is_drained(const InstanceName& name) const { return drained_.contains(name); }
    std::vector<InstanceName> drained() const { return {drained_.begin(), drained_.end()}; }

    // Changes an instance's tags, after discarding the earlier changes if `reset` is set. The
    // changes last as long as a drain would.
    Result<void> edit_tags(const InstanceName& name, std::span<const Bytes> add,
                           std::span<const Bytes> remove, bool reset);
    const std::map<InstanceName, TagEdits>& tag_edits() const { return tag_edits_; }
    // Returns the instance's description with those changes.
    Description description_of(const Entry& entry) const;

    // Returns the check that has been due for longest, if any. Call finish() when it has ended.
    // Checks that need a process wait until `processes_from`.
    std::optional<Run> start_next(TimePoint now, TimePoint processes_from = TimePoint::min());
    // See Check::finish(). Ignores the run of an instance that has been removed or replaced.
    void finish(TimePoint now, Ticket ticket, std::optional<CheckResult> result);
    void expire(TimePoint now);
    TimePoint next_deadline(TimePoint processes_from = TimePoint::min()) const;

    // Returns true if an instance passes its check but is damped.
    bool withholds_any() const;
    // Ends the damping of such instances if their service has no other. `is_offered_elsewhere`
    // returns whether another member offers a service.
    void release_last(TimePoint now, const std::function<bool(BytesView)>& is_offered_elsewhere);
    // Ends all damping and forgets all failures.
    void forgive();
    const Damper& damper() const { return damper_; }

    // Returns the instances sorted by name. One is up if its checks pass and it is neither damped
    // nor drained.
    std::vector<ServiceTag> tags() const;
    std::vector<Offer> offers() const;
    // Returns a number that changes whenever offers() may change, or a check has its first result.
    std::uint64_t revision() const { return revision_; }
    const std::map<InstanceName, Entry>& all() const { return entries_; }

private:
    std::vector<std::string> replace(TimePoint now, const std::vector<Spec>& specs,
                                     bool registered);
    Entry& add_undeclared(TimePoint now, const InstanceName& name, const AttachTerms& terms);
    std::pair<Entry*, Check*> find(Ticket ticket);
    bool is_withheld(const Entry& entry) const;
    bool is_up(const Entry& entry) const;
    // Calls `input`, which changes `check`, and tells the damper if that changes `entry`.
    void observe(TimePoint now, Entry& entry, const Check& check,
                 const std::function<void()>& input);
    void erase_detached();

    std::map<InstanceName, Entry> entries_;
    std::set<InstanceName> drained_;
    std::map<InstanceName, TagEdits> tag_edits_;
    std::uint64_t revision_ = 0;
    Damper damper_;
    Random random_;
    Ticket last_ticket_ = 0;
};

}  // namespace muster::services
