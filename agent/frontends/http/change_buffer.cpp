#include "agent/frontends/http/change_buffer.h"

#include <utility>

#include "agent/features/history/member_rows.h"

namespace muster::http {

BufferedChange to_buffered_change(const history::ChangeRecord& change) {
    BufferedChange out;
    out.seq = change.seq;
    if (const auto known = history::change_from(change)) {
        out.kind = known->kind;
        out.is_forgotten = history::is_forgotten(*known);
    }
    out.subject = change.subject;
    out.event = change.event;
    out.json = history::to_json(change);
    return out;
}

void ChangeBuffer::resume_at(std::uint64_t seq) {
    if (next() != seq)
        clear();
}

void ChangeBuffer::add(BufferedChange change) {
    resume_at(change.seq);
    bytes_ += change.json.size();
    changes_.push_back(std::move(change));
    while (changes_.size() > max_changes || (bytes_ > max_bytes && changes_.size() > 1)) {
        bytes_ -= changes_.front().json.size();
        changes_.pop_front();
    }
}

void ChangeBuffer::clear() {
    changes_.clear();
    bytes_ = 0;
}

std::optional<std::uint64_t> ChangeBuffer::next() const {
    return changes_.empty() ? std::nullopt : std::optional(changes_.back().seq + 1);
}

std::optional<std::uint64_t> ChangeBuffer::oldest() const {
    return changes_.empty() ? std::nullopt : std::optional(changes_.front().seq);
}

const BufferedChange* ChangeBuffer::find(std::uint64_t seq) const {
    if (changes_.empty() || seq < changes_.front().seq || seq > changes_.back().seq)
        return nullptr;
    return &changes_[static_cast<std::size_t>(seq - changes_.front().seq)];
}

}  // namespace muster::http
