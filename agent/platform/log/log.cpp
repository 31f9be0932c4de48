// Make spdlog print the level names that --log-level accepts.
#define SPDLOG_LEVEL_NAMES {"trace", "debug", "info", "warn", "error", "critical", "off"}

#include "agent/platform/log/log.h"

#include <poll.h>
#include <signal.h>
#include <spdlog/logger.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/sink.h>
#include <syslog.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <vector>

#include "agent/platform/format/escape.h"
#include "agent/platform/format/input.h"

namespace muster {

namespace {

// Longer lines are truncated. They contain a payload, and the important part comes first.
constexpr std::size_t max_line = 2048;
// Within a Batch, wake the writer at this many waiting lines, so that it works in parallel.
constexpr std::size_t max_batch_lines = 64;

constexpr char text_pattern[] = "%Y-%m-%dT%H:%M:%S.%eZ %l %v";
constexpr char json_pattern[] = R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ","level":"%l","text":%v})";
// Indexed by level.
constexpr int syslog_priorities[] = {LOG_DEBUG, LOG_DEBUG, LOG_INFO, LOG_WARNING, LOG_ERR};

// spdlog has no structured fields, so the payload holds the escaped message, a newline and the
// encoded journald fields.
struct Line {
    spdlog::level::level_enum level = spdlog::level::info;
    spdlog::log_clock::time_point time;
    std::string payload;

    std::string_view message() const {
        return std::string_view(payload).substr(0, payload.find('\n'));
    }
    void report_to(const Log::Listener& listener) const {
        const std::chrono::nanoseconds wall = time.time_since_epoch();
        listener(static_cast<LogLevel>(level), wall.count(), message());
    }
};

spdlog::level::level_enum to_spdlog(LogLevel level) {
    return static_cast<spdlog::level::level_enum>(level);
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

}  // namespace

// The logger's sink: the ring buffer and the writer thread's state. Lines [written, next) are
// waiting to be written. Earlier lines stay in the ring until their slots are reused.
struct Log::Queue final : spdlog::sinks::sink {
    explicit Queue(LogConfig a_config) : config(std::move(a_config)), ring(config.ring) {
        if (!config.journal.empty())
            journal.emplace(config.journal);
    }

    void log(const spdlog::details::log_msg& message) override;
    void flush() override { wake.notify_one(); }
    // REQUIRES, for both: run() has not started.
    void set_pattern(const std::string& pattern) override {
        formatter = std::make_unique<spdlog::pattern_formatter>(pattern);
    }
    void set_formatter(std::unique_ptr<spdlog::formatter> to) override {
        formatter = std::move(to);
    }

