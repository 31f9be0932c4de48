// CommandSpec describes a command to code that handles all commands alike, as HTTP does. It refers
// only to constants and pure functions, so any thread may use it.
#pragma once

#include "agent/frontends/api/protocol/command.h"

namespace muster::api {

struct CommandSpec {
    const CommandInfo* info = nullptr;
    FieldType::Getter request = nullptr;
    FieldType::Getter reply = nullptr;
    // Returns the error that decoding the request would give.
    Result<void> (*check)(const Value& body, std::string_view name) = nullptr;
};

// CommandSpec::check. It is not a lambda, so that all commands with one type of request share it.
template <class Request>
Result<void> check_decoding(const Value& body, std::string_view name) {
    const Result<Request> request = decode<Request>(body, name);
    return request ? Result<void>() : request.error();
}

// Returns a warning if a duration in `request` is so short that its sender must have meant another
// unit than nanoseconds. Returns an empty string otherwise.
std::string short_duration_warning(const CommandSpec& command, const Value& request);

// REQUIRES: `command` outlives the result.
template <class Request, class Reply>
CommandSpec command_spec(const Command<Request, Reply>& command) {
    static_assert(requires(Request request) { request.fields(); }, "a request needs a field table");
    return {&command, type_of<Request>, type_of<Reply>, check_decoding<Request>};
}

}  // namespace muster::api
