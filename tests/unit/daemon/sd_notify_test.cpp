// Tests the socket, content and timing of notifications to the service manager.
#include "daemon/lifecycle/sd_notify.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <cstddef>
#include <cstring>
#include <map>

#include "daemon/config/load.h"
#include "daemon/lifecycle/status_reporter.h"

using namespace muster;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;

namespace {

VariableLookup variables(const std::map<std::string, std::string>& all) {
    return [&all](const char* name) -> const char* {
        const auto found = all.find(name);
        return found == all.end() ? nullptr : found->second.c_str();
    };
}

// A socket that listens on an abstract name or a path.
class Listener {
public:
    explicit Listener(std::string name) {
        sockaddr_un address{};
        address.sun_family = AF_UNIX;
        if (name.front() == '@')
            name.front() = '\0';
        std::memcpy(address.sun_path, name.data(), name.size());
        fd_ = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        REQUIRE(bind(fd_, reinterpret_cast<sockaddr*>(&address),
                     static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size() +
                                            (name.front() == '\0' ? 0 : 1))) == 0);
    }
    ~Listener() { close(fd_); }
    Listener(const Listener&) = delete;
    Listener& operator=(const Listener&) = delete;

    std::string heard() const {
        char space[512];
        const ssize_t size = recv(fd_, space, sizeof space, 0);
        return size < 0 ? "nothing" : std::string(space, static_cast<std::size_t>(size));
    }

private:
    int fd_;
};

AgentStatus three_alive() {
    AgentStatus agent_status;
    agent_status.alive = 3;
    agent_status.known = 3;
    agent_status.joined = true;
    return agent_status;
}

TimePoint at(Duration time) {
    return TimePoint(1000s + time);
}

}  // namespace

TEST_CASE("sd_notify: the watchdog applies only to the process in WATCHDOG_PID") {
    const auto [usec, pid, expected] =
        GENERATE(table<const char*, const char*, std::optional<Duration>>({
            {"30000000", "77", 30s},
            {"30000000", "", 30s},
            {"500000", "77", 500ms},
            {"30000000", "78", std::nullopt},
            {"30000000", "77x", std::nullopt},
            {"0", "77", std::nullopt},
            {"", "77", std::nullopt},
            {"-1", "77", std::nullopt},
            {"30s", "77", std::nullopt},
            {"18446744073709551615", "77", std::nullopt},
        }));
    CAPTURE(usec, pid);
    std::map<std::string, std::string> all;
    if (*usec != '\0')
        all["WATCHDOG_USEC"] = usec;
    if (*pid != '\0')
        all["WATCHDOG_PID"] = pid;
    CHECK(watchdog_timeout(variables(all), 77) == expected);
}

TEST_CASE("NotifySocket: sends one datagram to an abstract name or a path") {
    const std::string path = "/tmp/muster-notify-" + std::to_string(getpid());
    const std::string name = GENERATE_COPY("@muster-notify-" + std::to_string(getpid()), path);
    unlink(path.c_str());
    const Listener listener(name);
    const NotifySocket socket(name.c_str());
    REQUIRE(socket.is_open());
    CHECK(socket.send("READY=1\nSTATUS=well"));
    CHECK(listener.heard() == "READY=1\nSTATUS=well");
    CHECK(socket.send(""));
    CHECK(listener.heard() == "nothing");
    unlink(path.c_str());
}

TEST_CASE("NotifySocket: tolerates an unset or missing service manager") {
    const std::string too_long = "/" + std::string(200, 'x');
    for (const char* const none :
         {static_cast<const char*>(nullptr), "", "relative", too_long.c_str()}) {
        const NotifySocket socket(none);
        CHECK_FALSE(socket.is_open());
        CHECK(socket.send("READY=1"));
    }
    CHECK_FALSE(NotifySocket("@nobody-listens-here").send("READY=1"));
}