    void run();
    void emit(const Line& line);
    void write_pending();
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
    std::unique_ptr<spdlog::formatter> formatter;
    std::string json;
    spdlog::memory_buf_t bytes;  // one formatted line
    std::string pending_output;  // complete lines for the next write
    std::optional<JournalSocket> journal;
    std::string entry;
};

void Log::Queue::log(const spdlog::details::log_msg& message) {
    {
        const std::lock_guard lock(mutex);
        if (next - written == ring.size() && ring.size() < config.burst)
            resize(std::min(2 * ring.size(), config.burst));
        Line& slot = ring[next % ring.size()];
        slot.level = message.level;
        slot.time = message.time;
        slot.payload.assign(message.payload.data(), message.payload.size());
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
void Log::Queue::resize(std::size_t size) {
    std::vector<Line> lines(size);
    const auto kept = std::min<std::uint64_t>({next, ring.size(), size});
    for (std::uint64_t at = next - kept; at < next; ++at)
        lines[at % size] = std::move(ring[at % ring.size()]);
    ring = std::move(lines);
}

void Log::Queue::run() {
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
        line = ring[written % ring.size()];
        ++written;
        const bool is_last = written == next;
        if (is_last && ring.size() > config.ring)
            resize(config.ring);
        lock.unlock();
        if (newly_dropped > 0) {
            emit({spdlog::level::warn, line.time,
                  fmt::format("{} log lines were dropped because the log reader was too slow\n",
                              newly_dropped)});
        }
        emit(line);
        if (is_last)
            write_pending();
        lock.lock();
    }
    exited = true;
    idle.notify_all();
}

void Log::Queue::emit(const Line& line) {
    std::string_view text = line.message();
    if (journal) {
        write_pending();  // earlier lines that journald did not accept
        entry.clear();
        append_journal_message(syslog_priorities[line.level], text, entry);
        entry.append(line.payload, text.size() + 1);
        if (journal->send(entry))
            return;
    }
    if (config.format == LogFormat::Json) {
        json.clear();
        format::append_json_string(text, json);
        text = json;
    }
    bytes.clear();
    formatter->format({line.time, {}, "", line.level, text}, bytes);
    // A write of up to PIPE_BUF bytes to a pipe is atomic, so other writers cannot split a line.
    if (pending_output.size() + bytes.size() > PIPE_BUF)
        write_pending();
    pending_output.append(bytes.data(), bytes.size());
}

void Log::Queue::write_pending() {
    write_all(config.fd, pending_output);
    pending_output.clear();
}

const char* to_string(LogLevel level) {
    return spdlog::level::to_string_view(to_spdlog(level)).data();
}

std::optional<LogLevel> parse_log_level(std::string_view text) {
    const std::string word = format::keyword(text);
    // spdlog also accepts "err", which is Serf's spelling.
    const auto level = spdlog::level::from_str(word == "warning" ? "warn" : word);
    if (level > spdlog::level::err)
        return std::nullopt;
    return static_cast<LogLevel>(level);
}

Log::Log(LogConfig config)
    : queue_(std::make_shared<Queue>(std::move(config))),
      logger_(std::make_unique<spdlog::logger>("", queue_)) {
    set_level(queue_->config.level);
    logger_->set_pattern(queue_->config.format == LogFormat::Text ? text_pattern : json_pattern,
                         spdlog::pattern_time_type::utc);
    // The default handler writes to stderr, which may block. Only an allocation can fail.
    logger_->set_error_handler([](const std::string&) { throw std::bad_alloc(); });
    std::thread([queue = queue_] { queue->run(); }).detach();
}

// The thread may be stuck in a write, so the wait is bounded. The thread co-owns the queue
// and can safely outlive the Log.
Log::~Log() {
    std::unique_lock lock(queue_->mutex);
    queue_->stopping = true;
    queue_->wake.notify_one();
    queue_->idle.wait_for(lock, queue_->config.shutdown_timeout, [this] { return queue_->exited; });
}

Log::Batch::Batch(Log& log) : queue_(*log.queue_) {
    const std::lock_guard lock(queue_.mutex);
    ++queue_.open_batches;
}

Log::Batch::~Batch() {
    {
        const std::lock_guard lock(queue_.mutex);
        if (--queue_.open_batches > 0 || queue_.written == queue_.next)
            return;
    }
    queue_.wake.notify_one();
}

bool Log::is_enabled(LogLevel level) const {
    return logger_->should_log(to_spdlog(level));
}

LogLevel Log::level() const {
    return static_cast<LogLevel>(logger_->level());
}

void Log::set_level(LogLevel level) {
    logger_->set_level(to_spdlog(level));
}

void Log::write(LogLevel level, std::string_view text, const LogFields& fields) {
    if (!is_enabled(level))
        return;
    Line line{to_spdlog(level), spdlog::log_clock::now(),
              format::printable(text.substr(0, max_line)) + '\n'};
    if (queue_->journal)
        append_journal_fields(fields, line.payload);
    logger_->log(line.time, {}, line.level, line.payload);
    if (listener_)
        line.report_to(listener_);
}

void Log::set_listener(Listener listener) {
    listener_ = std::move(listener);
}

void Log::recent(const Listener& visit) const {
    std::vector<Line> lines;
    {
        const std::lock_guard lock(queue_->mutex);
        const std::uint64_t size = queue_->ring.size();
        const std::uint64_t kept = std::min<std::uint64_t>(size, queue_->config.ring);
        const std::uint64_t first = queue_->next > kept ? queue_->next - kept : 0;
        for (std::uint64_t at = first; at < queue_->next; ++at)
            lines.push_back(queue_->ring[at % size]);
    }
    for (const Line& line : lines)
        line.report_to(visit);
}

std::uint64_t Log::dropped() const {
    const std::lock_guard lock(queue_->mutex);
    return queue_->dropped;
}

}  // namespace muster
