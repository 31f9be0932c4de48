#include "agent/frontends/registry/object_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agent/platform/format/duration.h"
#include "agent/platform/format/input.h"
#include "agent/platform/format/suggest.h"
#include "swim/base/lists.h"

namespace muster::registry {
namespace {

constexpr std::size_t max_excerpt_size = 80;
constexpr std::size_t max_unknown_keys = 16;

std::string fold_key(std::string_view key) {
    std::string folded = format::keyword(key.substr(0, max_excerpt_size));
    std::erase(folded, '_');
    return folded;
}

bool has_content(const api::Value& value) {
    if (const api::Value::List* const list = value.list())
        return std::ranges::any_of(*list, has_content);
    if (const api::Value::Map* const map = value.map()) {
        // An empty sidecar_service asks for a sidecar with default settings.
        return std::ranges::any_of(*map, [](const api::Value::Field& each) {
            return has_content(each.value) ||
                   (each.value.map() != nullptr && fold_key(each.key) == "sidecarservice");
        });
    }
    return (value.text() != nullptr && !value.text()->empty()) ||
           (value.boolean() != nullptr && *value.boolean()) || value.number().value_or(0) != 0;
}

std::vector<const api::Value*> flatten(const std::vector<const api::Value*>& values) {
    std::vector<const api::Value*> flat;
    for (const api::Value* const value : values) {
        if (const api::Value::List* const list = value->list())
            for (const api::Value& each : *list)
                flat.push_back(&each);
        else
            flat.push_back(value);
    }
    std::erase_if(flat, [](const api::Value* each) { return each->is_nil(); });
    return flat;
}

}  // namespace

std::string excerpt(BytesView text) {
    return "'" + format::printable(text.substr(0, max_excerpt_size)) +
           (text.size() > max_excerpt_size ? "...'" : "'");
}

ObjectReader::ObjectReader(const api::Value& object, std::string what) : what_(std::move(what)) {
    if (object.map() == nullptr) {
        fail(what_ + " must be a JSON object, not " + object.kind_name());
        return;
    }
    for (const api::Value::Field& field : *object.map())
        if (!field.value.is_nil())
            members_.push_back({fold_key(field.key), &field});
}

void ObjectReader::fail(const std::string& text) {
    if (result_)
        result_ = Error{text};
}

std::vector<const api::Value*> ObjectReader::occurrences(std::string_view key) {
    known_.push_back(fold_key(key));
    std::vector<const api::Value*> found;
    for (const Member& member : members_)
        if (member.folded_key == known_.back())
            found.push_back(&member.field->value);
    return found;
}

// An empty text counts as absent too.
const api::Value* ObjectReader::find(std::string_view key) {
    const std::vector<const api::Value*> found = occurrences(key);
    const bool is_absent =
        found.empty() || (found.back()->text() != nullptr && found.back()->text()->empty());
    return is_absent ? nullptr : found.back();
}

std::vector<const api::Value*> ObjectReader::elements(std::string_view key) {
    return flatten(occurrences(key));
}

bool ObjectReader::is_set(std::string_view key) {
    const api::Value* const value = find(key);
    return value != nullptr && has_content(*value);
}

// A fraction is refused, because the version 1.10 would become 1.1.
Bytes ObjectReader::text_of(std::string_view key, const api::Value& value) {
    if (value.text() != nullptr)
        return *value.text();
    if (value.boolean() != nullptr)
        return *value.boolean() ? "true" : "false";
    if (const std::optional<std::int64_t> number = value.integer())
        return std::to_string(*number);
    fail(fmt::format("{} has {} where text in quotes is expected", key, value.kind_name()));
    return {};
}

void ObjectReader::read(std::string_view key, Bytes& out) {
    if (const api::Value* const value = find(key))
        out = text_of(key, *value);
}

void ObjectReader::read(std::string_view key, std::uint64_t& out) {
    const api::Value* const value = find(key);
    if (value == nullptr)
        return;
    std::optional<std::uint64_t> number =
        value->text() != nullptr ? format::parse_uint(*value->text()) : value->uint();
    // Some template engines write 8080.0.
    if (const double real = value->number().value_or(-1);
        real >= 0 && real < 1e9 && real == static_cast<std::uint32_t>(real)) {
        number = static_cast<std::uint32_t>(real);
    }
    if (!number)
        return fail(std::string(key) + " must be a whole number that is not negative");
    out = *number;
}

void ObjectReader::read(std::string_view key, bool& out) {
    const api::Value* const value = find(key);
    if (value == nullptr)
        return;
    const std::optional<bool> flag = format::parse_bool(text_of(key, *value));
    if (!flag)
        return fail(std::string(key) + " must be true or false");
    out = *flag;
}

void ObjectReader::read(std::string_view key, Duration& out) {
    const api::Value* const value = find(key);
    if (value == nullptr)
        return;
    // A smaller number is meant as seconds or milliseconds, and gets the error for a missing unit.
    if (const Duration number(value->integer().value_or(0));
        number >= std::chrono::milliseconds(1)) {
        out = number;
        return;
    }
    const Result<Duration> duration =
        format::parse_duration(text_of(key, *value).substr(0, max_excerpt_size));
    if (!duration)
        return fail(std::string(key) + ": " + format::printable(duration.error().text));
    out = *duration;
}

void ObjectReader::read(std::string_view key, std::vector<Bytes>& out) {
    for (const api::Value* const each : elements(key))
        out.push_back(text_of(key, *each));
}

void ObjectReader::read(std::string_view key, format::TextMap& out) {
    for (const api::Value* const object : elements(key)) {
        if (object->map() == nullptr)
            return fail(std::string(key) + " must be a JSON object, not " + object->kind_name());
        for (const auto& [name, value] : *object->map()) {
            Bytes joined;
            for (const api::Value* const each : flatten({&value}))
                append_item(joined, text_of(key, *each));
            out[name] = std::move(joined);
        }
    }
}

std::vector<std::string> ObjectReader::unknown_keys() const {
    std::vector<std::string> phrases;
    for (const Member& member : members_) {
        if (phrases.size() == max_unknown_keys || !has_content(member.field->value) ||
            std::ranges::count(known_, member.folded_key) > 0) {
            continue;
        }
        const std::string closest = format::closest_match(member.folded_key, known_);
        phrases.push_back("unknown key " + excerpt(member.field->key) + " in " + what_ +
                          (closest.empty() ? "" : " (did you mean " + closest + "?)"));
    }
    return phrases;
}

}  // namespace muster::registry
