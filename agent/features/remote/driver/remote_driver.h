// RemoteDriver makes this agent's calls to other agents, and passes theirs to the Callee. It sends
// nothing unless a client asks for it. Pure.
#pragma once

#include <map>
#include <optional>

#include "agent/core/node/feature.h"
#include "agent/features/remote/callee.h"

namespace muster {

class RemoteDriver final : public Feature {
public:
    RemoteDriver(const Core& core, Random random)
        : core_(core), random_(random), callee_(core.name, random_.split()) {}

    // Ends with exactly one element of Effects::remote_replies.
    void call(TimePoint now, RequestId request, remote::Call call, Effects& effects);
    // Takes the result of one of Effects::remote_calls.
    void finish(TimePoint now, std::uint64_t ticket, Bytes result, Effects& effects);

    bool receive_stream(TimePoint now, swim::StreamId id, const swim::StreamMessage& message,
                        Effects& effects) override;
    bool stream_failed(TimePoint now, swim::StreamId id, const Error& error) override;
    void tick(TimePoint now, Effects& effects) override;
    void poll(TimePoint now, const std::vector<Bytes>& touched, Effects& effects) override;
    TimePoint next_deadline() const override;

private:
    struct Outgoing {
        remote::Call call;
        Endpoint to;
        std::uint64_t id = 0;
        TimePoint deadline;
        TimePoint send_at;  // `never` while a stream is open
        Duration pause{};
        std::uint64_t ticket = 0;
        unsigned failures = 0;  // in a row
        std::optional<remote::Reply> reply = {};

        void fail(const std::string& error);
        void repeat_later(TimePoint now);
    };

    Result<Endpoint> address_of(const Bytes& name) const;
    Bytes serve(TimePoint now, BytesView payload, Effects& effects);
    void send(TimePoint now, RequestId request, Outgoing& outgoing, Effects& effects);

    Core core_;
    Random random_;
    remote::Callee callee_;
    std::map<RequestId, Outgoing> outgoing_;
    std::map<swim::StreamId, RequestId> streams_;
};

}  // namespace muster
