// A fixture that drives one Swim on a fake clock. Input goes through the codec and output is
// decoded, so that a test reads like the protocol.
#pragma once

#include <algorithm>
#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include "swim/swim.h"
#include "swim/wire/codec.h"
#include "swim/wire/packet.h"
#include "swim/wire/stream.h"

namespace muster::swim::script {

using namespace std::chrono_literals;

inline const Bytes vsn{"\x01\x05\x02\x02\x05\x05", 6};

// 10.0.0.i:7946. A reference, since messages hold views of its bytes. REQUIRES: i < 256
inline const Endpoint& endpoint(unsigned i) {
    static const auto all = [] {
        std::vector<Endpoint> endpoints;
        for (unsigned n = 0; n < 256; ++n) {
            const char ip[4] = {10, 0, 0, static_cast<char>(n)};
            endpoints.push_back(*Endpoint::from_bytes({ip, 4}, 7946));
        }
        return endpoints;
    }();
    return all.at(i);
}

// Members are named n1, n2, ..., at endpoint(1), endpoint(2), ...
inline Bytes name(unsigned i) {
    return "n" + std::to_string(i);
}

struct NoState final : Delegate {
    void append_user_state(bool, bool, Bytes& out) const override { out += "user state"; }
    void append_ack_payload(Bytes&) const override {}
};

// A sent message and its destination. The Script owns the bytes that the message points to.
struct Sent {
    Endpoint to;
    Message message;
};

class Script {
public:
    explicit Script(Config config = {})
        : config_(named(std::move(config))), swim_(config_, state_, Random(7)) {
        swim_.start(now, "meta", out);
        swim_.check();
    }

    static Config named(Config config) {
        config.name = name(1);
        config.advertise = endpoint(1);
        return config;
    }

    // Delivers a message from member `from`.
    template <class M>
    void receive(const M& message, unsigned from = 2) {
        Bytes bytes;
        encode(message, bytes);
        swim_.receive(now, endpoint(from), bytes, out);
        swim_.check();
    }
    void alive(unsigned i, std::uint32_t incarnation = 1, BytesView meta = "meta") {
        const Bytes who = name(i);
        const Endpoint where = endpoint(i);
        receive(Alive{incarnation, who, where.ip(), where.port(), meta, vsn});
    }
    void suspect(unsigned i, std::uint32_t incarnation, unsigned from) {
        const Bytes who = name(i);
        const Bytes accuser = name(from);
        receive(Suspect{incarnation, who, accuser});
    }
    void dead(unsigned i, std::uint32_t incarnation, unsigned from) {
        const Bytes who = name(i);
        const Bytes accuser = name(from);
        receive(Dead{incarnation, who, accuser});
    }
    // Like dead(), but also waits until the verdict has been verified.
    void fail(unsigned i, std::uint32_t incarnation, unsigned from) {
        dead(i, incarnation, from);
        pass(std::chrono::seconds(1));
        sent();
    }
    void add_members(unsigned last) {
        for (unsigned i = 2; i <= last; ++i)
            alive(i);
    }

    // Advances time, ticking at each deadline.
    void pass(Duration time) {
        const TimePoint end = now + time;
        while (swim_.next_deadline() <= end) {
            now = std::max(now, swim_.next_deadline());
            swim_.tick(now, out);
            swim_.check();
        }
        now = end;
    }

    const Member* member(unsigned i) const { return swim_.table().find(name(i)); }
    State state(unsigned i) const {
        REQUIRE(member(i) != nullptr);
        return member(i)->state;
    }

    // Returns the decoded messages sent since the last call.
    std::vector<Sent> sent() {
        std::vector<Sent> result;
        for (const Datagram& datagram : out.datagrams) {
            readers_.emplace_back(std::make_unique<PacketReader>());
            texts_.push_back(std::make_unique<Bytes>(out.view(datagram)));
            readers_.back()->decode(*texts_.back());
            CHECK(readers_.back()->errors().empty());
            for (const Message& message : readers_.back()->messages())
                result.push_back({datagram.to, message});
        }
        out.datagrams.clear();
        out.bytes.clear();
        return result;
    }
    // Like sent(), but returns only messages of type M.
    template <class M>
    std::vector<std::pair<Endpoint, M>> sent_of() {
        std::vector<std::pair<Endpoint, M>> result;
        for (const Sent& one : sent())
            if (const auto* message = std::get_if<M>(&one.message))
                result.emplace_back(one.to, *message);
        return result;
    }
    std::vector<WireEvent> events() { return std::exchange(out.events, {}); }

    Swim& swim() { return swim_; }

    TimePoint now{1000s};
    Output out;

private:
    NoState state_;
    Config config_;
    Swim swim_;
    std::vector<std::unique_ptr<PacketReader>> readers_;
    std::vector<std::unique_ptr<Bytes>> texts_;
};

// Returns a configuration with all periodic timers disabled.
inline Config quiet() {
    Config config;
    config.probe_interval = 0s;
    config.push_pull_interval = 0s;
    config.gossip_interval = 0s;
    return config;
}

inline Config only_probes() {
    Config config = quiet();
    config.probe_interval = 1s;
    return config;
}

// Waits for the next probe. Returns its target and sequence number.
inline std::pair<Endpoint, std::uint32_t> next_probe(Script& s) {
    for (int i = 0; i < 2000; ++i) {
        const auto pings = s.sent_of<Ping>();
        if (!pings.empty())
            return {pings[0].first, pings[0].second.sequence};
        s.pass(1ms);
    }
    FAIL("no probe within two seconds");
    return {};
}

}  // namespace muster::swim::script
