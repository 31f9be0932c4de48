#include "agent/frontends/api/wire/record_reader.h"

#include <fmt/format.h>

#include <functional>
#include <utility>

#include "agent/platform/format/duration.h"
#include "agent/platform/format/input.h"

namespace muster::api {

namespace {

std::string base64_key(std::string_view key) {
    return std::string(key).append("Base64");
}

std::optional<Bytes> from_base64(const Value& value) {
    return value.text() != nullptr ? format::decode_base64(*value.text()) : std::nullopt;
}

}  // namespace

RecordReader::RecordReader(const Value& record, std::string_view record_name)
    : record_(&record), record_name_(record_name) {
    if (record.map() == nullptr && !record.is_nil())
        fail(std::string("expected a map, found ") + record.kind_name());
}

void RecordReader::fail(std::string_view problem) {
    if (!error_)
        error_ = Error{std::string(record_name_).append(": ").append(problem)};
}

void RecordReader::wrong_type(std::string_view key, const char* expected, const Value& found) {
    fail(fmt::format("field {}: expected {}, found {}", key, expected, found.kind_name()));
}

const Value* RecordReader::find(std::string_view key) const {
    const Value* value = record_->find(key);
    return value != nullptr && !value->is_nil() ? value : nullptr;
}

const Value::List& RecordReader::list(std::string_view key) {
    static const Value::List none;
    const Value* value = find(key);
    if (value != nullptr && value->list() == nullptr)
        wrong_type(key, "a list", *value);
    return value != nullptr && value->list() != nullptr ? *value->list() : none;
}

const Value::Map& RecordReader::map(std::string_view key, const char* expected) {
    static const Value::Map none;
    const Value* value = find(key);
    if (value != nullptr && value->map() == nullptr)
        wrong_type(key, expected, *value);
    return value != nullptr && value->map() != nullptr ? *value->map() : none;
}

bool RecordReader::has(std::string_view key) const {
    return find(key) != nullptr || find(base64_key(key)) != nullptr;
}

// `convert` returns nullopt for a value of the wrong type.
template <class T, class Convert>
void RecordReader::read_scalar(std::string_view key, T& target, const char* expected,
                               Convert convert) {
    const Value* value = find(key);
    if (value == nullptr)
        return;
    if (std::optional<T> converted = std::invoke(convert, *value))
        target = *std::move(converted);
    else
        wrong_type(key, expected, *value);
}

void RecordReader::read(std::string_view key, Bytes& target) {
    if (const std::string sibling = base64_key(key); find(sibling) != nullptr)
        return read_scalar(sibling, target, "base64", from_base64);
    read_scalar(key, target, "text", [](const Value& value) {
        return value.text() != nullptr ? std::optional(*value.text()) : std::nullopt;
    });
}

void RecordReader::read(std::string_view key, bool& target) {
    read_scalar(key, target, "true or false", [](const Value& value) -> std::optional<bool> {
        if (value.boolean() != nullptr)
            return *value.boolean();
        const std::optional<std::uint64_t> number = value.uint();
        return number && *number <= 1 ? std::optional(*number == 1) : std::nullopt;
    });
}

void RecordReader::read(std::string_view key, std::uint64_t& target) {
    read_scalar(key, target, "a whole number of at least 0", &Value::uint);
}

void RecordReader::read_decimal(std::string_view key, std::uint64_t& target) {
    read_scalar(key, target, "a decimal number below 2^64", [](const Value& value) {
        return value.text() != nullptr ? format::parse_uint(*value.text()) : value.uint();
    });
}

void RecordReader::read(std::string_view key, std::int64_t& target) {
    read_scalar(key, target, "a whole number", &Value::integer);
}

void RecordReader::read(std::string_view key, double& target) {
    read_scalar(key, target, "a number", &Value::number);
}

void RecordReader::read(std::string_view key, Duration& target) {
    if (const Value* value = find(key); value != nullptr && value->text() != nullptr) {
        const Result<Duration> parsed = format::parse_duration(*value->text());
        if (!parsed)
            return fail(fmt::format("field {}: {}", key, parsed.error().text));
        target = *parsed;
        return;
    }
    std::int64_t ns = target.count();
    read(key, ns);
    target = Duration(ns);
}

// A nil element counts as empty text.
Bytes RecordReader::element_text(std::string_view key, const Value& element, const char* expected) {
    if (element.text() != nullptr)
        return *element.text();
    if (!element.is_nil())
        wrong_type(key, expected, element);
    return {};
}

void RecordReader::read(std::string_view key, std::vector<Bytes>& target) {
    for (const Value& element : list(key))
        target.push_back(element_text(key, element, "a list of strings"));
}

void RecordReader::read(std::string_view key, std::vector<std::vector<Bytes>>& target) {
    for (const Value& inner : list(key)) {
        if (inner.list() == nullptr)
            return wrong_type(key, "a list of lists", inner);
        std::vector<Bytes>& texts = target.emplace_back();
        for (const Value& element : *inner.list())
            texts.push_back(element_text(key, element, "lists of strings"));
    }
}

void RecordReader::read_binary(std::string_view key, std::vector<Bytes>& target) {
    const std::string sibling = base64_key(key);
    if (find(sibling) == nullptr)
        return read(key, target);
    read(sibling, target);
    for (Bytes& element : target) {
        std::optional<Bytes> decoded = format::decode_base64(element);
        if (!decoded) {
            return fail(
                fmt::format("field {}: '{}' is not base64", sibling, format::printable(element)));
        }
        element = *std::move(decoded);
    }
}

void RecordReader::read(std::string_view key, std::vector<std::uint64_t>& target) {
    for (const Value& element : list(key)) {
        const std::optional<std::uint64_t> number = element.uint();
        if (!number)
            return wrong_type(key, "a list of numbers", element);
        target.push_back(*number);
    }
}

void RecordReader::read(std::string_view key, std::span<double> target) {
    const Value::List& elements = list(key);
    if (elements.size() != target.size()) {
        return fail(fmt::format("field {}: expected {} numbers, found {}", key, target.size(),
                                elements.size()));
    }
    for (std::size_t i = 0; i < target.size(); ++i) {
        const std::optional<double> number = elements[i].number();
        if (!number)
            return wrong_type(key, "numbers", elements[i]);
        target[i] = *number;
    }
}

void RecordReader::read(std::string_view key, format::TextMap& target) {
    for (const Value::Field& entry : map(key, "a map of strings"))
        target[entry.key] = element_text(key, entry.value, "a map of strings");
    const std::string sibling = base64_key(key);
    for (const Value::Field& entry : map(sibling, "a map of base64")) {
        std::optional<Bytes> name = format::decode_base64(entry.key);
        std::optional<Bytes> value = from_base64(entry.value);
        if (!name || !value)
            return wrong_type(sibling, "a map of base64", entry.value);
        // The plain map has the same pair, with its invalid UTF-8 replaced.
        Bytes replaced;
        format::append_utf8(*name, replaced);
        target.erase(replaced);
        target[*std::move(name)] = *std::move(value);
    }
}

void RecordReader::read(std::string_view key, CountMap& target) {
    for (const Value::Field& entry : map(key, "a map of numbers")) {
        const std::optional<std::uint64_t> number = entry.value.uint();
        if (!number)
            return wrong_type(key, "a map of numbers", entry.value);
        target[entry.key] = *number;
    }
}

}  // namespace muster::api
