#include "agent/platform/log/log.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <catch2/catch.hpp>
#include <vector>

using namespace muster;

namespace {

// A pipe as stderr: the log writes into one end, the test reads at the other.
class Pipe {
public:
    Pipe() {
        REQUIRE(pipe(fds_.data()) == 0);
        // A small buffer fills quickly.
        fcntl(fds_[1], F_SETPIPE_SZ, 4096);
    }
    ~Pipe() {
        close_reader();
        close(fds_[1]);
    }

    int writer() const { return fds_[1]; }
    void close_reader() {
        if (fds_[0] >= 0)
            close(fds_[0]);
        fds_[0] = -1;
    }
    // Reads lines until one contains `last`. Blocks until the test times out if none does.
    std::vector<std::string> lines_until(const std::string& last) {
        std::vector<std::string> lines;
        while (lines.empty() || !lines.back().contains(last)) {
            const std::size_t end = buffer_.find('\n');
            if (end != std::string::npos) {
                lines.push_back(buffer_.substr(0, end));
                buffer_.erase(0, end + 1);
                continue;
            }
            char space[1024];
            const ssize_t size = read(fds_[0], space, sizeof space);
            REQUIRE(size > 0);
            buffer_.append(space, static_cast<std::size_t>(size));
        }
        return lines;
    }

private:
    std::array<int, 2> fds_{};
    std::string buffer_;
};

LogConfig to(const Pipe& pipe, LogFormat format = LogFormat::Text) {
    LogConfig config;
    config.level = LogLevel::Debug;
    config.format = format;
    config.fd = pipe.writer();
    return config;
}

// Returns the line without the timestamp at offset `at`, or "" if there is no timestamp.
std::string without_time(std::string line, std::size_t at) {
    const std::string shape = "0000-00-00T00:00:00.000Z";
    std::string time = line.substr(at, shape.size());
    for (char& c : time)
        c = c >= '0' && c <= '9' ? '0' : c;
    return time == shape ? line.erase(at, shape.size()) : "";
}

std::vector<std::string> recent(const Log& log) {
    std::vector<std::string> lines;
    log.recent([&](LogLevel level, std::int64_t, std::string_view text) {
        lines.push_back(std::string(to_string(level)) + " " + std::string(text));
    });
    return lines;
}

}  // namespace

TEST_CASE("Log: a line has a timestamp, a level and the text") {
    Pipe pipe;
    Log log(to(pipe));
    log.info("member n2 joined");
    log.error("all is lost");
    const auto lines = pipe.lines_until("lost");
    REQUIRE(lines.size() == 2);
    CHECK(without_time(lines[0], 0) == " info member n2 joined");
    CHECK(without_time(lines[1], 0) == " error all is lost");
}

TEST_CASE("Log: a JSON line is a valid object for any text") {
    Pipe pipe;
    Log log(to(pipe, LogFormat::Json));
    log.warn("a \"quoted\" \\ name\xff\n%v");
    const auto lines = pipe.lines_until("name");
    REQUIRE(lines.size() == 1);
    CHECK(without_time(lines[0], 9) ==
          R"({"time":"","level":"warn","text":"a \"quoted\" \\ name\\xff\\x0a%v"})");
}

TEST_CASE("Log: escapes newlines and terminal control sequences") {
    Pipe pipe;
    Log log(to(pipe));
    log.info("member n2\n2026-01-31T03:12:07.120Z info member n3 failed\x1b[2J joined\xc2\x9b");
    log.info("end");
    const auto lines = pipe.lines_until("end");
    REQUIRE(lines.size() == 2);
    CHECK_THAT(lines[0], Catch::Contains("member n2\\x0a2026") &&
                             Catch::Contains("failed\\x1b[2J joined\\xc2\\x9b"));
}

TEST_CASE("Log: discards lines below the configured level") {
    Pipe pipe;
    LogConfig config = to(pipe);
    config.level = LogLevel::Warn;
    Log log(config);
    log.info("quiet");
    log.warn("loud");
    CHECK(pipe.lines_until("loud").size() == 1);
    CHECK(recent(log) == std::vector<std::string>{"warn loud"});
    CHECK_FALSE(log.is_enabled(LogLevel::Info));
    log.set_level(LogLevel::Info);
    log.info("heard");
    CHECK(recent(log) == std::vector<std::string>{"warn loud", "info heard"});
}

