// Log records as values, so that pure code can return them to its caller.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "swim/base/bytes.h"

namespace muster {

// A line for the log, about one thing that was noticed; rate-limited by whoever writes it.
struct Notice {
    enum class Level : std::uint8_t { Debug, Info, Warning, Error };
    Level level = Level::Info;
    std::string text;  // control characters not yet escaped
};

// Levels of log records, with spdlog's numbers.
enum class LogLevel : int { Trace = 0, Debug = 1, Info = 2, Warn = 3, Err = 4 };

// What a log line about a change says beside its text. Empty: it does not say it.
struct LogFields {
    std::string_view event;  // "member-failed": MUSTER_EVENT
    BytesView member;        // MUSTER_MEMBER
    std::string_view from;   // "alive": MUSTER_FROM
    std::string_view to;     // MUSTER_TO
    std::optional<std::uint64_t> term = {};
};

}  // namespace muster