TEST_CASE("status_text: reports the member count, leader and quorum") {
    AgentStatus agent_status;
    agent_status.alive = 1;
    agent_status.known = 1;
    CHECK(status_text(agent_status) == "1 member alive");
    AgentStatus drained = agent_status;
    drained.drained = true;
    CHECK(status_text(drained) == "1 member alive; this host is drained");
    agent_status.known = 4;
    agent_status.mode = election::Mode::View;
    agent_status.leader = "n1";
    CHECK(status_text(agent_status) == "1 member alive, 3 unreachable; leader n1, not fenced");
    agent_status.alive = 4;
    agent_status.mode = election::Mode::Quorum;
    agent_status.term = 7;
    agent_status.voters_needed = 2;
    agent_status.voters_reachable = 3;
    CHECK(status_text(agent_status) ==
          "4 members alive; leader n1, term 7; 3 voters reachable, 2 needed");
    agent_status.leader.reset();
    agent_status.voters_reachable = 1;
    CHECK(status_text(agent_status) == "4 members alive; no leader; 1 voters reachable, 2 needed");
}

TEST_CASE("status_text: says if gossip is not encrypted, with or without an election") {
    AgentStatus agent_status{.alive = 1, .known = 1, .leader = "n1", .term = {}};
    agent_status.unencrypted = true;
    CHECK(status_text(agent_status) == "1 member alive; not encrypted");
    agent_status.mode = election::Mode::View;
    CHECK(status_text(agent_status) == "1 member alive; not encrypted; leader n1, not fenced");
}

TEST_CASE("status_text: a member name cannot inject a line") {
    AgentStatus agent_status = three_alive();
    agent_status.mode = election::Mode::View;
    agent_status.leader = "n1\nREADY=1";
    CHECK(!status_text(agent_status).contains('\n'));
}

TEST_CASE("StatusReporter: reports ready after joining") {
    StatusReporter reports({.ready_timeout = 10s, .watchdog = {}}, at(0s));
    CHECK(reports.starting() == "EXTEND_TIMEOUT_USEC=30000000");
    AgentStatus agent_status = three_alive();
    agent_status.alive = agent_status.known = 1;
    agent_status.joined = false;
    CHECK(reports.next(at(0s), agent_status) == "STATUS=1 member alive; joining the cluster");
    CHECK(reports.next(at(9900ms), agent_status).empty());
    CHECK(reports.poll_interval() <= 100ms);
    CHECK(reports.next(at(9950ms), three_alive()) == "READY=1\nSTATUS=3 members alive");
    CHECK(reports.ready());
    CHECK_FALSE(reports.ready_alone());
    CHECK(reports.poll_interval() == 1s);
    CHECK(reports.next(at(20s), three_alive()).empty());
}

TEST_CASE("StatusReporter: READY does not leave the status from before the join") {
    StatusReporter reports({.ready_timeout = 10s, .watchdog = {}}, at(0s));
    AgentStatus agent_status = three_alive();
    agent_status.alive = 1;
    agent_status.joined = false;
    CHECK_THAT(reports.next(at(0s), agent_status), Contains("2 unreachable"));
    CHECK(reports.next(at(50ms), three_alive()) == "READY=1\nSTATUS=3 members alive");
}

TEST_CASE("StatusReporter: the timeout does not overtake the agent's own wait for its cluster") {
    StatusReporter reports({.ready_timeout = 10s, .watchdog = {}}, at(0s));
    reports.on_agent_started(at(1s));
    AgentStatus agent_status = three_alive();
    agent_status.joined = false;
    CHECK_THAT(reports.next(at(10s), agent_status), !Contains("READY"));
    agent_status.overdue = 30ms;
    CHECK_THAT(reports.next(at(11020ms), agent_status), !Contains("READY"));
    CHECK_THAT(reports.next(at(11070ms), agent_status), Contains("READY=1"));
}

TEST_CASE("StatusReporter: reports ready after the timeout even without a join") {
    StatusReporter reports({.ready_timeout = 10s, .watchdog = {}}, at(0s));
    AgentStatus agent_status = three_alive();
    agent_status.joined = false;
    CHECK_THAT(reports.next(at(9999ms), agent_status), !Contains("READY"));
    CHECK_THAT(reports.next(at(10s), agent_status), Contains("READY=1"));
    CHECK(reports.ready_alone());
    CHECK_THAT(reports.next(at(12s), agent_status), !Contains("READY"));
}

