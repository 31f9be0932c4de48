// What the local API needs to list members and to change membership and tags.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/cluster/tags/tags.h"
#include "agent/core/node/node.h"
#include "swim/base/bytes.h"

namespace muster::api {

struct JoinFailure {
    std::string seed;  // as the client wrote it
    std::string error;
};

struct JoinOutcome {
    std::size_t joined = 0;
    std::vector<JoinFailure> failed;
    bool is_lasting = true;    // the agent will look for its cluster after a clean stop
    std::string warning = {};  // why a successful join has not taken effect
};

class MemberBackend {
public:
    using Done = std::function<void(const Result<void>&)>;

    virtual ~MemberBackend() = default;

    // Returns the view's index, which rises with every change of the member list.
    virtual std::uint64_t index() const = 0;
    // Appends all members in no particular order. The views are valid until the node's next input.
    virtual void list(std::vector<MemberView>& out) const = 0;
    // Returns this agent's name.
    virtual const Bytes& self() const = 0;
    virtual const cluster::Tags& tags() const = 0;
    // Returns whether the member is reachable but still reported as failed
    // (docs/internals/detection.md, "Held out").
    virtual bool is_held_out(const Bytes& name) const = 0;
    // Returns an error if the member should not be forced to leave.
    virtual Result<void> check_force_leave(const Bytes& name) const = 0;
    virtual std::optional<cluster::Coordinate> coordinate(const Bytes& name) const = 0;
    // Returns all known coordinates, including this agent's, sorted by name.
    virtual std::vector<cluster::NamedCoordinate> coordinates() const = 0;

    // Resolves the seeds (HOST, HOST:PORT or NAME/HOST:PORT) and joins them. With `replay`, user
    // events from before the join are delivered too.
    virtual void join(std::vector<std::string> seeds, bool replay,
                      std::function<void(JoinOutcome)> done) = 0;
    // Leaves gracefully. The daemon exits after `done`. With `for_good`, a voter asks to be
    // replaced.
    virtual void leave(bool for_good, Done done) = 0;
    virtual void member_request(const MemberRequest& request, Done done) = 0;
    virtual void set_tags(const cluster::Tags& tags, Done done) = 0;
};

}  // namespace muster::api
