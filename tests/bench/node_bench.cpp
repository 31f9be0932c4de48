// Measures the cost of an agent's operations, excluding system calls: messages, packets,
// encryption, and a node that knows 10,000 members.
//
//   node_bench [--benchmark_filter=...] [--benchmark_out=FILE]   # Google Benchmark
//   node_bench --repeat NAME TIMES                               # repeats one benchmark
//
// instructions.sh uses the second form.
#include <benchmark/benchmark.h>
#if __has_include(<valgrind/callgrind.h>)
#include <valgrind/callgrind.h>
#endif

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/core/cluster/coordinates/coordinate.h"
#include "agent/core/node/node.h"
#include "agent/frontends/api/protocol/member_record.h"
#include "swim/wire/codec.h"
#include "swim/wire/packet.h"
#include "swim/wire/seal.h"

namespace {

using namespace muster;
using namespace std::chrono_literals;

constexpr unsigned many = 10'000;
const Bytes vsn{"\x01\x05\x02\x02\x05\x05", 6};

Bytes name_of(unsigned member) {
    return "host-" + std::to_string(member) + ".example";
}

Endpoint endpoint_of(unsigned member) {
    const char ip[4] = {10, 0, static_cast<char>(member >> 8U), static_cast<char>(member)};
    return *Endpoint::from_bytes({ip, 4}, 7946);
}

template <class Message>
Bytes encoded(const Message& message) {
    Bytes bytes;
    encode(message, bytes);
    return bytes;
}

Bytes alive(unsigned member, std::uint32_t incarnation) {
    const Endpoint endpoint = endpoint_of(member);
    return encoded(swim::Alive{incarnation, name_of(member), endpoint.ip(), endpoint.port(),
                               Bytes("\xff\x81\xa4role\xa3web", 11), vsn});
}

Bytes ping_from(unsigned member) {
    return encoded(swim::Ping{1, name_of(0), {endpoint_of(member).ip(), 7946, name_of(member)}});
}

Bytes ack_of(std::uint32_t sequence) {
    Bytes coordinate;
    cluster::encode_ack_payload({}, coordinate);
    return encoded(swim::Ack{sequence, coordinate});
}

Bytes compound(const std::vector<Bytes>& messages) {
    const std::vector<BytesView> parts(messages.begin(), messages.end());
    Bytes packet;
    swim::frame_packet(parts, {}, packet);
    return packet;
}

std::vector<Bytes> twenty_alives() {
    std::vector<Bytes> messages;
    for (unsigned member = 1; member <= 20; ++member)
        messages.push_back(alive(member, 1));
    return messages;
}

// A node among 10,000 members that answer its pings. Its broadcast queue has drained.
class Member {
public:
    Member() : node_(config()) {
        settle(node_.start(now_));
        for (unsigned member = 1; member < many; ++member)
            settle(node_.receive(now_, endpoint_of(member), alive(member, 1)));
        while (node_.stats().member_queue > 0)
            pass(1s);
    }

    // Advances time in an idle cluster, running only the node's probes, their acks and its timers.
    void pass(Duration time) {
        const TimePoint end = now_ + time;
        while (node_.next_deadline() <= end) {
            now_ = std::max(now_, node_.next_deadline());
            settle(node_.tick(now_));
        }
        now_ = end;
    }
    void hear(unsigned member, BytesView packet) {
        settle(node_.receive(now_, endpoint_of(member), packet));
    }
    const Node& node() const { return node_; }

private:
    static NodeConfig config() {
        NodeConfig config;
        config.swim.name = name_of(0);
        config.swim.advertise = endpoint_of(0);
        config.swim.push_pull_interval = Duration::zero();
        return config;
    }

    void settle(Effects&& effects) {
        std::vector<std::pair<Endpoint, std::uint32_t>> pings;
        for (const swim::Datagram& datagram : effects.wire.datagrams) {
            reader_.decode(BytesView(effects.wire.bytes).substr(datagram.offset, datagram.size));
            for (const swim::Message& message : reader_.messages())
                if (const auto* ping = std::get_if<swim::Ping>(&message))
                    pings.emplace_back(datagram.to, ping->sequence);
        }
        node_.recycle(std::move(effects));
        for (const auto& [from, sequence] : pings)
            settle(node_.receive(now_, from, ack_of(sequence)));
    }

