#include "cli/render_leader.h"

#include "agent/api/messages/shapes.h"
#include "agent/format/encoder.h"
#include "agent/format/escape.h"
#include "cli/render.h"

namespace muster::cli {

namespace {

using format::JsonEncoder;
using format::printable;

void text_or_null(JsonEncoder& json, std::string_view key, BytesView text) {
    json.key(key);
    text.empty() ? json.nil() : json.text(text);
}

std::string names(const api::LeaderReply& reply, bool reachable) {
    std::string text;
    for (const api::LeaderReply::Voter& voter : reply.voters) {
        if (voter.reachable == reachable)
            text += (text.empty() ? "" : ", ") + printable(voter.name);
    }
    return text;
}

std::string ms_text(std::uint64_t ms) {
    return std::to_string(ms) + " ms";
}

std::string conflict_text(const api::LeaderReply& reply) {
    std::string text;
    for (const api::LeaderReply::Conflict& other : reply.conflict) {
        text += "another cluster of voters is seen: " + printable(other.cluster);
        if (!other.leader.empty())
            text +=
                ", led by " + printable(other.leader) + " in term " + std::to_string(other.term);
        text += " (muster leader reset, on the voters of one of the two)\n";
    }
    return text;
}

std::string voters_line(const api::LeaderReply& reply) {
    if (reply.voters.empty())
        return "";
    const std::string silent = names(reply, false);
    const std::string here = names(reply, true);
    return "  voters   " + (here.empty() ? "none" : here) + " reachable" +
           (silent.empty() ? "" : "; not " + silent) + " (" + std::to_string(reply.needed) +
           " needed)\n";
}

}  // namespace

std::string leader_text(const api::LeaderReply& reply) {
    if (!reply.leader)
        return "none: " + printable(reply.reason) + "\n" + voters_line(reply) +
               conflict_text(reply);
    std::string text = printable(*reply.leader) + " leads";
    text += reply.self ? " (this host)\n" : "\n";
    if (!reply.address.empty())
        text += "  address  " + printable(reply.address) + "\n";
    if (!reply.fenced)
        return text + "  mode     " + printable(reply.mode) +
               ": by this agent's own view alone; another one may name another\n" +
               conflict_text(reply);
    text += "  mode     quorum, term " + std::to_string(reply.term.value_or(0)) + "\n";
    text += reply.self ? "  lease    " + ms_text(reply.lease_ms) + " left\n"
                       : "  heard    " + ms_text(reply.age_ms) + " ago\n";
    text += voters_line(reply);
    if (!reply.cluster.empty())
        text += "  cluster  " + printable(reply.cluster) + "\n";
    return text + conflict_text(reply);
}

std::string voters_text(const api::LeaderReply& reply) {
    if (reply.voters.empty())
        return "no voters are known" +
               (reply.reason.empty() ? "" : ": " + printable(reply.reason)) + "\n";
    std::string text;
    for (const api::LeaderReply::Voter& voter : reply.voters) {
        text += printable(voter.name) + "  " + (voter.id.empty() ? "?" : printable(voter.id)) +
                (voter.reachable ? "  reachable" : "  not reachable") +
                (reply.leader && voter.name == *reply.leader ? "  leads\n" : "\n");
    }
    if (reply.target != 0 && reply.target != reply.voters.size())
        text += std::to_string(reply.target) + " are wanted\n";
    return text;
}

std::string voters_json(const api::LeaderReply& reply) {
    std::string text;
    JsonEncoder json(text, api::true_bytes);
    json.begin_map(0);
    const auto known = [&](std::string_view key, std::uint64_t number) {
        json.key(key);
        number == 0 ? json.nil() : json.uint(number);
    };
    known("version", reply.version);
    known("target", reply.target);
    json.key("voters");
    json.begin_list(reply.voters.size());
    for (const api::LeaderReply::Voter& voter : reply.voters) {
        json.begin_map(3);
        json.text_field("name", voter.name);
        text_or_null(json, "id", voter.id);
        json.boolean_field("reachable", voter.reachable);
        json.end_map();
    }
    json.end_list();
    json.end_map();
    return text += '\n';
}

std::string given_up_json(const api::ElectionReply& reply) {
    std::string text;
    JsonEncoder json(text, api::true_bytes);
    json.begin_map(0);
    json.uint_field("term", reply.term);
    json.end_map();
    return text += '\n';
}

std::string token_text(std::uint64_t token, const api::ElectionReply& reply) {
    const std::string what = "token " + std::to_string(token);
    if (reply.verdict == "newest")
        return what + " is the newest\n";
    if (reply.verdict == "old")
        return what + " is old\n";
    if (token > reply.term && reply.term != 0)
        return what + " is greater than any that is known: the newest is " +
               std::to_string(reply.term) + "\n";
    return what + ": no leader can be asked, so nobody can say\n";
}

std::string token_json(const api::ElectionReply& reply) {
    std::string text;
    JsonEncoder json(text, api::true_bytes);
    json.begin_map(0);
    json.key("newest");
    reply.verdict == "unknown" ? json.nil() : json.boolean(reply.verdict == "newest");
    json.key("term");
    reply.term == 0 ? json.nil() : json.uint(reply.term);
    json.end_map();
    return text += '\n';
}

std::string reset_text(const api::ElectionReply& reply) {
    return "this host is another voter now, of no cluster: " + printable(reply.id) + "; it waits " +
           ms_text(reply.waits_ms) + " for what it had promised\n";
}

std::string reset_json(const api::ElectionReply& reply) {
    std::string text;
    JsonEncoder json(text, api::true_bytes);
    json.begin_map(0);
    json.text_field("id", reply.id);
    json.uint_field("waits_ms", reply.waits_ms);
    json.end_map();
    return text += '\n';
}

}  // namespace muster::cli
