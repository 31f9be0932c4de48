// Make spdlog print the level names that --log-level accepts.
#define SPDLOG_LEVEL_NAMES {"trace", "debug", "info", "warn", "error", "critical", "off"}

#include "agent/log/log.h"

#include <poll.h>
#include <signal.h>
#include <spdlog/pattern_formatter.h>
#include <time.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <vector>

#include "agent/format/escape.h"
#include "agent/format/input.h"

namespace muster {

namespace {

// Longer lines are truncated. They contain a payload, and the important part comes first.
constexpr std::size_t max_line = 2048;
// Within a Batch, wake the writer at this many waiting lines, so that it works in parallel.
constexpr std::size_t max_batch_lines = 64;

struct Line {
    LogLevel level = LogLevel::Info;
    std::uint32_t text_size = 0;
    std::int64_t wall_ns = 0;
    std::string text;  // text_size bytes of message, then the encoded journald fields

    std::string_view message() const { return std::string_view(text).substr(0, text_size); }
    std::string_view fields() const { return std::string_view(text).substr(text_size); }
};

// Returns the syslog priority of `level`.
int priority_of(LogLevel level) {
    switch (level) {
        case LogLevel::Trace:
        case LogLevel::Debug:
            return 7;
        case LogLevel::Info:
            return 6;
        case LogLevel::Warn:
            return 4;
        case LogLevel::Err:
            break;
    }
    return 3;
}

Line make_line(LogLevel level, std::int64_t wall_ns, std::string text) {
    Line line{level, static_cast<std::uint32_t>(text.size()), wall_ns, {}};
    line.text = std::move(text);
    return line;
}

std::int64_t wall_now() {
    timespec now{};
    clock_gettime(CLOCK_REALTIME, &now);
    return static_cast<std::int64_t>(now.tv_sec) * 1'000'000'000 + now.tv_nsec;
}

// Writes all of `bytes`, and waits if `fd` is non-blocking and full. Gives up silently on an error,
// such as a closed descriptor or a broken pipe.
void write_all(int fd, std::string_view bytes) {
    while (!bytes.empty()) {
        const ssize_t written = ::write(fd, bytes.data(), bytes.size());
        if (written >= 0) {
            bytes.remove_prefix(static_cast<std::size_t>(written));
        } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
            pollfd wait{fd, POLLOUT, 0};
            ::poll(&wait, 1, -1);
        } else if (errno != EINTR) {
            return;
        }
    }
}

spdlog::pattern_formatter make_formatter(LogFormat format) {
    using spdlog::pattern_time_type;
    return format == LogFormat::Text
               ? spdlog::pattern_formatter("%Y-%m-%dT%H:%M:%S.%eZ %l %v", pattern_time_type::utc)
               : spdlog::pattern_formatter(
                     "{\"time\":\"%Y-%m-%dT%H:%M:%S.%eZ\",\"level\":\"%l\","
                     "\"text\":%v}",
                     pattern_time_type::utc);
}

}  // namespace

// The ring buffer and the writer thread's state. Lines [written, next) are waiting to be written.
// Earlier lines stay in the ring until their slots are reused.
struct Log::Shared {
    explicit Shared(LogConfig a_config)
        : config(std::move(a_config)), ring(config.ring), formatter(make_formatter(config.format)) {
        if (!config.journal.empty())
            journal.emplace(config.journal);
    }

    void run();
    void put(LogLevel level, std::string_view text, std::int64_t wall_ns, const LogFields& fields);
    void emit(const Line& line);
    void flush();
    void resize(std::size_t size);

    const LogConfig config;
    mutable std::mutex mutex;
    std::condition_variable wake;
    std::condition_variable idle;
    std::vector<Line> ring;
    std::uint64_t next = 0;
    std::uint64_t written = 0;
    std::uint64_t dropped = 0;
    unsigned open_batches = 0;  // the number of live Batch objects
    bool stopping = false;
    bool exited = false;

    // Used only by the writer thread.
    spdlog::pattern_formatter formatter;
    std::string json;
    spdlog::memory_buf_t bytes;  // one formatted line
    std::string pending_output;  // complete lines for the next write
    std::optional<JournalSocket> journal;
    std::string entry;
};

void Log::Shared::put(LogLevel level, std::string_view text, std::int64_t wall_ns,
                      const LogFields& fields) {
    {
        const std::lock_guard lock(mutex);
        if (next - written == ring.size() && ring.size() < config.burst)
            resize(std::min(2 * ring.size(), config.burst));
        Line& slot = ring[next % ring.size()];
        slot.level = level;
        slot.wall_ns = wall_ns;
        slot.text.assign(text);
        slot.text_size = static_cast<std::uint32_t>(text.size());
        if (!config.journal.empty())
            append_journal_fields(fields, slot.text);
        ++next;
        if (next - written > ring.size()) {
            ++written;
            ++dropped;
        }
        if (open_batches > 0 && next - written < std::min(max_batch_lines, ring.size()))
            return;
    }
    wake.notify_one();
}

// Resizes the ring and keeps the newest lines that fit.
void Log::Shared::resize(std::size_t size) {
    std::vector<Line> lines(size);
    const auto kept = std::min<std::uint64_t>({next, ring.size(), size});
    for (std::uint64_t at = next - kept; at < next; ++at)
        lines[at % size] = std::move(ring[at % ring.size()]);
    ring = std::move(lines);
}

