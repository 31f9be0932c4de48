// Translates between `POST /v1/commands/NAME` and the JSON lines of the local API. Performs no I/O.
//
// Unlike the API, this rejects unknown fields. Requests are written by hand, and a misspelled field
// of a lock or a filter must not select its default.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agent/frontends/api/protocol/command_spec.h"
#include "agent/frontends/http/response.h"

namespace muster::http {

using CommandSpecs = std::vector<api::CommandSpec>;

inline constexpr std::string_view commands_path = "/v1/commands";

// Fails if there is no such command, or if it needs a lasting connection.
Result<api::CommandSpec> find_command(const CommandSpecs& specs, const std::string& name);
// Returns true if the field ID is optional in the API, but required over HTTP.
bool needs_holder_id(const api::CommandInfo& command);
// Returns the fields that a body may have: the request's, and those of the header that apply.
std::vector<api::FieldType::Member> body_fields(const api::CommandSpec& command);
// Returns true if the field can also be given in base64, under its key with the suffix "Base64".
bool has_base64_form(const api::FieldType::Member& field);

// Checks a body, and returns the line that makes the request. An empty body means `{}`.
Result<std::string> command_line(const api::CommandSpec& command, std::string_view body);
// Returns the response that carries a line of the agent's reply.
// A `request` with an implausibly short duration adds the field Warning.
Response command_response(const api::CommandSpec& command, std::string line,
                          std::string_view request = {});
// Returns true if an error of the API may pass by itself, so that its status is 503.
bool is_temporary(const Error& error);
// Returns a response whose body looks like an error of the API.
Response command_error(int status, std::string_view error);

}  // namespace muster::http
