// A LockBackend whose replies a test sets, and that records the requests.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "agent/frontends/api/backend/locks.h"

namespace muster::api {

class FakeLocks final : public LockBackend {
public:
    // Returns the reply to a request. By default the cluster has no voters.
    std::function<locks::Reply(const locks::Request&)> respond = [](const locks::Request&) {
        locks::Reply reply;
        reply.reason = locks::Reason::NoVoters;
        reply.error = "locks need voters";
        return reply;
    };
    bool replies_at_once = true;  // otherwise the completions wait in `pending`
    std::vector<locks::Request> requests;
    std::vector<Done> pending;
    // A cancellation may outlive this object.
    std::shared_ptr<unsigned> cancellations = std::make_shared<unsigned>(0);

    std::function<void()> lock_request(const locks::Request& request, Done done) override {
        requests.push_back(request);
        if (replies_at_once)
            done(respond(request));
        else
            pending.push_back(std::move(done));
        return [count = cancellations] { ++*count; };
    }
};

}  // namespace muster::api
