#include <vector>

#include "agent/api/messages/shapes.h"
#include "agent/cluster/muster_tag.h"
#include "agent/format/escape.h"
#include "agent/format/timestamp.h"
#include "cli/render.h"
#include "cli/table.h"

namespace muster::cli {

namespace {

using api::MemberInfo;
using format::printable;

std::string tags_text(const format::TextMap& tags) {
    std::string text;
    for (const auto& [key, value] : tags) {
        // Every musterd has it, and what it says stands beside the status.
        if (key != cluster::muster_tag_name)
            text += (text.empty() ? "" : ",") + printable(key) + "=" + printable(value);
    }
    return text;
}

template <class Number>
std::string or_dash(const std::optional<Number>& number) {
    return number ? std::to_string(*number) : "-";
}

std::string status_text(const MemberInfo& member) {
    std::string text = printable(member.shown_status());
    if (member.held_until_ns)
        text += *member.held_until_ns == 0
                    ? " (held out)"
                    : " (held out until " + format::to_rfc3339(*member.held_until_ns) + ")";
    if (cluster::is_drained(member.tags))
        text += " (drained)";
    return text;
}

Row row_of(const MemberInfo& member, bool detailed) {
    Row row{printable(member.name), member.endpoint.plain().to_string(), status_text(member)};
    if (detailed) {
        const swim::Versions& versions = member.versions;
        row.push_back(member.since_ns ? format::to_rfc3339(*member.since_ns) : "-");
        row.push_back(or_dash(member.incarnation));
        row.push_back(std::to_string(versions.delegate_current) + " (" +
                      std::to_string(versions.delegate_min) + " to " +
                      std::to_string(versions.delegate_max) + ")");
    }
    row.push_back(tags_text(member.tags));
    return row;
}

}  // namespace

std::string members_text(const api::MembersReply& reply, bool detailed) {
    std::vector<Row> rows;
    rows.push_back(
        detailed ? Row{"NAME", "ADDRESS", "STATUS", "SINCE", "INCARNATION", "PROTOCOL", "TAGS"}
                 : Row{"NAME", "ADDRESS", "STATUS", "TAGS"});
    for (const MemberInfo* member : api::by_name(reply.members))
        rows.push_back(row_of(*member, detailed));
    // No white space at the end of a line without tags.
    for (Row& row : rows) {
        if (row.back().empty())
            row.pop_back();
    }
    return render_table(rows);
}

std::string joined_text(const api::JoinReply& reply) {
    std::string text = "joined through " + std::to_string(reply.joined) +
                       (reply.joined == 1 ? " agent\n" : " agents\n");
    if (reply.failed) {
        for (const auto& failure : *reply.failed)
            text +=
                "not through " + printable(failure.seed) + ": " + printable(failure.error) + "\n";
    }
    return text;
}

std::string joined_json(const api::JoinReply& reply) {
    std::string text;
    format::JsonEncoder json(text, api::true_bytes);
    json.begin_map(0);
    json.uint_field("joined", reply.joined);
    api::write_known(json, "failed", reply.failed, [&](const auto& failures) {
        json.begin_list(failures.size());
        for (const auto& failure : failures) {
            json.begin_map(0);
            json.text_field("seed", failure.seed);
            json.text_field("error", failure.error);
            json.end_map();
        }
        json.end_list();
    });
    json.end_map();
    return text += '\n';
}

}  // namespace muster::cli
