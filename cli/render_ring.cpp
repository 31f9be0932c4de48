#include "cli/render_ring.h"

#include <cstdio>

#include "agent/api/messages/shapes.h"
#include "agent/format/duration.h"
#include "agent/format/escape.h"
#include "agent/format/timestamp.h"
#include "cli/render.h"
#include "cli/render_cluster.h"
#include "cli/table.h"

namespace muster::cli {

namespace {

using api::ReadPending;
using format::JsonEncoder;
using format::printable;

constexpr std::int64_t ns_in_ms = 1'000'000;

std::string percent(double share) {
    char text[32];
    std::snprintf(text, sizeof text, "%.2f %%", 100 * share);
    return text;
}

std::string soon(std::int64_t in_ns) {
    return format::duration_to_string(std::chrono::milliseconds(in_ns / ns_in_ms));
}

std::string pending_text(const std::optional<ReadPending>& pending) {
    return pending ? ", and " + pending->fingerprint + " in " + soon(pending->in_ns)
                   : std::string();
}

std::string why_differs(const api::RingStatusReply::Differing& other) {
    if (!other.error.empty())
        return "its answer cannot be read: " + printable(other.error);
    if (!other.fingerprint)
        return "it has no ring of this name";
    std::string text = "uses " + printable(*other.fingerprint) + pending_text(other.pending);
    if (!other.held.empty())
        text += "; holds out " + name_list(other.held) +
                (other.held_more > 0 ? " and " + std::to_string(other.held_more) + " more" : "");
    return text;
}

}  // namespace

std::string ring_owners_text(const Bytes& key, const std::vector<Bytes>& owners) {
    return printable(key) + ": " + (owners.empty() ? "no owner" : name_list(owners)) + "\n";
}

std::string ring_owners_json(const api::RingOwnersReply& reply, const Bytes& key,
                             const std::vector<Bytes>& owners) {
    return api::object([&](JsonEncoder& json) {
        json.text_field("ring", reply.ring);
        json.text_field("fingerprint", reply.fingerprint);
        json.text_field("key", key);
        json.text_list_field("owners", owners);
    });
}

std::string ring_show_text(const api::RingReply& ring) {
    std::string text = "ring " + printable(ring.ring) + ", " + printable(ring.algorithm) +
                       ", fingerprint " + printable(ring.fingerprint);
    text += ring.since_ns != 0 ? ", since " + format::to_rfc3339(ring.since_ns) + "\n" : "\n";
    if (ring.pending)
        text += "to be " + printable(ring.pending->fingerprint) + " in " +
                soon(ring.pending->in_ns) + ", if nothing changes\n";
    if (!ring.held.empty())
        text += "held out: " + name_list(ring.held) + "\n";
    std::vector<Row> rows{{"NAME", "WEIGHT", "SHARE", "ZONE"}};
    for (const api::RingReply::Member& member : ring.members) {
        Row row{printable(member.name),
                std::to_string(member.weight) + (member.bad_weight ? " (bad tag)" : ""),
                percent(member.share), printable(member.zone)};
        if (row.back().empty())
            row.pop_back();
        rows.push_back(std::move(row));
    }
    return text + render_table(rows);
}

std::string ring_diff_text(const api::RingDiffReply& diff, bool has_happened) {
    std::string text = percent(diff.moved) +
                       (has_happened ? " of the keys have moved" : " of the keys would move") +
                       (diff.exact ? "\n" : ", as is to be expected\n");
    if (!diff.listed)
        return text + "(too many pairs of members to list)\n";
    std::vector<Row> rows{{"SHARE", "FROM", "TO"}};
    for (const api::RingDiffReply::Move& move : diff.moves)
        rows.push_back({percent(move.share), move.from ? printable(*move.from) : "nobody",
                        move.to ? printable(*move.to) : "nobody"});
    return rows.size() > 1 ? text + render_table(rows) : text;
}

std::string ring_diff_json(const api::RingDiffReply& diff) {
    return api::object([&](JsonEncoder& json) {
        json.text_field("ring", diff.ring);
        json.text_field("fingerprint", diff.fingerprint);
        json.text_field("fingerprint_after", diff.fingerprint_after);
        json.float64_field("moved", diff.moved);
        json.boolean_field("exact", diff.exact);
        json.boolean_field("listed", diff.listed);
        json.key("moves");
        json.begin_list(diff.moves.size());
        for (const api::RingDiffReply::Move& move : diff.moves) {
            json.begin_map(0);
            api::text_or_nil(json, "from", move.from);
            api::text_or_nil(json, "to", move.to);
            json.float64_field("share", move.share);
            json.end_map();
        }
        json.end_list();
    });
}

std::string ring_status_text(const api::RingStatusReply& status) {
    std::string text = "ring " + printable(status.ring) + ": this agent uses " +
                       printable(status.fingerprint) + pending_text(status.pending) + "\n";
    text += "the same: " + (status.agree.empty() ? "nobody" : name_list(status.agree)) + "\n";
    for (const api::RingStatusReply::Differing& other : status.differ)
        text += "another: " + printable(other.name) + ": " + why_differs(other) + "\n";
    if (!status.silent.empty())
        text += "no answer: " + name_list(status.silent) + "\n";
    return text;
}

std::string ring_export_json(const api::RingExportReply& whole) {
    return api::object([&](JsonEncoder& json) {
        json.text_field("ring", whole.ring);
        json.text_field("fingerprint", whole.fingerprint);
        json.text_field("algorithm", whole.algorithm);
        json.uint_field("vnodes", whole.vnodes);
        json.key("members");
        json.begin_list(whole.members.size());
        for (const api::RingExportReply::Member& member : whole.members) {
            json.begin_map(0);
            json.text_field("name", member.name);
            json.uint_field("weight", member.weight);
            json.text_field("zone", member.zone);
            json.end_map();
        }
        json.end_list();
        json.key("points");
        json.begin_list(whole.positions.size());
        for (std::size_t i = 0; i < whole.positions.size(); ++i) {
            json.begin_list(2);
            json.uint(whole.positions[i]);
            json.uint(whole.owners[i]);
            json.end_list();
        }
        json.end_list();
    });
}

std::string drain_text(const api::DrainReply& drain) {
    if (!drain.draining)
        return "this host is not drained\n";
    return "this host is drained " +
           (drain.until_ns ? "until " + format::to_rfc3339(*drain.until_ns)
                           : std::string("until `muster drain off`")) +
           "\n";
}

std::string drain_json(const api::DrainReply& drain) {
    return api::object([&](JsonEncoder& json) {
        json.boolean_field("draining", drain.draining);
        api::text_or_nil(json, "until",
                         drain.until_ns ? std::optional<Bytes>(format::to_rfc3339(*drain.until_ns))
                                        : std::nullopt);
    });
}

}  // namespace muster::cli
