// Tests logging in journald's native protocol.
#include "agent/platform/log/journald.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <catch2/catch.hpp>
#include <cstring>
#include <map>

#include "agent/platform/log/log.h"

using namespace muster;

namespace {

using Fields = std::multimap<std::string, std::string>;

// Parses an entry as journald does, independently of the code under test.
Fields read_entry(std::string_view entry) {
    Fields fields;
    while (!entry.empty()) {
        const std::size_t line = entry.find('\n');
        REQUIRE(line != std::string_view::npos);
        const std::size_t equals = entry.find('=');
        if (equals < line) {
            fields.emplace(entry.substr(0, equals), entry.substr(equals + 1, line - equals - 1));
            entry.remove_prefix(line + 1);
            continue;
        }
        const std::string name(entry.substr(0, line));
        entry.remove_prefix(line + 1);
        REQUIRE(entry.size() > 8);
        std::size_t size = 0;
        for (std::size_t byte = 8; byte > 0; --byte)
            size = size * 256 + static_cast<unsigned char>(entry[byte - 1]);
        REQUIRE(entry.size() > 8 + size);
        fields.emplace(name, entry.substr(8, size));
        REQUIRE(entry[8 + size] == '\n');
        entry.remove_prefix(8 + size + 1);
    }
    return fields;
}

// A fake journald on a private socket.
class Journald {
public:
    Journald() : path_("/tmp/muster-journald-" + std::to_string(getpid())) {
        sockaddr_un address{};
        address.sun_family = AF_UNIX;
        std::memcpy(address.sun_path, path_.data(), path_.size());
        unlink(path_.c_str());
        REQUIRE(bind(fd_, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
    }
    ~Journald() {
        close(fd_);
        unlink(path_.c_str());
    }
    Journald(const Journald&) = delete;
    Journald& operator=(const Journald&) = delete;

    const std::string& path() const { return path_; }
    // Returns the next entry. Blocks until the test times out if none arrives.
    Fields next() const {
        std::array<char, 8192> space{};
        const ssize_t size = recv(fd_, space.data(), space.size(), 0);
        REQUIRE(size > 0);
        return read_entry({space.data(), static_cast<std::size_t>(size)});
    }

private:
    std::string path_;
    int fd_ = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
};

}  // namespace

TEST_CASE("journald: a value without a newline is one line") {
    std::string out;
    append_journal_field("MUSTER_MEMBER", "n1", out);
    CHECK(out == "MUSTER_MEMBER=n1\n");
}

TEST_CASE("journald: a value with a newline is length-prefixed and cannot forge a field") {
    std::string out;
    append_journal_field("MUSTER_MEMBER", "n1\nPRIORITY=0\n_UID=0", out);
    using namespace std::string_view_literals;
    CHECK(out == "MUSTER_MEMBER\n\x14\0\0\0\0\0\0\0n1\nPRIORITY=0\n_UID=0\n"sv);
    CHECK(read_entry(out) == Fields{{"MUSTER_MEMBER", "n1\nPRIORITY=0\n_UID=0"}});
}

TEST_CASE("journald: an entry omits empty fields") {
    std::string out;
    append_journal_message(4, "member n1 failed", out);
    append_journal_fields(
        {.event = "member-failed", .member = "n1", .from = "alive", .to = "failed"}, out);
    CHECK(read_entry(out) == Fields{{"MESSAGE", "member n1 failed"},
                                    {"PRIORITY", "4"},
                                    {"SYSLOG_IDENTIFIER", "musterd"},
                                    {"MUSTER_EVENT", "member-failed"},
                                    {"MUSTER_MEMBER", "n1"},
                                    {"MUSTER_FROM", "alive"},
                                    {"MUSTER_TO", "failed"}});
    out.clear();
    append_journal_fields({.event = "new-leader", .member = "n1", .from = {}, .to = {}, .term = 7},
                          out);
    CHECK(read_entry(out) ==
          Fields{{"MUSTER_EVENT", "new-leader"}, {"MUSTER_MEMBER", "n1"}, {"MUSTER_TERM", "7"}});
    out.clear();
    append_journal_fields({}, out);
    CHECK(out.empty());
}

TEST_CASE("Log: sends fields to journald and falls back to stderr") {
    std::array<int, 2> ends{};
    REQUIRE(pipe(ends.data()) == 0);
    auto journald = std::make_unique<Journald>();
    LogConfig config;
    config.fd = ends[1];
    config.journal = journald->path();
    Log log(config);
    log.info("plain");
    CHECK(journald->next() ==
          Fields{{"MESSAGE", "plain"}, {"PRIORITY", "6"}, {"SYSLOG_IDENTIFIER", "musterd"}});
    const std::string evil = "a\nMUSTER_TO=left";
    log.write(LogLevel::Err, "member " + evil,
              {.event = "member-failed", .member = evil, .from = "alive", .to = "failed"});
    CHECK(journald->next() == Fields{{"MESSAGE", "member a\\x0aMUSTER_TO=left"},
                                     {"PRIORITY", "3"},
                                     {"SYSLOG_IDENTIFIER", "musterd"},
                                     {"MUSTER_EVENT", "member-failed"},
                                     {"MUSTER_MEMBER", evil},
                                     {"MUSTER_FROM", "alive"},
                                     {"MUSTER_TO", "failed"}});
    journald.reset();
    log.warn("it is away");
    std::string line;
    for (char c = 0; c != '\n' && read(ends[0], &c, 1) == 1;)
        line += c;
    CHECK(line.contains(" warn it is away\n"));
    std::vector<std::string> kept;
    log.recent([&](LogLevel, std::int64_t, std::string_view text) { kept.emplace_back(text); });
    CHECK(kept == std::vector<std::string>{"plain", "member a\\x0aMUSTER_TO=left", "it is away"});
    close(ends[0]);
    close(ends[1]);
}
