#include "agent/api/messages/shapes.h"

#include <algorithm>
#include <chrono>
#include <cmath>

#include "agent/cluster/coordinates/projection.h"
#include "agent/cluster/muster_tag.h"
#include "agent/format/timestamp.h"

namespace muster::api {

namespace {

void write_member(format::JsonEncoder& json, const ReadMember& member) {
    const swim::Versions& versions = member.versions;
    const std::vector<format::TextPair> tags(member.tags.begin(), member.tags.end());
    json.begin_map(0);
    json.text_field("name", member.name);
    json.key("addr");
    json.address(member.endpoint);
    json.uint_field("port", member.endpoint.port());
    json.text_field("status", member.shown_status());
    json.key("tags");
    json.text_map(tags);
    write_known(json, "incarnation", member.incarnation,
                [&](std::uint32_t incarnation) { json.uint(incarnation); });
    write_known(json, "since", member.since_ns,
                [&](std::int64_t since) { json.text(format::to_rfc3339(since)); });
    write_known(json, "held_out", member.held_until_ns, [&](std::int64_t until) {
        json.begin_map(0);
        json.key("until");
        if (until != 0)
            json.text(format::to_rfc3339(until));
        else
            json.nil();
        json.end_map();
    });
    json.boolean_field("drained", cluster::is_drained(member.tags));
    json.key("protocol");
    json.begin_map(0);
    json.uint_field("min", versions.delegate_min);
    json.uint_field("max", versions.delegate_max);
    json.uint_field("version", versions.delegate_current);
    json.end_map();
    json.end_map();
}

void text_or_null(format::JsonEncoder& json, std::string_view key, BytesView text) {
    json.key(key);
    text.empty() ? json.nil() : json.text(text);
}

double in_ms(Duration time) {
    return std::chrono::duration<double, std::milli>(time).count();
}

// Milliseconds, exact to a thousandth of one.
double rounded_ms(double seconds) {
    return std::round(seconds * 1e6) / 1e3 + 0.0;  // which is never -0
}

}  // namespace

std::vector<const ReadMember*> by_name(const std::vector<ReadMember>& members) {
    std::vector<const ReadMember*> order;
    order.reserve(members.size());
    for (const ReadMember& member : members)
        order.push_back(&member);
    std::sort(order.begin(), order.end(),
              [](const ReadMember* a, const ReadMember* b) { return a->name < b->name; });
    return order;
}

void text_or_nil(format::JsonEncoder& json, std::string_view key,
                 const std::optional<Bytes>& text) {
    json.key(key);
    if (text)
        json.text(*text);
    else
        json.nil();
}

void write_pending(format::JsonEncoder& json, const std::optional<ReadPending>& pending) {
    constexpr std::int64_t ns_in_ms = 1'000'000;
    text_or_nil(json, "pending", pending ? std::optional(pending->fingerprint) : std::nullopt);
    json.key("pending_ms");
    if (pending)
        json.integer(pending->in_ns / ns_in_ms);
    else
        json.nil();
}

std::string members_json(const ReadMembers& reply) {
    std::string text;
    format::JsonEncoder json(text, true_bytes);
    json.begin_map(0);
    write_known(json, "index", reply.index, [&](std::uint64_t index) { json.uint(index); });
    json.key("members");
    json.begin_list(reply.members.size());
    for (const ReadMember* member : by_name(reply.members))
        write_member(json, *member);
    json.end_list();
    json.end_map();
    return text += '\n';
}

std::string leader_json(const ReadLeader& reply) {
    std::string text;
    format::JsonEncoder json(text, true_bytes);
    json.begin_map(0);
    json.text_field("mode", reply.mode);
    json.boolean_field("fenced", reply.fenced);
    json.key("leader");
    reply.leader ? json.text(*reply.leader) : json.nil();
    if (!reply.leader)
        json.text_field("reason", reply.reason);
    text_or_null(json, "addr", reply.address);
    json.boolean_field("self", reply.self);
    json.key("term");
    reply.term ? json.uint(*reply.term) : json.nil();
    json.uint_field("lease_ms", reply.lease_ms);
    json.uint_field("needed", reply.needed);
    json.uint_field("reachable", reply.reachable);
    json.key("voters");
    json.begin_list(reply.voters.size());
    for (const ReadVoter& voter : reply.voters) {
        json.begin_map(2);
        json.text_field("name", voter.name);
        json.boolean_field("reachable", voter.reachable);
        json.end_map();
    }
    json.end_list();
    text_or_null(json, "cluster_id", reply.cluster);
    json.uint_field("age_ms", reply.age_ms);
    if (!reply.conflict.empty()) {
        json.key("conflict");
        json.begin_list(reply.conflict.size());
        for (const ReadConflict& other : reply.conflict) {
            json.begin_map(3);
            json.text_field("cluster_id", other.cluster);
            text_or_null(json, "leader", other.leader);
            json.uint_field("term", other.term);
            json.end_map();
        }
        json.end_list();
    }
    json.end_map();
    return text += '\n';
}

std::string ring_json(const ReadRing& ring) {
    return object([&](format::JsonEncoder& json) {
        json.text_field("ring", ring.ring);
        json.text_field("fingerprint", ring.fingerprint);
        text_or_nil(
            json, "since",
            ring.since_ns != 0 ? std::optional(format::to_rfc3339(ring.since_ns)) : std::nullopt);
        json.text_field("algorithm", ring.algorithm);
        json.uint_field("vnodes", ring.vnodes);
        json.uint_field("replicas", ring.replicas);
        write_pending(json, ring.pending);
        json.text_list_field("held_out", ring.held);
        write_known(json, "moving", ring.moving, [&](double share) { json.float64(share); });
        json.text_list_field("joining", ring.joining);
        json.text_list_field("leaving", ring.leaving);
        json.key("members");
        json.begin_list(ring.members.size());
        for (const ReadRing::Member& member : ring.members) {
            json.begin_map(0);
            json.text_field("name", member.name);
            json.uint_field("weight", member.weight);
            json.boolean_field("bad_weight", member.bad_weight);
            json.text_field("zone", member.zone);
            json.float64_field("share", member.share);
            json.boolean_field("held_out", member.held_out);
            json.end_map();
        }
        json.end_list();
    });
}

std::string ring_status_json(const ReadRingStatus& status) {
    return object([&](format::JsonEncoder& json) {
        json.text_field("ring", status.ring);
        json.text_field("fingerprint", status.fingerprint);
        write_pending(json, status.pending);
        json.text_list_field("agree", status.agree);
        json.key("differ");
        json.begin_list(status.differ.size());
        for (const ReadRingStatus::Differing& other : status.differ) {
            json.begin_map(0);
            json.text_field("name", other.name);
            text_or_nil(json, "fingerprint", other.fingerprint);
            write_pending(json, other.pending);
            json.text_list_field("held", other.held);
            json.uint_field("held_more", other.held_more);
            text_or_nil(json, "error",
                        other.error.empty() ? std::nullopt : std::optional(other.error));
            json.end_map();
        }
        json.end_list();
        json.text_list_field("silent", status.silent);
    });
}

std::string coordinates_json(const ReadCoordinates& reply) {
    const std::vector<std::optional<cluster::PlanePoint>> places =
        cluster::project_to_plane(reply.all);
    auto place = places.begin();
    const auto ours =
        std::find_if(reply.all.begin(), reply.all.end(),
                     [&](const cluster::NamedCoordinate& each) { return each.name == reply.self; });
    return object([&](format::JsonEncoder& json) {
        json.text_field("node", reply.self);
        json.key("members");
        json.begin_list(reply.all.size());
        for (const auto& [name, coordinate] : reply.all) {
            json.begin_map(0);
            json.text_field("name", name);
            json.key("vec");
            json.begin_list(coordinate.vec.size());
            for (const double part : coordinate.vec)
                json.float64(part);
            json.end_list();
            json.float64_field("height", coordinate.height);
            json.float64_field("adjustment", coordinate.adjustment);
            json.float64_field("error", coordinate.error);
            json.key("place_ms");
            if (place->has_value()) {
                json.begin_list(2);
                json.float64(rounded_ms((*place)->x));
                json.float64(rounded_ms((*place)->y));
                json.end_list();
            } else {
                json.nil();
            }
            ++place;
            json.key("rtt_ms");
            if (ours == reply.all.end())
                json.nil();
            else if (name == reply.self)
                json.float64(0);
            else
                json.float64(in_ms(cluster::distance(ours->coordinate, coordinate)));
            json.end_map();
        }
        json.end_list();
    });
}

std::string story_json(const ReadStory& story) {
    std::string text;
    format::JsonEncoder json(text, "_base64");
    json.begin_map(0);
    json.text_field("member", story.member);
    json.text_field("status", story.status);
    json.text_field("since", format::to_rfc3339(story.since_ns));
    json.text_list_field("sentences", story.sentences);
    json.key("evidence");
    json.begin_list(story.evidence.size());
    for (const history::ChangeRecord& change : story.evidence)
        history::write_json(json, change);
    json.end_list();
    json.end_map();
    return text += '\n';
}

std::string findings_json(const std::vector<Finding>& findings) {
    std::string text;
    format::JsonEncoder json(text, "_base64");
    json.begin_map(0);
    json.key("findings");
    json.begin_list(findings.size());
    for (const Finding& each : findings) {
        json.begin_map(0);
        json.text_field("finding", each.finding);
        json.text_field("evidence", each.evidence);
        json.text_field("remedy", each.remedy);
        json.end_map();
    }
    json.end_list();
    json.end_map();
    return text += '\n';
}

std::string gap_json(std::uint64_t from, std::optional<std::uint64_t> to) {
    std::string text;
    format::JsonEncoder json(text);
    json.begin_map(0);
    json.key("gap");
    json.begin_map(0);
    json.uint_field("from", from);
    json.key("to");
    if (to)
        json.uint(*to);
    else
        json.nil();
    json.end_map();
    json.end_map();
    return text += '\n';
}

}  // namespace muster::api
