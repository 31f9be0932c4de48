#include "cli/render_history.h"

#include "agent/format/encoder.h"
#include "agent/format/escape.h"
#include "agent/format/timestamp.h"

namespace muster::cli {

namespace {

using format::printable;
using history::ChangeRecord;

std::string why(const ChangeRecord& change) {
    std::string text = printable(change.cause);
    if (!change.by.empty())
        text += " by " + printable(change.by);
    for (const Bytes& other : change.others)
        text += (&other == &change.others.front() ? ", confirmed by " : ", ") + printable(other);
    return text;
}

std::string all_tags_text(const format::TextMap& tags) {
    std::string text;
    for (const auto& [key, value] : tags)
        text += (text.empty() ? "" : ",") + printable(key) + "=" + printable(value);
    return text;
}

std::string what(const ChangeRecord& change) {
    const std::string subject = printable(change.subject);
    if (history::is_member_event(change)) {
        std::string text = subject + " " + printable(change.from) + " -> " + printable(change.to) +
                           " (" + why(change) + ")";
        if (change.tags_before)
            text += ", tags " + all_tags_text(*change.tags_before) + " -> " +
                    all_tags_text(change.tags);
        return text;
    }
    if (history::is_leader_event(change))
        return subject + (subject.empty() ? "" : ", ") + "term " + std::to_string(change.number);
    if (change.event == "ring-changed")
        return subject + " " + printable(change.fingerprint_before) + " -> " +
               printable(change.fingerprint);
    if (change.event == "user")
        return subject + " (" + format::pluralize(change.payload.size(), "byte", "bytes") + ")";
    if (change.event == "conflict")
        return subject + " is also claimed by " + printable(history::claimant_address(change));
    if (history::is_reachability_event(change))
        return std::to_string(change.number) + " of " + std::to_string(change.number_before) +
               " known members alive";
    if (change.event == "gap" && !change.subject.empty())
        return "hook " + subject + " was not given " +
               format::pluralize(change.number, "event", "events") + ": too many waited for it";
    if (change.event == "gap")
        return format::pluralize(change.number, "change was", "changes were") +
               " not written down in time";
    return subject + " " + printable(change.payload);
}

}  // namespace

std::string change_words(const ChangeRecord& change) {
    return printable(change.event) + " " + what(change);
}

std::string change_text(const ChangeRecord& change) {
    return std::to_string(change.seq) + " " + format::to_rfc3339(change.wall_ns) + " " +
           change_words(change) + "\n";
}

std::string change_json(const ChangeRecord& change) {
    return history::to_json(change) + '\n';
}

std::string story_text(const api::ExplainReply& story) {
    std::string text;
    for (const Bytes& sentence : story.sentences)
        text += printable(sentence) + "\n";
    return text;
}

std::string findings_text(const std::vector<api::Finding>& findings) {
    if (findings.empty())
        return "nothing found\n";
    std::string text;
    for (const api::Finding& each : findings)
        text += printable(each.finding) + "\n  seen by: " + printable(each.evidence) +
                "\n  to do: " + printable(each.remedy) + "\n";
    return text;
}

std::string gap_text(std::uint64_t from, std::optional<std::uint64_t> to) {
    return "(changes " + std::to_string(from) + (to ? " to " + std::to_string(*to) : " and later") +
           (to ? " are not kept any more)\n" : " are gone, with their journal)\n");
}

}  // namespace muster::cli