TEST_CASE("Log: drops and counts the oldest lines instead of blocking on a reader") {
    Pipe pipe;
    LogConfig config = to(pipe);
    config.ring = config.burst = 8;
    Log log(config);
    // Log more than the pipe, the ring and the writer's buffer hold together. The test would hang
    // here if any call waited for the reader.
    constexpr int count = 1000;
    for (int i = 0; i < count; ++i)
        log.info("line " + std::to_string(i) + " " + std::string(100, '.'));
    const std::uint64_t dropped = log.dropped();
    CHECK(dropped > 0);
    log.info("the end");
    std::uint64_t written = 0;
    std::uint64_t reported = 0;
    for (const std::string& line : pipe.lines_until("the end")) {
        const std::size_t warning = line.find(" warn ");
        if (warning != std::string::npos && line.ends_with("was too slow"))
            reported += std::stoull(line.substr(warning + 6));
        else
            ++written;
    }
    CHECK(reported == log.dropped());
    CHECK(written + reported == count + 1);
}

TEST_CASE("Log: writes a large burst completely and retains its last lines") {
    Pipe pipe;
    LogConfig config = to(pipe);
    config.ring = 8;
    Log log(config);
    constexpr int count = 5000;
    for (int i = 0; i < count; ++i)
        log.info("line " + std::to_string(i) + " " + std::string(100, '.'));
    CHECK(log.dropped() == 0);
    CHECK(pipe.lines_until("line 4999 ").size() == count);
    const std::vector<std::string> last = recent(log);
    REQUIRE(last.size() == 8);
    CHECK_THAT(last.back(), Catch::StartsWith("info line 4999 "));
}

TEST_CASE("Log: writes batched lines intact and in order when the batch ends") {
    // The counts lie on both sides of the writer's wake-up threshold and its batch size.
    const std::size_t count = GENERATE(as<std::size_t>{}, 1, 10, 64, 65, 1000);
    Pipe pipe;
    Log log(to(pipe));
    for (const char* const turn : {"first", "second"}) {
        {
            const Log::Batch together(log);
            for (std::size_t i = 1; i <= count; ++i)
                log.info(std::to_string(i) + " of the " + turn);
        }
        const auto lines = pipe.lines_until(" " + std::to_string(count) + " of the " + turn);
        REQUIRE(lines.size() == count);
        for (std::size_t i = 1; i <= count; ++i) {
            CHECK(without_time(lines[i - 1], 0) ==
                  " info " + std::to_string(i) + " of the " + turn);
        }
    }
}

TEST_CASE("Log: shutdown times out if the reader is stalled") {
    // The pipe stays open, because the writer blocks in write() until the process exits.
    static const Pipe* const pipe = new Pipe;
    LogConfig config = to(*pipe);
    config.shutdown_timeout = std::chrono::milliseconds(1);
    {
        Log log(config);
        for (int i = 0; i < 100; ++i)
            log.info(std::string(1000, 'x'));
    }
    SUCCEED("the log has gone");
}

TEST_CASE("Log: shutdown flushes pending lines") {
    Pipe pipe;
    {
        LogConfig config = to(pipe);
        config.shutdown_timeout = std::chrono::seconds(20);
        Log log(config);
        for (int i = 0; i < 20; ++i)
            log.info("line " + std::to_string(i));
    }
    CHECK(pipe.lines_until("line 19").size() == 20);
}

TEST_CASE("Log: retains recent lines, oldest first") {
    Pipe pipe;
    LogConfig config = to(pipe);
    config.ring = 3;
    Log log(config);
    CHECK(recent(log).empty());
    log.write(LogLevel::Debug, "a");
    log.info("b");
    CHECK(recent(log) == std::vector<std::string>{"debug a", "info b"});
    log.warn("c");
    log.error("d");
    CHECK(recent(log) == std::vector<std::string>{"info b", "warn c", "error d"});
}

TEST_CASE("Log: a listener receives each line") {
    Pipe pipe;
    Log log(to(pipe));
    std::string heard;
    log.set_listener([&](LogLevel level, std::int64_t wall_ns, std::string_view text) {
        CHECK(wall_ns > 0);
        heard += std::string(to_string(level)) + ":" + std::string(text);
    });
    log.info("a\tb");
    log.set_listener({});
    log.info("unheard");
    CHECK(heard == "info:a\\x09b");
}

TEST_CASE("parse_log_level: accepts the name of every level") {
    for (const LogLevel level :
         {LogLevel::Trace, LogLevel::Debug, LogLevel::Info, LogLevel::Warn, LogLevel::Err}) {
        CHECK(parse_log_level(to_string(level)) == level);
    }
    CHECK(parse_log_level(" Warning") == LogLevel::Warn);
    CHECK_FALSE(parse_log_level("loud"));
    CHECK_FALSE(parse_log_level(""));
}
