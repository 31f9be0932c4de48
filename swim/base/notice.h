// Log records as values, so that pure code can return them to its caller.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <optional>
#include <source_location>
#include <string>
#include <string_view>
#include <utility>

#include "swim/base/bytes.h"

namespace muster {

// A log message. The code that writes it to the log limits the rate of each kind(). Notices have
// the same kind if they were created on the same source line and have the same topic.
struct Notice {
    enum class Level : std::uint8_t { Debug, Info, Warning, Error };

    Notice() = default;
    // A topic, such as a hook's name, separates messages that must not suppress each other. It must
    // not be chosen by a peer. The compiler supplies the last argument.
    Notice(Level notice_level, std::string notice_text, std::string notice_topic = {},
           std::source_location caller = std::source_location::current())
        : level(notice_level),
          text(std::move(notice_text)),
          topic(std::move(notice_topic)),
          origin(caller) {}

    std::string kind() const {
        return std::string(origin.file_name()) + ':' + std::to_string(origin.line()) + ':' + topic;
    }

    Level level = Level::Info;
    std::string text;  // control characters not yet escaped
    std::string topic;
    std::source_location origin;
};

// A callback that takes notices. Calling it with a level and a text records the caller's line.
class LogFn {
public:
    LogFn() = default;
    template <std::invocable<const Notice&> Write>
    LogFn(Write write) : write_(std::move(write)) {}  // NOLINT: implicit

    void write(const Notice& notice) const { write_(notice); }
    void operator()(Notice::Level level, std::string text, std::string topic = {},
                    std::source_location caller = std::source_location::current()) const {
        write_({level, std::move(text), std::move(topic), caller});
    }

private:
    std::function<void(const Notice&)> write_;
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
