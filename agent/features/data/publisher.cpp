#include "agent/features/data/publisher.h"

#include <fmt/format.h>

#include <algorithm>

namespace muster::data {
namespace {

constexpr std::size_t max_replaced = 32;
constexpr std::size_t max_replaced_size = 8 * max_document_size;

VersionedValues values_or_none(BytesView section) {
    Result<VersionedValues> decoded = decode_values(section);
    return decoded ? *std::move(decoded) : VersionedValues();
}

}  // namespace

Result<void> check_size(std::size_t size) {
    if (size <= max_document_size)
        return {};
    return Error{
        fmt::format("this member's data and service descriptions would exceed the limit of {} "
                    "bytes by {}: shorten or delete some values",
                    max_document_size, size - max_document_size)};
}

Publisher::Publisher(Bytes saved) {
    set_values(std::move(saved));
    replace_values();
}

Bytes Publisher::prepare(const Values& values) const {
    const VersionedValues current = values_or_none(stored_);
    return values == current.values ? stored_ : encode_values(current.version + 1, values);
}

bool Publisher::only_deletes(const Values& values) const {
    const Values current = values_or_none(stored_).values;
    return std::ranges::includes(current, values);
}

void Publisher::set_values(Bytes section) {
    const Result<VersionedValues> decoded = decode_values(section);
    stored_ = decoded ? std::move(section) : Bytes();
    stored_hash_ = decoded && !decoded->values.empty() ? hash_of(stored_) : 0;
}

void Publisher::announce_values(TimePoint now) {
    replace_values();
    announcements_.take(now);
}

void Publisher::replace_values() {
    replace(tag_.values, values_, stored().substr(0, values_size()));
}

void Publisher::announce_services(BytesView section, BytesView health) {
    replace(tag_.services, services_, section);
    tag_.health = health;
}

std::optional<Tag> Publisher::tag() const {
    return services_ || values_ ? std::optional(tag_) : std::nullopt;
}

Body Publisher::find(Hash hash) const {
    if (hash == tag_.services)
        return services_;
    if (hash == tag_.values)
        return values_;
    const auto found =
        std::ranges::find_if(replaced_, [hash](const auto& each) { return each.first == hash; });
    return found == replaced_.end() ? nullptr : found->second;
}

void Publisher::replace(Hash& hash, Body& body, BytesView section) {
    if (body ? *body == section : section.empty())
        return;
    if (body) {
        replaced_.emplace_back(hash, body);
        replaced_size_ += body->size();
    }
    while (replaced_.size() > max_replaced || replaced_size_ > max_replaced_size) {
        replaced_size_ -= replaced_.front().second->size();
        replaced_.erase(replaced_.begin());
    }
    hash = hash_of(section);
    body = section.empty() ? nullptr : std::make_shared<const Bytes>(section);
}

}  // namespace muster::data
