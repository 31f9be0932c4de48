#include <algorithm>
#include <nlohmann/json.hpp>

#include "agent/frontends/api/wire/value.h"
#include "agent/frontends/api/wire/value_builder.h"

namespace muster::api {

namespace {

using Json = nlohmann::json;

// Receives the events of nlohmann's parser. That parser keeps its own stack, so deep nesting causes
// no recursion.
class Sax {
public:
    explicit Sax(const ValueLimits& limits) : builder(limits) {}

    bool null() { return builder.put(Value()); }
    bool boolean(bool v) { return builder.put(Value(v)); }
    bool number_integer(std::int64_t v) { return builder.put(Value(v)); }
    bool number_unsigned(std::uint64_t v) { return builder.put(Value(v)); }
    bool number_float(double v, const std::string&) { return builder.put(Value(v)); }
    bool string(std::string& v) { return builder.put(Value(std::move(v))); }
    bool binary(Json::binary_t&) { return false; }
    bool start_object(std::size_t) { return builder.begin_map(); }
    bool key(std::string& v) {
        builder.key(v);
        return true;
    }
    bool end_object() { return builder.end(); }
    bool start_array(std::size_t) { return builder.begin_list(); }
    bool end_array() { return builder.end(); }
    bool parse_error(std::size_t position, const std::string&, const Json::exception&) {
        error_position = position;
        return false;
    }

    ValueBuilder builder;
    std::size_t error_position = 0;
};

}  // namespace

Result<Value> parse_json(std::string_view text, const ValueLimits& limits) {
    Sax sax(limits);
    const bool parsed = Json::sax_parse(text.begin(), text.end(), &sax);
    if (sax.builder.exceeded())
        return Error{"the JSON line is nested too deeply or has too many values"};
    if (parsed)
        return sax.builder.take();
    const std::string_view before = text.substr(0, std::min(sax.error_position, text.size()) - 1);
    const auto line = 1 + std::ranges::count(before, '\n');
    return Error{"invalid JSON or UTF-8 at byte " + std::to_string(sax.error_position) +
                 (line > 1 ? ", in line " + std::to_string(line) : "")};
}

}  // namespace muster::api
