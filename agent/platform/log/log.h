// Log writes lines to stderr as text or JSON, or to journald with structured fields.
//
// write() calls an spdlog logger. Its sink is a ring buffer that a thread writes out. A stalled
// reader of stderr therefore never delays a probe. The ring grows up to a limit while lines are
// waiting. At the limit the oldest line is dropped, and the number of dropped lines is logged when
// output resumes. The ring also provides the recent lines for Serf's `monitor`.
//
// Lines contain data from peers, so each is escaped first. A peer can neither forge a line nor send
// control sequences to a terminal. Only log.cpp includes spdlog.
//
// Thread safety: recent() may be called from any thread. So may write() until a listener is set.
// After that, call write() only on the listener's thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "agent/platform/log/journald.h"
#include "swim/base/notice.h"

namespace spdlog {
class logger;
}

namespace muster {

enum class LogFormat : std::uint8_t { Text, Json };

// Returns "trace", "debug", "info", "warn" or "error".
const char* to_string(LogLevel level);
std::optional<LogLevel> parse_log_level(std::string_view text);

struct LogConfig {
    LogLevel level = LogLevel::Info;  // lines below this level are discarded; see set_level()
    LogFormat format = LogFormat::Text;
    int fd = 2;  // stderr; Log does not close it
    // The path of journald's socket, or empty. If set, lines go to `fd` only when journald fails.
    std::string journal = {};
    std::size_t ring = 512;  // the number of recent lines kept
    // The maximum number of lines waiting to be written. A mass join logs one line per member.
    std::size_t burst = 8192;
    // How long the destructor waits for a stalled reader.
    std::chrono::milliseconds shutdown_timeout{500};
};

class Log {
    struct Queue;

public:
    // Batches the lines that are logged during its lifetime. The writer thread is woken only when
    // many lines are waiting or the batch ends. A packet with updates about ten members thus costs
    // one wake-up and one write. Use it only for lines logged in quick succession.
    class Batch {
    public:
        explicit Batch(Log& log);
        ~Batch();
        Batch(const Batch&) = delete;
        Batch& operator=(const Batch&) = delete;

    private:
        Queue& queue_;
    };

    explicit Log(LogConfig config);
    // Waits up to LogConfig::shutdown_timeout for the remaining lines to be written.
    ~Log();
    Log(const Log&) = delete;
    Log& operator=(const Log&) = delete;

    bool is_enabled(LogLevel level) const;
    LogLevel level() const;
    void set_level(LogLevel level);
    void write(LogLevel level, std::string_view text, const LogFields& fields = {});
    void info(std::string_view text) { write(LogLevel::Info, text); }
    void warn(std::string_view text) { write(LogLevel::Warn, text); }
    void error(std::string_view text) { write(LogLevel::Err, text); }

    // Called synchronously by write() with the escaped text. There is at most one listener. An
    // empty function removes it.
    using Listener = std::function<void(LogLevel, std::int64_t wall_ns, std::string_view text)>;
    void set_listener(Listener listener);

    // Calls `visit` for each of the last LogConfig::ring lines, oldest first.
    void recent(const Listener& visit) const;
    std::uint64_t dropped() const;  // the number of lines lost to overflow

private:
    std::shared_ptr<Queue> queue_;
    std::unique_ptr<spdlog::logger> logger_;
    Listener listener_;
};

}  // namespace muster
