// The command `watch`: docs/api.md, "Watching". The reply says where it begins; what follows is
// told by agent/api/server/watches.h.
#include <algorithm>
#include <utility>

#include "agent/api/messages/watch_messages.h"
#include "agent/api/server/conversation.h"
#include "agent/api/server/watches.h"

namespace muster::api {

namespace {

// A client that knows more than is kept was told of changes that the host then lost.
std::uint64_t beginning(const std::optional<std::uint64_t>& from, const history::Page& page) {
    if (!from)
        return page.newest + 1;
    return *from == 0 ? page.oldest : std::min(*from, page.newest + 1);
}

}  // namespace

void Conversation::watch(const Request& request) {
    const Result<WatchRequest> wanted = decode_watch(request.body);
    if (!wanted)
        return malformed(request, wanted.error());
    const Result<hooks::EventSet> interest = watched_events(wanted->on);
    if (!interest)
        return refuse(request, "watch: field On: " + interest.error().text);
    if (!watches_)
        watches_ = std::make_shared<Watches>(premises_.pages, *link_, encoding_);
    if (const auto refusal = watches_->refusal(request.header.seq))
        return refuse(request, *refusal);
    history::Query question;
    question.from = wanted->from.value_or(0);
    question.limit = 1;
    const auto done = [this, request, wanted = *wanted,
                       interest = *interest](const Result<history::Page>& page) {
        if (!page)
            return refuse(request, page.error().text);
        const std::uint64_t from = beginning(wanted.from, *page);
        std::string reply;
        const auto encoder = format::make_encoder(encoding_, reply);
        encoder->header({.seq = request.header.seq}, /*body_follows=*/true);
        encoder->begin_body(4);
        encoder->uint_field("From", from);
        encoder->text_field("Journal", page->journal);
        encoder->uint_field("Newest", page->newest);
        encoder->uint_field("Oldest", page->oldest_under_id);
        encoder->end_body();
        link_->send(reply);
        watches_->add({.seq = request.header.seq,
                       .interest = interest,
                       .journal = page->journal,
                       .next = from,
                       .left = wanted.limit == 0 ? Watches::no_limit : wanted.limit},
                      page->newest);
    };
    premises_.pages.ask(question, completion<const Result<history::Page>&>(done));
}

}  // namespace muster::api
