#include "agent/frontends/consul/key_values.h"

#include <algorithm>

#include "agent/frontends/consul/json_fields.h"
#include "swim/base/base64.h"

namespace muster::consul {

namespace {

void write_pair(JsonEncoder& json, const api::KvEntry& entry) {
    Bytes value;
    base64::encode(entry.value, value);
    write_object(json, [&] {
        json.uint_field("LockIndex", 0);
        json.text_field("Key", entry.key);
        json.uint_field("Flags", 0);
        api::json_field(json, "Value", value, api::Field::JsonNullIfEmpty);
        json.uint_field("CreateIndex", entry.version);
        json.uint_field("ModifyIndex", entry.version);
    });
}

// With a separator, all keys below the next one are listed once, as their common prefix.
void write_keys(JsonEncoder& json, std::span<const api::KvEntry> entries, std::size_t prefix_size,
                std::string_view separator) {
    BytesView last;
    for (const api::KvEntry& entry : entries) {
        BytesView key = entry.key;
        if (const std::size_t end = key.find(separator, prefix_size);
            !separator.empty() && end != BytesView::npos) {
            key = key.substr(0, end + separator.size());
        }
        if (key != last)
            json.text(key);
        last = key;
    }
}

}  // namespace

std::optional<http::Response> refuse_kv_feature(const Request& request) {
    if (request.parameter("cas")) {
        return unsupported(
            "compare-and-swap (use a store such as etcd, or `muster lock` if it guards a lock)");
    }
    if (request.parameter("acquire") || request.parameter("release"))
        return unsupported("sessions (use `muster lock`, or a store such as etcd)");
    if (request.parameter("flags").value_or("0") != "0")
        return unsupported("flags on keys");
    return std::nullopt;
}

http::Response read_key_values(const Request& request, std::span<const api::KvEntry> entries) {
    const BytesView key = BytesView(request.path).substr(kv_path.size());
    const bool lists_keys = request.parameter("keys").has_value();
    const bool is_prefix = lists_keys || request.parameter("recurse");
    if (key.empty() && !is_prefix) {
        return error_response(http::bad_request,
                              "add a key after /v1/kv/, or the parameter recurse");
    }
    const auto first =
        std::ranges::partition_point(entries, [key](const auto& each) { return each.key < key; });
    const auto last = std::partition_point(first, entries.end(), [&](const auto& each) {
        return is_prefix ? each.key.starts_with(key) : each.key == key;
    });
    if (first == last && !(lists_keys && key.empty()))
        return http::make_response("", http::not_found, http::plain_text);
    if (!is_prefix && request.parameter("raw"))
        return http::make_response(first->value, 200, http::plain_text);
    std::string body;
    JsonEncoder json(body);
    json.begin_list(0);
    if (lists_keys)
        write_keys(json, {first, last}, key.size(), request.parameter("separator").value_or(""));
    else
        std::for_each(first, last, [&json](const auto& each) { write_pair(json, each); });
    json.end_list();
    return http::make_response(std::move(body));
}

}  // namespace muster::consul
