// RemoteController forwards clients' commands to other members, and runs theirs on this one.
#pragma once

#include <memory>
#include <optional>

#include "agent/frontends/api/backend/remote.h"
#include "agent/frontends/api/server/server.h"
#include "agent/runtime/node_driver.h"
#include "agent/runtime/notice_log.h"

namespace muster {

class RemoteController final : public api::RemoteBackend {
public:
    RemoteController(EventLoop& loop, NodeDriver& driver, NoticeLog& notices,
                     std::optional<api::Server>& server, api::RemoteAccess allowed)
        : loop_(loop), driver_(driver), notices_(notices), server_(server), allowed_(allowed) {}

    void forward(const api::ForwardRequest& request, Done done) override;
    // Runs another member's command in a later iteration of the event loop.
    void serve(const remote::Incoming& call);

private:
    struct Batch;

    void ask_next(const std::shared_ptr<Batch>& batch);
    void run(const Bytes& from, const Bytes& line, api::RemoteAccess allowed,
             api::Audience audience, const std::function<void(Bytes)>& done);

    EventLoop& loop_;
    NodeDriver& driver_;
    NoticeLog& notices_;
    std::optional<api::Server>& server_;
    const api::RemoteAccess allowed_;
};

}  // namespace muster