    Node node_;
    swim::PacketReader reader_;
    TimePoint now_{1000s};
};

using Work = std::function<void()>;

template <class Message>
Work encoding(Message message) {
    return [message, out = Bytes()]() mutable {
        out.clear();
        encode(message, out);
        benchmark::DoNotOptimize(out.data());
    };
}

Work opening(Bytes packet) {
    return [packet = std::move(packet), reader = std::make_shared<swim::PacketReader>()] {
        reader->decode(packet);
        benchmark::DoNotOptimize(reader->messages().data());
    };
}

std::shared_ptr<swim::Seal> seal() {
    swim::Keyring ring;
    if (!ring.install(*swim::Key::from_bytes(Bytes(32, 'k'))))
        std::abort();
    auto made = std::make_shared<swim::Seal>();
    made->set_keys(ring);
    return made;
}

Work answering(format::Encoding encoding) {
    auto member = std::make_shared<Member>();
    std::vector<MemberView> views;
    member->node().members(views);
    std::vector<api::MemberRecord> records;
    records.reserve(views.size());
    for (const MemberView& view : views) {
        records.push_back({.name = view.name,
                           .endpoint = view.endpoint,
                           .tags = view.tags,
                           .versions = view.versions,
                           .status = view.status,
                           .incarnation = view.incarnation,
                           .since_ns = 1,
                           .self = view.self});
    }
    return [member, records = std::move(records), encoding, out = std::string()]() mutable {
        out.clear();
        write_members(*format::make_encoder(encoding, out), records, 1);
        benchmark::DoNotOptimize(out.data());
    };
}

// Each entry does its setup and returns the work to measure.
const std::map<std::string, std::function<Work()>>& all() {
    static const std::map<std::string, std::function<Work()>> operations{
        {"encode ping",
         [] {
             return encoding(
                 swim::Ping{1, "host-1.example", {"\x0a\x00\x00\x01", 7946, "host-2.example"}});
         }},
        {"encode ack", [] { return encoding(swim::Ack{1, "payload"}); }},
        {"encode suspect",
         [] { return encoding(swim::Suspect{1, "host-1.example", "host-2.example"}); }},
        {"encode alive",
         [] {
             return encoding(
                 swim::Alive{1, "host-1.example", "\x0a\x00\x00\x01", 7946, "meta", vsn});
         }},
        {"encode dead", [] { return encoding(swim::Dead{1, "host-1.example", "host-2.example"}); }},
        {"decode ping", [] { return opening(ping_from(1)); }},
        {"decode ack with a coordinate", [] { return opening(ack_of(1)); }},
        {"decode suspect",
         [] { return opening(encoded(swim::Suspect{1, "host-1.example", "host-2.example"})); }},
        {"decode alive", [] { return opening(alive(1, 1)); }},
        {"decode dead",
         [] { return opening(encoded(swim::Dead{1, "host-1.example", "host-2.example"})); }},
        {"decode a compound of 20 alive", [] { return opening(compound(twenty_alives())); }},
        {"encode a compound of 20 alive",
         [] {
             return Work([messages = twenty_alives()] {
                 benchmark::DoNotOptimize(compound(messages).data());
             });
         }},
        {"seal 1,400 bytes",
         [] {
             return Work([seal = seal(), packet = Bytes(1400, 'x'), out = Bytes()]() mutable {
                 seal->seal_packet(packet, {}, out);
                 benchmark::DoNotOptimize(out.data());
             });
         }},
        {"open 1,400 sealed bytes",
         [] {
             auto with = seal();
             Bytes sealed;
             with->seal_packet(Bytes(1400, 'x'), {}, sealed);
             return Work([with, sealed] {
                 benchmark::DoNotOptimize(with->open_packet(sealed).content.data());
             });
         }},
        {"node of 10,000: a ping is answered",
         [] {
             return Work([member = std::make_shared<Member>(), ping = ping_from(1)] {
                 member->hear(1, ping);
             });
         }},
        {"node of 10,000: 20 alive that it knows",
         [] {
             return Work([member = std::make_shared<Member>(), packet = compound(twenty_alives())] {
                 member->hear(1, packet);
             });
         }},
        {"node of 10,000: a member is updated",
         [] {
             return Work([member = std::make_shared<Member>(), incarnation = 1U]() mutable {
                 member->hear(1, alive(1, ++incarnation));
             });
         }},
        {"node of 10,000: one second, its probe answered",
         [] { return Work([member = std::make_shared<Member>()] { member->pass(1s); }); }},
        {"members reply, 10,000, msgpack", [] { return answering(format::Encoding::Serf); }},
        {"members reply, 10,000, JSON", [] { return answering(format::Encoding::Json); }},
    };
    return operations;
}

int repeat(const char* name, const char* times) {
    const auto found = all().find(name);
    if (found == all().end()) {
        std::fprintf(stderr, "node_bench: there is no \"%s\"; there are:\n", name);
        for (const auto& each : all())
            std::fprintf(stderr, "  %s\n", each.first.c_str());
        return 2;
    }
    const Work work = found->second();
    work();
#ifdef CALLGRIND_START_INSTRUMENTATION
    CALLGRIND_START_INSTRUMENTATION;
#endif
    for (std::uint64_t left = std::strtoull(times, nullptr, 10); left > 0; --left)
        work();
    return 0;
}

}  // namespace

int main(int argc, char** argv) {
    if (argc == 4 && std::strcmp(argv[1], "--repeat") == 0)
        return repeat(argv[2], argv[3]);
#ifndef __clang_analyzer__  // the library never frees registered benchmarks
    for (const auto& [name, prepare] : all()) {
        benchmark::RegisterBenchmark(name.c_str(), [prepare = prepare](benchmark::State& state) {
            const Work work = prepare();
            while (state.KeepRunning())
                work();
        });
    }
#endif
    benchmark::Initialize(&argc, argv);
    if (benchmark::ReportUnrecognizedArguments(argc, argv))
        return 2;
    benchmark::RunSpecifiedBenchmarks();
    return 0;
}
