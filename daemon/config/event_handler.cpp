#include "daemon/config/event_handler.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agent/platform/format/escape.h"
#include "agent/platform/format/input.h"
#include "swim/base/hash.h"
#include "swim/base/hex.h"

namespace muster {

namespace {

std::string handler_hook_name(std::string_view text) {
    return std::string(event_handler_prefix) + hex16(xxh3_64(text)).substr(0, 8);
}

// Returns the start of an error about a handler. The error of a reload reaches readers, so it
// quotes only the first word.
std::string handler_error_prefix(const std::string& text) {
    const std::size_t end = text.find_first_of("= \t\n");
    const bool is_cut = end != std::string::npos && end + 1 < text.size();
    return "'" + format::printable(is_cut ? text.substr(0, end + 1) + "..." : text) + "': ";
}

// Returns true if the text before the first '=' seems to be a part of the command.
bool has_arguments(const std::string& on_text) {
    const std::vector<std::string> filters = hooks::EventSet::split(on_text);
    return std::ranges::any_of(filters, [](const std::string& filter) {
        return format::trim(filter).find_first_of(" \t\n") != std::string_view::npos;
    });
}

Result<hooks::Spec> parse_event_handler(const std::string& text) {
    const std::size_t equals = text.find('=');
    const bool has_filter = equals != std::string::npos;
    hooks::Spec spec;
    spec.serf = true;
    spec.name = handler_hook_name(text);
    spec.on_text = has_filter && equals > 0 ? text.substr(0, equals) : "*";
    const std::string command = has_filter ? text.substr(equals + 1) : text;
    const std::string prefix = handler_error_prefix(text);
    if (command.find_first_not_of(" \t\n") == std::string::npos)
        return Error{prefix + "the command is empty (use EVENTS=COMMAND or COMMAND)"};
    if (command.contains('\0'))
        return Error{prefix + "the command contains a NUL byte"};
    // `USER=deploy script` sets a variable, although USER would also be a valid filter.
    if (spec.on_text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ") == std::string::npos) {
        return Error{
            fmt::format("{}'{}' looks like a variable, not an event (write events in lower case); "
                        "if the '=' is part of the command, write *=COMMAND",
                        prefix, spec.on_text)};
    }
    const Result<hooks::EventSet> on = hooks::EventSet::parse(spec.on_text);
    if (!on) {
        return Error{prefix +
                     (has_arguments(spec.on_text)
                          ? "the text before the first '=' is not a list of events"
                          : on.error().text) +
                     "; if the '=' is part of the command, write *=COMMAND"};
    }
    spec.on = *on;
    spec.shell = true;
    spec.arguments = {"/bin/sh", "-c", command};
    // Serf has no timeout and does not retry.
    spec.timeout = hooks::max_timeout;
    spec.retries = 0;
    return spec;
}

}  // namespace

Result<std::vector<hooks::Spec>> parse_event_handlers(const std::vector<std::string>& texts) {
    std::vector<hooks::Spec> specs;
    for (const std::string& text : texts) {
        Result<hooks::Spec> spec = parse_event_handler(text);
        if (!spec)
            return spec.error();
        const auto duplicates = std::ranges::count_if(
            specs, [&](const hooks::Spec& before) { return before.name.starts_with(spec->name); });
        if (duplicates > 0)
            spec->name += "-" + std::to_string(duplicates + 1);
        specs.push_back(*std::move(spec));
    }
    return specs;
}

}  // namespace muster
