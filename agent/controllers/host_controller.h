// HostController serves the host list, and reports the hosts that do not have it.
#pragma once

#include <deque>

#include "agent/controllers/status_source.h"
#include "agent/frontends/api/backend/hosts.h"
#include "agent/runtime/host_list_writer.h"

namespace muster {

class HostController final : public api::HostBackend, public StatusSource {
public:
    HostController(const EventLoop& loop, NodeDriver& driver, const HostListWriter& writer)
        : loop_(loop), driver_(driver), writer_(writer) {}

    void list(const api::HostsRequest& request, Done done) override;
    Result<api::HostsPublishReply> publish(const api::HostsPublishRequest& request) override;

    void tick(TimePoint now);
    TimePoint next_deadline() const;

    void add_stats(api::Stats& stats) const override;
    void add_findings(diagnostics::Report& report) const override;

private:
    struct Wait {
        TimePoint since;
        Done done;
    };

    Duration answer_time() const;
    api::HostsReply describe() const;
    api::HostInfo describe(const Bytes& name) const;

    const EventLoop& loop_;
    NodeDriver& driver_;
    const HostListWriter& writer_;
    std::deque<Wait> waits_;  // oldest first
};

}  // namespace muster
