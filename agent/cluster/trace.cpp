#include "agent/cluster/trace.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/cluster/wire/record_reader.h"
#include "swim/wire/msgpack.h"

namespace muster::cluster {

namespace {

using std::chrono::microseconds;

}  // namespace

Bytes encode_trace(const TraceAnswer& answer) {
    Bytes out;
    swim::write_map(2, out);
    write_text_field("From", answer.from, out);
    write_field("HeldUs",
                static_cast<std::uint64_t>(std::max<Duration::rep>(
                    0, std::chrono::floor<microseconds>(answer.held).count())),
                out);
    return out;
}

Result<TraceAnswer> decode_trace(BytesView payload) {
    constexpr std::uint64_t longest = microseconds(std::chrono::hours(24)).count();
    swim::Scratch unused;  // decoding strings needs no scratch space
    swim::MsgpackReader reader(payload, unused);
    TraceAnswer answer;
    ReadFault fault;
    const bool read = read_record(reader, [&](BytesView key) {
        if (key == "From") {
            BytesView from;
            const bool is_text = reader.read_string(from);
            answer.from = from;
            return in_field(fault, "From", is_text);
        }
        if (key == "HeldUs") {
            std::uint64_t held = 0;
            const bool is_time = reader.read_uint(held, longest);
            answer.held = microseconds(held);
            return in_field(fault, "HeldUs", is_time);
        }
        return reader.skip();
    });
    if (!read) {
        return message_error("trace", fault, reader);
    }
    return answer;
}

Trace::Trace(Bytes asker, Names musterds, Names serfs)
    : asker_(std::move(asker)), silent_(std::move(musterds)), serfs_(std::move(serfs)) {
    silent_.erase(asker_);
}

void Trace::send(TimePoint now) {
    sent_ = now;
    ++sendings_;
}

void Trace::take(TimePoint now, BytesView from, BytesView payload) {
    const Result<TraceAnswer> answer = decode_trace(payload);
    if (!answer || from == asker_ || hops_.find(from) != hops_.end()) {
        return;
    }
    if (const auto awaited = silent_.find(from); awaited != silent_.end()) {
        silent_.erase(awaited);
    }
    hops_[Bytes(from)] = {answer->from, std::max(now - sent_ - answer->held, Duration::zero()),
                          sendings_};
}

// Lowers each agent's time to at most that of the agents that it forwarded the query to. Hops are
// processed in order of time, so each walk towards the root stops where an earlier walk passed.
void Trace::tighten(Hops& hops) {
    std::vector<Hop*> all;
    for (auto& [name, hop] : hops) {
        all.push_back(&hop);
    }
    std::sort(all.begin(), all.end(),
              [](const Hop* a, const Hop* b) { return a->after < b->after; });
    for (const Hop* hop : all) {
        for (auto giver = hops.find(hop->from);
             giver != hops.end() && giver->second.sending == hop->sending &&
             giver->second.after > hop->after;
             giver = hops.find(giver->second.from)) {
            giver->second.after = hop->after;
        }
    }
}

Traced Trace::describe(const Hops& hops, const Bytes& member, std::size_t depth) const {
    Traced traced;
    traced.member = member;
    traced.depth = depth;
    if (const auto hop = hops.find(member); hop != hops.end()) {
        traced.from = hop->second.from;
        traced.by_serf = serfs_.contains(hop->second.from);
        traced.after = hop->second.after;
        traced.sending = hop->second.sending;
    } else if (member == asker_) {
        traced.after = Duration::zero();
    }
    return traced;
}

std::vector<Traced> Trace::tree() const {
    Hops hops = hops_;
    tighten(hops);
    Names rest = silent_;  // agents not yet in the tree
    rest.insert(asker_);
    for (const auto& [name, hop] : hops) {
        rest.insert(name);
    }
    // Group agents by their source. The empty name collects those whose source is not in the tree.
    std::map<Bytes, std::vector<Bytes>> given;
    for (const auto& [name, hop] : hops) {
        given[rest.contains(hop.from) ? hop.from : Bytes()].push_back(name);
    }
    std::vector<Traced> tree;
    const auto add = [&](const Bytes& first, std::size_t at) {
        std::vector<std::pair<Bytes, std::size_t>> next{{first, at}};
        while (!next.empty()) {
            const auto [name, depth] = std::move(next.back());
            next.pop_back();
            if (rest.erase(name) == 0) {
                continue;
            }
            tree.push_back(describe(hops, name, depth));
            std::vector<Bytes>& below = given[name];
            std::stable_sort(below.begin(), below.end(), [&](const Bytes& a, const Bytes& b) {
                return hops.at(a).after > hops.at(b).after;
            });
            for (const Bytes& each : below) {
                next.emplace_back(each, depth + 1);
            }
        }
    };
    add(asker_, 0);
    for (const Bytes& each : std::vector<Bytes>(given[{}])) {
        add(each, 1);
    }
    for (const Bytes& each : silent_) {
        add(each, 1);
    }
    // The remaining agents name each other as their source, in a cycle.
    while (!rest.empty()) {
        add(Bytes(*rest.begin()), 1);
    }
    return tree;
}

}  // namespace muster::cluster
