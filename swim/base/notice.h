// Log records as values, so that pure code can return them to its caller.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "swim/base/bytes.h"

namespace muster {

// A log message. The code that writes it to the log is responsible for rate limiting.
struct Notice {
    enum class Level : std::uint8_t { Debug, Info, Warning, Error };
    Level level = Level::Info;
    std::string text;  // control characters not yet escaped
};

// Levels of log records, with spdlog's numbers.
enum class LogLevel : int { Trace = 0, Debug = 1, Info = 2, Warn = 3, Err = 4 };

// Structured fields of a log record about a change. Empty fields are omitted.
struct LogFields {
    std::string_view event;  // "member-failed": MUSTER_EVENT
    BytesView member;        // MUSTER_MEMBER
    std::string_view from;   // "alive": MUSTER_FROM
    std::string_view to;     // MUSTER_TO
    std::optional<std::uint64_t> term = {};
};

}  // namespace muster
