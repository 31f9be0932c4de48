// Pages of the history for those who watch it: a few are read at once, who else wants one waits for
// a turn. A write wakes all who watch, and the journal takes few questions at a time.
//
// Loop thread only. What still waits when this is gone is never answered.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>

#include "agent/api/backend/backend.h"

namespace muster::api {

class ReadLimiter {
public:
    static constexpr std::size_t at_once = 4;
    using Done = std::function<void(const Result<history::Page>&)>;

    // REQUIRES: the backend outlives this.
    explicit ReadLimiter(Backend& backend) : backend_(&backend) {}

    // `done` is called once, later or during the call.
    void ask(const history::Query& question, Done done);

private:
    struct Wanted {
        history::Query question;
        Done done;
    };
    void serve();

    Backend* backend_;
    std::deque<Wanted> waiting_;
    std::size_t reading_ = 0;
    bool serving_ = false;  // serve() is on the stack
    // Answers hold a weak one: what comes after this is gone finds nothing.
    std::shared_ptr<ReadLimiter*> self_ = std::make_shared<ReadLimiter*>(this);
};

}  // namespace muster::api
