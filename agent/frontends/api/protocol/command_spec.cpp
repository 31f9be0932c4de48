#include "agent/frontends/api/protocol/command_spec.h"

#include <fmt/format.h>

namespace muster::api {

std::string short_duration_warning(const CommandSpec& command, const Value& request) {
    constexpr std::uint64_t millisecond = 1'000'000;
    for (const FieldType& record : {command.request(), type_of<RequestHeader>()}) {
        for (const FieldType::Member& field : record.members()) {
            const FieldType type = field.type();
            const bool is_nullable = type.kind == FieldType::Kind::Nullable;
            const Value* const value = request.find(field.key);
            const std::uint64_t ns = value != nullptr ? value->uint().value_or(0) : 0;
            if ((is_nullable ? type.element() : type).kind == FieldType::Kind::Nanoseconds &&
                ns > 0 && ns < millisecond) {
                const std::string number = std::to_string(ns);
                std::string text = fmt::format("field {} is {}", field.key, number);
                return text.append(" nanoseconds; for seconds, write \"").append(number) + "s\"";
            }
        }
    }
    return {};
}

}  // namespace muster::api
