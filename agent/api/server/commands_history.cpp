// The commands about the past: docs/api.md, "The history". Answered by the journal's thread; the
// client waits, and nobody else.
#include <utility>

#include "agent/api/messages/history_messages.h"
#include "agent/api/server/conversation.h"
#include "agent/api/server/history_replies.h"
#include "agent/format/escape.h"
#include "agent/history/explain.h"

namespace muster::api {

namespace {

void write_page(format::Encoder& encoder, const history::Page& page) {
    encoder.begin_body(5);
    encoder.key("Changes");
    encoder.begin_list(page.changes.size());
    for (const history::Change& change : page.changes)
        write_change(encoder, change);
    encoder.end_list();
    encoder.boolean_field("More", page.more);
    encoder.uint_field("Newest", page.newest);
    encoder.uint_field("Next", page.next);
    encoder.uint_field("Oldest", page.oldest);
    encoder.end_body();
}

void write_story(format::Encoder& encoder, const history::Explanation& story) {
    encoder.begin_body(5);
    encoder.key("Evidence");
    encoder.begin_list(story.evidence.size());
    for (const history::Change& change : story.evidence)
        write_change(encoder, change);
    encoder.end_list();
    encoder.text_field("Member", story.member);
    encoder.text_list_field("Sentences", story.sentences);
    encoder.integer_field("Since", story.since_ns);
    encoder.text_field("Status", story.status);
    encoder.end_body();
}

cluster::Status status_of(history::MemberState standing) {
    switch (standing) {
        case history::MemberState::Alive:
        case history::MemberState::Suspect:
            return cluster::Status::Alive;
        case history::MemberState::Left:
            return cluster::Status::Left;
        case history::MemberState::Failed:
            return cluster::Status::Failed;
        case history::MemberState::None:
            break;
    }
    return cluster::Status::None;
}

}  // namespace

void Conversation::refuse_unread(const Request& request, const Error& error) {
    refuse(request, std::string(history_unread) + error.text);
}

void Conversation::history(const Request& request) {
    const Result<HistoryRequest> wanted = decode_history(request.body);
    if (!wanted)
        return malformed(request, wanted.error());
    history::Query question;
    question.from = wanted->from;
    question.since_ns = wanted->since_ns;
    question.member = wanted->member;
    if (wanted->limit != 0)
        question.limit = wanted->limit;
    const auto done = [this, request](const Result<history::Page>& page) {
        if (!page)
            return refuse_unread(request, page.error());
        auto body = std::make_shared<std::string>();
        write_page(*format::make_encoder(encoding_, *body), *page);
        reply_shared(request, body);
    };
    premises_.backend.history.changes(question, completion<const Result<history::Page>&>(done));
}

void Conversation::members_at(const Request& request) {
    const Result<MembersAtRequest> wanted = decode_members_at(request.body);
    if (!wanted)
        return malformed(request, wanted.error());
    const auto done = [this, request](const Result<history::PastSnapshot>& past) {
        if (!past)
            return refuse_unread(request, past.error());
        if (!past->unavailable_reason.empty())
            return refuse(request, past->unavailable_reason);
        std::vector<MemberRecord> records;
        records.reserve(past->members.size());
        for (const auto& [name, entry] : past->members) {
            records.push_back({.name = name,
                               .endpoint = entry.endpoint,
                               .tags = entry.tags,
                               .versions = entry.versions,
                               .status = status_of(entry.state),
                               .suspect = entry.state == history::MemberState::Suspect,
                               .incarnation = entry.incarnation,
                               .since_ns = entry.since_ns,
                               .self = name == premises_.backend.members.self()});
        }
        auto body = std::make_shared<std::string>();
        write_members(*format::make_encoder(encoding_, *body), records, past->seq);
        reply_shared(request, body);
    };
    premises_.backend.history.members_at(
        {.seq = wanted->seq, .wall_ns = wanted->time_ns.value_or(0)},
        completion<const Result<history::PastSnapshot>&>(done));
}

void Conversation::explain(const Request& request) {
    const Result<ExplainRequest> wanted = decode_explain(request.body);
    if (!wanted)
        return malformed(request, wanted.error());
    history::Query question;
    question.member = wanted->member;
    question.limit = history::max_explained_changes;
    question.newest = true;
    const auto done = [this, request, member = wanted->member](const Result<history::Page>& page) {
        reply_story(request, member, page);
    };
    premises_.backend.history.changes(question, completion<const Result<history::Page>&>(done));
}

void Conversation::reply_story(const Request& request, const Bytes& member,
                               const Result<history::Page>& page) {
    const Backend& backend = premises_.backend;
    const std::vector<history::Change> changes =
        page ? page->changes : std::vector<history::Change>();
    std::optional<history::Explanation> story = history::explain(
        member, changes, backend.history.live(member),
        {.self = backend.members.self(), .now_ns = backend.status.wall_time(backend.status.now())});
    if (!page && !story)
        return refuse_unread(request, page.error());
    if (!story)
        return refuse(request, "no member '" + format::printable(member) +
                                   "' is known, nor does the history know one of that name "
                                   "(see muster members)");
    if (!page)
        story->sentences.push_back("How that came is not known: " + page.error().text + ".");
    auto body = std::make_shared<std::string>();
    write_story(*format::make_encoder(encoding_, *body), *story);
    reply_shared(request, body);
}

}  // namespace muster::api