TEST_CASE("StatusReporter: sends status changes at most once a second") {
    StatusReporter reports({.ready_timeout = 10s, .watchdog = {}}, at(0s));
    AgentStatus agent_status = three_alive();
    CHECK_THAT(reports.next(at(0s), agent_status), Contains("STATUS=3 members"));
    agent_status.alive = 2;
    CHECK(reports.next(at(999ms), agent_status).empty());
    CHECK(reports.next(at(1s), agent_status) == "STATUS=2 members alive, 1 unreachable");
    CHECK(reports.next(at(5s), agent_status).empty());
    reports.on_send_failed();
    CHECK(reports.next(at(6s), agent_status) == "READY=1\nSTATUS=2 members alive, 1 unreachable");
}

TEST_CASE("StatusReporter: pings the watchdog at half its period unless work is overdue") {
    StatusReporter reports({.ready_timeout = 0s, .watchdog = 4s}, at(0s));
    AgentStatus agent_status = three_alive();
    CHECK(reports.next(at(0s), agent_status) == "READY=1\nSTATUS=3 members alive\nWATCHDOG=1");
    CHECK(reports.poll_interval() == 1s);
    CHECK(reports.next(at(1s), agent_status).empty());
    CHECK(reports.next(at(2s), agent_status) == "WATCHDOG=1");
    agent_status.overdue = 2s;
    CHECK(reports.next(at(4s), agent_status).empty());
    CHECK(reports.next(at(5s), agent_status).empty());
    agent_status.overdue = 1999ms;
    CHECK(reports.next(at(6s), agent_status) == "WATCHDOG=1");
}

TEST_CASE("StatusReporter: polls more often for a short watchdog period") {
    const StatusReporter reports({.ready_timeout = 0s, .watchdog = 600ms}, at(0s));
    CHECK(reports.poll_interval() <= 300ms);
}

TEST_CASE("StatusReporter: a reload starts with a timestamp and ends with READY") {
    StatusReporter reports({.ready_timeout = 0s, .watchdog = {}}, at(0s));
    const AgentStatus agent_status = three_alive();
    CHECK_THAT(reports.next(at(0s), agent_status), Contains("READY=1"));
    CHECK(reports.reloading(1234567) == "RELOADING=1\nMONOTONIC_USEC=1234567");
    CHECK(reports.next(at(1s), agent_status) == "READY=1");
    CHECK(reports.next(at(2s), agent_status).empty());
}

TEST_CASE("StatusReporter: sends STOPPING once, and nothing afterwards") {
    StatusReporter reports({.ready_timeout = 0s, .watchdog = 4s}, at(0s));
    CHECK(reports.stopping(11s) ==
          "STOPPING=1\nSTATUS=shutting down\nEXTEND_TIMEOUT_USEC=31000000");
    CHECK(reports.stopping(11s).empty());
    CHECK(reports.next(at(8s), three_alive()).empty());
}

TEST_CASE("load: by default a service waits 10 s for peers and leaves on shutdown") {
    Environment environment;
    std::string file;
    environment.variable = [](const char*) { return static_cast<const char*>(nullptr); };
    environment.read_file = [&](const std::string&) -> Result<std::string> { return file; };
    environment.read_keyring = [](const std::string&) -> Result<swim::Keyring> {
        return Error{"none"};
    };
    environment.host_name = "host";
    const LoadedConfig usual = load({"--config=m.toml"}, environment);
    CHECK(usual.config.service.ready_timeout == Duration(10s));
    CHECK(usual.config.service.leave_on_shutdown);
    file = "[service]\nready_timeout = \"0s\"\nleave_on_shutdown = false\n";
    const LoadedConfig other = load({"--config=m.toml"}, environment);
    REQUIRE(other.errors.empty());
    CHECK(other.config.service.ready_timeout == Duration(0s));
    CHECK_FALSE(other.config.service.leave_on_shutdown);
    file = "[service]\nleave_on_shutdwn = false\n";
    CHECK_THAT(load({"--config=m.toml"}, environment).errors.at(0), Contains("leave_on_shutdown"));
}
