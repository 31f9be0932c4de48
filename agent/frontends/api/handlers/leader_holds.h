// LeaderHolds serves `leader-hold` and `leader-release` for holders that an ID identifies, so that
// their requests may arrive on any connection. The election sees them as it sees any other holder.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "agent/frontends/api/backend/backend.h"
#include "agent/frontends/api/protocol/leader.h"
#include "agent/frontends/api/server/call.h"

namespace muster::api {

class LeaderHolds {
public:
    using Answer = std::function<void(const election::Reply&)>;

    // Other holders must have an id below this.
    static constexpr election::HolderId first_holder = election::HolderId{1} << 63U;

    // REQUIRES: `backend` outlives this object.
    explicit LeaderHolds(Backend& backend) : backend_(&backend) {}

    // These call `answer` once, unless the client goes first. REQUIRES: the request has an ID.
    void hold(const HoldRequest& request, const UntypedCall& call, Answer answer);
    void release(const ReleaseRequest& request, const UntypedCall& call, const Answer& answer);

private:
    struct Attempt;

    void claim(const std::shared_ptr<Attempt>& attempt);
    void on_claimed(const std::shared_ptr<Attempt>& attempt, election::Reply reply);
    bool may_renew(election::HolderId holder, election::Term term) const;

    Backend* backend_;
    // Those that were granted a name in this term, and have not released it.
    std::set<election::HolderId> holders_;
    std::pair<election::ClusterId, election::Term> term_{election::no_cluster, 0};
    std::vector<std::weak_ptr<Attempt>> waiting_;
};

}  // namespace muster::api
