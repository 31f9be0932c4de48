#include "agent/http/change_buffer.h"

#include <utility>

#include "agent/history/change_record.h"

namespace muster::http {

FedChange fed(const api::ReadChange& change) {
    FedChange out;
    out.seq = change.seq;
    if (const auto known = api::change_from(change))
        out.kind = known->kind;
    out.subject = change.subject;
    out.event = change.event;
    out.json = api::to_json(change);
    return out;
}

void Feed::go_on_from(std::uint64_t seq) {
    if (next() != seq)
        clear();
}

void Feed::add(FedChange change) {
    go_on_from(change.seq);
    bytes_ += change.json.size();
    changes_.push_back(std::move(change));
    while (changes_.size() > most || (bytes_ > most_bytes && changes_.size() > 1)) {
        bytes_ -= changes_.front().json.size();
        changes_.pop_front();
    }
}

void Feed::clear() {
    changes_.clear();
    bytes_ = 0;
}

std::optional<std::uint64_t> Feed::next() const {
    return changes_.empty() ? std::nullopt : std::optional(changes_.back().seq + 1);
}

std::optional<std::uint64_t> Feed::oldest() const {
    return changes_.empty() ? std::nullopt : std::optional(changes_.front().seq);
}

const FedChange* Feed::find(std::uint64_t seq) const {
    if (changes_.empty() || seq < changes_.front().seq || seq > changes_.back().seq)
        return nullptr;
    return &changes_[static_cast<std::size_t>(seq - changes_.front().seq)];
}

}  // namespace muster::http