void Log::Shared::run() {
    // Leave signals to other threads. Blocking SIGPIPE also turns a broken pipe into a write()
    // error.
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, nullptr);
    Line line;
    std::uint64_t reported = 0;  // dropped lines already reported
    std::unique_lock lock(mutex);
    while (true) {
        wake.wait(lock, [this] { return stopping || written != next; });
        if (written == next)
            break;
        const std::uint64_t newly_dropped = dropped - reported;
        reported = dropped;
        const Line& oldest = ring[written % ring.size()];
        line.level = oldest.level;
        line.text_size = oldest.text_size;
        line.wall_ns = oldest.wall_ns;
        line.text.assign(oldest.text);
        ++written;
        const bool is_last = written == next;
        if (is_last && ring.size() > config.ring)
            resize(config.ring);
        lock.unlock();
        if (newly_dropped > 0) {
            emit(make_line(LogLevel::Warn, line.wall_ns,
                           std::to_string(newly_dropped) +
                               " log lines were dropped because the log reader was too slow"));
        }
        emit(line);
        if (is_last)
            flush();
        lock.lock();
    }
    exited = true;
    idle.notify_all();
}

void Log::Shared::emit(const Line& line) {
    std::string_view text = line.message();
    if (journal) {
        flush();  // earlier lines that journald did not accept
        entry.clear();
        append_journal_message(priority_of(line.level), text, entry);
        entry.append(line.fields());
        if (journal->send(entry))
            return;
    }
    if (config.format == LogFormat::Json) {
        json.clear();
        format::append_json_string(text, json);
        text = json;
    }
    spdlog::details::log_msg message(
        spdlog::log_clock::time_point(std::chrono::duration_cast<spdlog::log_clock::duration>(
            std::chrono::nanoseconds(line.wall_ns))),
        spdlog::source_loc{}, "", static_cast<spdlog::level::level_enum>(line.level),
        spdlog::string_view_t(text.data(), text.size()));
    bytes.clear();
    formatter.format(message, bytes);
    // A write of up to PIPE_BUF bytes to a pipe is atomic, so other writers cannot split a line.
    if (pending_output.size() + bytes.size() > PIPE_BUF)
        flush();
    pending_output.append(bytes.data(), bytes.size());
}

void Log::Shared::flush() {
    write_all(config.fd, pending_output);
    pending_output.clear();
}

const char* to_string(LogLevel level) {
    switch (level) {
        case LogLevel::Trace:
            return "trace";
        case LogLevel::Debug:
            return "debug";
        case LogLevel::Info:
            return "info";
        case LogLevel::Warn:
            return "warn";
        case LogLevel::Err:
            return "error";
    }
    return "?";
}

std::optional<LogLevel> parse_log_level(std::string_view text) {
    const std::string word = format::keyword(text);
    for (const LogLevel level :
         {LogLevel::Trace, LogLevel::Debug, LogLevel::Info, LogLevel::Warn, LogLevel::Err}) {
        if (word == to_string(level))
            return level;
    }
    if (word == "warning")
        return LogLevel::Warn;
    if (word == "err")  // Serf's spelling
        return LogLevel::Err;
    return std::nullopt;
}

Log::Log(LogConfig config)
    : shared_(std::make_shared<Shared>(std::move(config))), level_(shared_->config.level) {
    std::thread([shared = shared_] { shared->run(); }).detach();
}

// The thread may be stuck in a write, so the wait is bounded. The thread co-owns the shared state
// and can safely outlive the Log.
Log::~Log() {
    std::unique_lock lock(shared_->mutex);
    shared_->stopping = true;
    shared_->wake.notify_one();
    shared_->idle.wait_for(lock, shared_->config.shutdown_timeout,
                           [this] { return shared_->exited; });
}

Log::Batch::Batch(Log& log) : shared_(*log.shared_) {
    const std::lock_guard lock(shared_.mutex);
    ++shared_.open_batches;
}

Log::Batch::~Batch() {
    {
        const std::lock_guard lock(shared_.mutex);
        if (--shared_.open_batches > 0 || shared_.written == shared_.next)
            return;
    }
    shared_.wake.notify_one();
}

bool Log::is_enabled(LogLevel level) const {
    return level >= level_;
}

void Log::write(LogLevel level, std::string_view text, const LogFields& fields) {
    if (!is_enabled(level))
        return;
    const std::string safe = format::printable(text.substr(0, max_line));
    const std::int64_t now = wall_now();
    shared_->put(level, safe, now, fields);
    if (listener_)
        listener_(level, now, safe);
}

void Log::set_listener(Listener listener) {
    listener_ = std::move(listener);
}

void Log::recent(const Listener& visit) const {
    std::vector<Line> lines;
    {
        const std::lock_guard lock(shared_->mutex);
        const std::uint64_t size = shared_->ring.size();
        const std::uint64_t kept = std::min<std::uint64_t>(size, shared_->config.ring);
        const std::uint64_t first = shared_->next > kept ? shared_->next - kept : 0;
        for (std::uint64_t at = first; at < shared_->next; ++at)
            lines.push_back(shared_->ring[at % size]);
    }
    for (const Line& line : lines)
        visit(line.level, line.wall_ns, line.message());
}

std::uint64_t Log::dropped() const {
    const std::lock_guard lock(shared_->mutex);
    return shared_->dropped;
}

}  // namespace muster
