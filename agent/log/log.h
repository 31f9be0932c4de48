// The log: lines to stderr, as text or as JSON, or to journald with fields; written by a thread of
// their own.
//
// A line costs its writer a copy into a ring, and never a wait for whoever reads stderr: it grows
// while more lines wait than it holds, to a bound, at which the oldest line is dropped and counted,
// and the count becomes a line as soon as lines move again. So a stalled log pipe stalls no probe.
// The ring also serves those who ask what was said last (Serf's `monitor`).
//
// What peers have said is in these lines, so each is made printable first: no peer can forge a line
// or drive a terminal. recent() may be called from any thread, and write() until there is a
// listener: from then on from the listener's alone. spdlog stays in log.cpp.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "agent/log/journald.h"
#include "swim/base/notice.h"

namespace muster {

enum class LogFormat : std::uint8_t { Text, Json };

// "trace", "debug", "info", "warn", "error".
const char* to_string(LogLevel level);
std::optional<LogLevel> parse_log_level(std::string_view text);

struct LogConfig {
    LogLevel level = LogLevel::Info;  // lines below it are not written, nor kept; see set_level()
    LogFormat format = LogFormat::Text;
    int fd = 2;  // stderr; not closed
    // Where journald listens: lines go there instead, and to fd when it is away. Empty: nowhere.
    std::string journal = {};
    std::size_t ring = 512;  // lines that are kept
    // Lines that may wait to be written: many members that join at once make as many.
    std::size_t burst = 8192;
    // How long the end of the program waits for a reader that does not read.
    std::chrono::milliseconds patience{500};
};

class Log {
    struct Shared;

public:
    // While one lives, the writer is not woken for each line, but for many, and at its end: of a
    // packet that tells of ten members come one wake-up and one write. For lines that follow each
    // other at once.
    class Together {
    public:
        explicit Together(Log& log);
        ~Together();
        Together(const Together&) = delete;
        Together& operator=(const Together&) = delete;

    private:
        Shared& shared_;
    };

    explicit Log(LogConfig config);
    // Writes what is left, within `patience`.
    ~Log();
    Log(const Log&) = delete;
    Log& operator=(const Log&) = delete;

    bool wants(LogLevel level) const;
    LogLevel level() const { return level_; }
    void set_level(LogLevel level) { level_ = level; }
    void write(LogLevel level, std::string_view text, const LogFields& fields = {});
    void debug(std::string_view text) { write(LogLevel::Debug, text); }
    void info(std::string_view text) { write(LogLevel::Info, text); }
    void warn(std::string_view text) { write(LogLevel::Warn, text); }
    void error(std::string_view text) { write(LogLevel::Err, text); }

    // Called after each write() within it, in the same thread, with the text as it is written. One
    // at a time; empty: none.
    using Listener = std::function<void(LogLevel, std::int64_t wall_ns, std::string_view text)>;
    void listen(Listener listener);

    // The last lines, oldest first; LogConfig::ring of them.
    void recent(const Listener& tell) const;
    std::uint64_t dropped() const;  // lines that were never written to fd

private:
    std::shared_ptr<Shared> shared_;
    std::atomic<LogLevel> level_;
    Listener listener_;
};

}  // namespace muster
