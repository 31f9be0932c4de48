#include "agent/core/cluster/queries/trace.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/core/cluster/wire/records.h"

namespace muster::cluster {

namespace {

using std::chrono::microseconds;

struct AsMicroseconds {
    static bool read(swim::MsgpackReader& in, Duration& time, swim::FieldError& /*error*/) {
        constexpr std::uint64_t limit = microseconds(std::chrono::hours(24)).count();
        std::uint64_t count = 0;
        const bool ok = in.read_uint(count, limit);
        time = microseconds(count);
        return ok;
    }
    static void write(Duration time, Bytes& out) {
        swim::AsScalar::write(std::max(time, Duration::zero()) / microseconds(1), out);
    }
};

constexpr Field<TraceResponse> trace_fields[] = {
    field<&TraceResponse::from>("From"),
    field<&TraceResponse::held>("HeldUs", AsMicroseconds{}),
};

}  // namespace

Bytes encode_trace(const TraceResponse& response) {
    Bytes out;
    AsRecord<trace_fields>::write(response, out);
    return out;
}

Result<TraceResponse> decode_trace(BytesView payload) {
    return decode_record<trace_fields>("trace", payload);
}

Trace::Trace(Bytes origin, Names musterds, Names serfs)
    : origin_(std::move(origin)), silent_(std::move(musterds)), serfs_(std::move(serfs)) {
    silent_.erase(origin_);
}

void Trace::send(TimePoint now) {
    sent_ = now;
    ++attempts_;
}

void Trace::add_response(TimePoint now, BytesView from, BytesView payload) {
    const Result<TraceResponse> response = decode_trace(payload);
    if (!response || from == origin_ || hops_.contains(from))
        return;
    if (const auto awaited = silent_.find(from); awaited != silent_.end())
        silent_.erase(awaited);
    hops_[Bytes(from)] = {response->from, std::max(now - sent_ - response->held, Duration::zero()),
                          attempts_};
}

// Lowers each agent's time to at most that of the agents that it forwarded the query to. Hops are
// processed in order of time, so each walk towards the root stops where an earlier walk passed.
void Trace::tighten(Hops& hops) {
    std::vector<Hop*> all;
    for (auto& [name, hop] : hops)
        all.push_back(&hop);
    std::ranges::sort(all, {}, &Hop::after);
    for (const Hop* hop : all) {
        for (auto parent = hops.find(hop->from);
             parent != hops.end() && parent->second.sending == hop->sending &&
             parent->second.after > hop->after;
             parent = hops.find(parent->second.from)) {
            parent->second.after = hop->after;
        }
    }
}

TraceNode Trace::describe(const Hops& hops, const Bytes& member, std::size_t depth) const {
    TraceNode node;
    node.member = member;
    node.depth = depth;
    if (const auto hop = hops.find(member); hop != hops.end()) {
        node.from = hop->second.from;
        node.by_serf = serfs_.contains(hop->second.from);
        node.after = hop->second.after;
        node.sending = hop->second.sending;
    } else if (member == origin_) {
        node.after = Duration::zero();
    }
    return node;
}

std::vector<TraceNode> Trace::tree() const {
    Hops hops = hops_;
    tighten(hops);
    Names unplaced = silent_;  // agents not yet in the tree
    unplaced.insert(origin_);
    for (const auto& [name, hop] : hops)
        unplaced.insert(name);
    // Group agents by their source. The empty name collects those whose source is not in the tree.
    std::map<Bytes, std::vector<Bytes>> children;
    for (const auto& [name, hop] : hops)
        children[unplaced.contains(hop.from) ? hop.from : Bytes()].push_back(name);
    std::vector<TraceNode> tree;
    const auto add = [&](const Bytes& first, std::size_t at) {
        std::vector<std::pair<Bytes, std::size_t>> next{{first, at}};
        while (!next.empty()) {
            const auto [name, depth] = std::move(next.back());
            next.pop_back();
            if (unplaced.erase(name) == 0)
                continue;
            tree.push_back(describe(hops, name, depth));
            std::vector<Bytes>& below = children[name];
            std::ranges::stable_sort(below, [&](const Bytes& a, const Bytes& b) {
                return hops.at(a).after > hops.at(b).after;
            });
            for (const Bytes& each : below)
                next.emplace_back(each, depth + 1);
        }
    };
    add(origin_, 0);
    for (const Bytes& each : std::vector<Bytes>(children[{}]))
        add(each, 1);
    for (const Bytes& each : silent_)
        add(each, 1);
    // The remaining agents name each other as their source, in a cycle.
    while (!unplaced.empty())
        add(Bytes(*unplaced.begin()), 1);
    return tree;
}

}  // namespace muster::cluster
