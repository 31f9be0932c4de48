#include "agent/api/server/watches.h"

#include <algorithm>
#include <utility>

#include "agent/api/messages/messages.h"
#include "agent/api/server/history_replies.h"

namespace muster::api {

std::optional<std::string_view> Watches::refusal(std::uint64_t seq) const {
    if (watches_.size() >= most)
        return "this connection has 8 watches, which is the limit: end one with `stop`";
    if (std::any_of(watches_.begin(), watches_.end(),
                    [seq](const auto& watch) { return watch->seq == seq; }))
        return errors::duplicate_stream;
    return std::nullopt;
}

void Watches::add(Watch watch, std::uint64_t newest) {
    newest_ = newest;
    watch.told = watch.next;
    watches_.push_back(std::make_shared<Watch>(std::move(watch)));
    look(watches_.back());
}

void Watches::stop(std::uint64_t seq) {
    std::erase_if(watches_, [seq](const auto& watch) { return watch->seq == seq; });
}

void Watches::written(std::uint64_t newest) {
    newest_ = newest;
    go_on();
}

void Watches::go_on() {
    const std::vector<std::shared_ptr<Watch>> all = watches_;  // one may end here
    for (const std::shared_ptr<Watch>& watch : all)
        look(watch);
}

void Watches::look(const std::shared_ptr<Watch>& watch) {
    if (watch->asking || watch->next > newest_ || link_->congested())
        return;
    watch->asking = true;
    history::Query question;
    question.from = watch->next;
    question.limit = page_size;
    question.is_watch = true;
    pages_->ask(question, [weak = weak_from_this(),
                           weak_watch = std::weak_ptr(watch)](const Result<history::Page>& page) {
        const std::shared_ptr<Watches> self = weak.lock();
        const std::shared_ptr<Watch> asked = weak_watch.lock();
        if (self && asked)  // else it was stopped
            self->take(asked, page);
    });
}

void Watches::take(const std::shared_ptr<Watch>& watch, const Result<history::Page>& page) {
    watch->asking = false;
    if (!page)
        return end(*watch, page.error().text);
    if (page->journal != watch->journal)
        return end(*watch, "the journal was set aside, and a new one has begun: watch that one");
    newest_ = page->newest;
    if (watch->next < page->oldest)
        tell_gap(*watch, page->oldest);
    for (const history::Change& change : page->changes) {
        if (!watch->interest.contains(change.kind, change.subject))
            continue;
        std::string record;
        const auto encoder = format::make_encoder(encoding_, record);
        encoder->header({.seq = watch->seq}, /*body_follows=*/true);
        encoder->begin_body(1);
        encoder->key("Change");  // its Seq is another one than the header's
        write_change(*encoder, change);
        encoder->end_body();
        link_->send(record);
        watch->next = watch->told = change.seq + 1;
        if (--watch->left == 0) {
            tell_next(*watch, /*done=*/true);
            return stop(watch->seq);
        }
    }
    watch->next = std::max(watch->next, page->next);
    if (watch->next - watch->told >= tell_after)
        tell_next(*watch, /*done=*/false);
    look(watch);
}

void Watches::tell_gap(Watch& watch, std::uint64_t oldest) {
    std::string record;
    const auto encoder = format::make_encoder(encoding_, record);
    encoder->header({.seq = watch.seq}, /*body_follows=*/true);
    encoder->begin_body(1);
    encoder->key("Gap");
    encoder->begin_map(2);
    encoder->uint_field("From", watch.next);
    encoder->uint_field("To", oldest - 1);
    encoder->end_map();
    encoder->end_body();
    link_->send(record);
    watch.next = watch.told = oldest;
}

void Watches::tell_next(Watch& watch, bool done) {
    std::string record;
    const auto encoder = format::make_encoder(encoding_, record);
    encoder->header({.seq = watch.seq}, /*body_follows=*/true);
    encoder->begin_body(2);
    encoder->boolean_field("Done", done);
    encoder->uint_field("Next", watch.next);
    encoder->end_body();
    link_->send(record);
    watch.told = watch.next;
}

void Watches::end(const Watch& watch, std::string_view error) {
    std::string record;
    const auto encoder = format::make_encoder(encoding_, record);
    encoder->header({.seq = watch.seq, .error = error}, /*body_follows=*/true);
    encoder->begin_body(0);
    encoder->end_body();
    link_->send(record);
    stop(watch.seq);
}

}  // namespace muster::api
