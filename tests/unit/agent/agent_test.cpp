// Tests how one real agent on loopback connects its sockets, node and API. tests/e2e and
// tests/interop cover clusters.
#include "agent/agent.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <cstring>
#include <filesystem>
#include <thread>

#include "agent/storage/journal/journal_db.h"
#include "swim/wire/codec.h"
#include "swim/wire/packet.h"
#include "swim/wire/seal.h"
#include "tests/support/keys.h"
#include "tests/support/temp_dir.h"

using namespace muster;
using namespace std::chrono_literals;

namespace {

// An agent with a temporary directory and a log that writes to /dev/null.
struct Fixture {
    Fixture() {
        config.node.swim.name = "n1";
        config.node.cluster.leave_propagate_delay = 1ms;
        config.bind = *Endpoint::parse("127.0.0.1:0", 0);
        config.api.path = directory / "muster.sock";
        config.version = "test";
    }

    static LogConfig quiet() {
        LogConfig config;
        config.fd = open("/dev/null", O_WRONLY | O_CLOEXEC);
        return config;
    }

    void start() {
        agent.emplace(config, log);
        const Result<void> result = agent->start();
        INFO((result ? "" : result.error().text));
        REQUIRE(result);
    }

    // Runs `step` on the loop and returns the agent's exit code. The step must make it exit.
    int run(std::function<void()> step) {
        const int fd = eventfd(1, EFD_NONBLOCK | EFD_CLOEXEC);
        agent->watch(fd, [fd, step = std::move(step)] {
            std::uint64_t count = 0;
            if (read(fd, &count, sizeof count) > 0)
                step();
        });
        const int status = agent->run();
        agent.reset();
        close(fd);
        return status;
    }

    bool logged(const std::string& text) const {
        bool found = false;
        log.recent([&](LogLevel, std::int64_t, std::string_view line) {
            found = found || line.contains(text);
        });
        return found;
    }

    TempDir directory;
    AgentConfig config;
    Log log{quiet()};
    std::optional<Agent> agent;
};

// A UDP socket connected to an agent.
class Neighbour {
public:
    explicit Neighbour(const Endpoint& agent) : fd_(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
        sockaddr_in to{};
        to.sin_family = AF_INET;
        to.sin_port = htons(agent.port());
        std::memcpy(&to.sin_addr, agent.plain().ip().data(), 4);
        REQUIRE(connect(fd_, reinterpret_cast<sockaddr*>(&to), sizeof to) == 0);
    }
    ~Neighbour() { close(fd_); }

    void send(const Bytes& bytes) const {
        REQUIRE(::send(fd_, bytes.data(), bytes.size(), 0) >= 0);
    }
    Bytes receive() const {
        char space[65536];
        const ssize_t size = recv(fd_, space, sizeof space, 0);
        REQUIRE(size >= 0);
        return {space, static_cast<std::size_t>(size)};
    }
    int fd() const { return fd_; }

private:
    int fd_;
};

Bytes ping(std::uint32_t sequence) {
    Bytes bytes;
    swim::encode(swim::Ping{sequence, "n1", {}}, bytes);
    return bytes;
}

}  // namespace

TEST_CASE("Agent: exits with 0 after a leave, and with the given code after a stop") {
    Fixture f;
    f.start();
    SECTION("leave") {
        CHECK(f.run([&] { f.agent->leave(); }) == 0);
        CHECK(f.logged("left the cluster"));
        CHECK_FALSE(std::filesystem::exists(f.config.api.path));
    }
    SECTION("a client's leave request is answered before the exit") {
        bool has_left = false;
        CHECK(f.run([&] {
            f.agent->backend().members.leave(
                /*for_good=*/false, [&](const Result<void>& left) { has_left = left.has_value(); });
        }) == 0);
        CHECK(has_left);
    }
    SECTION("stop") {
        CHECK(f.run([&] { f.agent->stop(7); }) == 7);
    }
}

TEST_CASE("Agent: binds a free port, and fails to start on an address in use") {
    Fixture one;
    one.start();
    Fixture two;
    two.config.bind = one.agent->bound();
    two.agent.emplace(two.config, two.log);
    const Result<void> result = two.agent->start();
    REQUIRE(!result);
    CHECK(result.error().text ==
          "cannot bind " + one.agent->bound().to_string() +
              ": address already in use (is another musterd or serf running? see "
              "--bind)");
    CHECK(one.agent->bound().port() != 0);
    one.run([&] { one.agent->stop(0); });
}

TEST_CASE("Agent: joining its own address fails") {
    Fixture f;
    f.start();
    const std::string own = f.agent->bound().to_string();
    std::optional<api::JoinOutcome> outcome;
    f.run([&] {
        f.agent->backend().members.join({own}, /*replay=*/false, [&](api::JoinOutcome result) {
            outcome = std::move(result);
            f.agent->stop(0);
        });
    });
    REQUIRE(outcome);
    CHECK(outcome->joined == 0);
    REQUIRE(outcome->failed.size() == 1);
    CHECK(outcome->failed[0].seed == own);
    CHECK(outcome->failed[0].error == "that is this agent's own address");
}

TEST_CASE("Agent: a failed join reports each seed as given, with its error") {
    Fixture f;
    f.start();
    std::optional<api::JoinOutcome> outcome;
    f.run([&] {
        // Nothing listens on loopback port 1.
        f.agent->backend().members.join({"127.0.0.1:1", "h 1"}, /*replay=*/false,
                                        [&](api::JoinOutcome result) {
                                            outcome = std::move(result);
                                            f.agent->stop(0);
                                        });
    });
    REQUIRE(outcome);
    CHECK(outcome->joined == 0);
    REQUIRE(outcome->failed.size() == 2);
    CHECK(outcome->failed[0].error == "connection refused (is musterd or serf running there?)");
    CHECK(outcome->failed[1].seed == "h 1");
}

TEST_CASE("Agent: a backup has a setting that was just written") {
    Fixture f;
    f.config.data_dir = f.directory / "data";
    std::filesystem::create_directory(f.config.data_dir);
    f.start();
    std::vector<std::string> files;
    const auto on_backup = [&](const Result<api::BackupReply>& reply) {
        files = reply ? reply->files : std::vector{reply.error().text};
        f.agent->stop(0);
    };
    f.run([&] {
        f.agent->backend().settings.put({"key", "value"}, {}, [&](auto&, const Error& error) {
            CHECK(error.text.empty());
            f.agent->backend().backups.backup({}, on_backup);
        });
    });
    CAPTURE(files);
    CHECK(std::ranges::count(files, "kv") == 1);

    f.start();
    const Result<api::KvGetReply> stored = f.agent->backend().settings.get({"key"});
    CHECK((stored && stored->value == "value"));
    f.run([&] { f.agent->stop(0); });
}

TEST_CASE("Agent: a forwarded command is answered by another agent") {
    Fixture here;
    Fixture there;
    there.config.node.swim.name = "n2";
    here.start();
    there.start();
    const std::string address = there.agent->bound().to_string();
    const int stop = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    there.agent->watch(stop, [&] { there.agent->stop(0); });
    std::thread peer([&] { there.run([] {}); });
    api::ForwardReply forwarded;
    const auto on_reply = [&](const api::ForwardReply& reply) {
        forwarded = reply;
        here.agent->stop(0);
    };
    here.run([&] {
        here.agent->backend().members.join({address}, /*replay=*/false, [&](const auto&) {
            here.agent->backend().remote.forward({.members = {"n2"}, .name = "doctor"}, on_reply);
        });
    });
    eventfd_write(stop, 1);
    peer.join();
    close(stop);
    REQUIRE(forwarded.replies.size() == 1);
    CHECK(forwarded.replies[0].error.empty());
    CHECK(forwarded.replies[0].answered);
}

TEST_CASE("Agent: the journal gets a new ID when the node name changes") {
    Fixture f;
    f.config.data_dir = f.directory / "data";
    std::filesystem::create_directory(f.config.data_dir);
    const auto journal_of = [&](const char* name) {
        f.config.node.swim.name = name;
        f.start();
        f.run([&] { f.agent->stop(0); });
        const auto opened = journal::JournalDb::open(f.config.data_dir + "/journal.db", {});
        REQUIRE(opened);
        return opened->db->id();
    };
    const std::string first = journal_of("n1");
    CHECK(journal_of("n1") == first);
    const std::string second = journal_of("n2");
    CHECK(second != first);
    CHECK(journal_of("n2") == second);
}

TEST_CASE("Agent: a labelled ping gets a labelled ack") {
    Fixture f;
    f.config.label = "blue";
    f.start();
    Neighbour neighbour(f.agent->bound());
    Bytes packet;
    swim::write_label("blue", packet);
    neighbour.send(packet + ping(5));
    f.agent->watch(neighbour.fd(), [&] { f.agent->stop(0); });
    f.agent->run();
    const Bytes answer = neighbour.receive();
    const swim::Opened opened = swim::open_label(answer, "blue");
    REQUIRE_FALSE(opened.reject_reason);
    swim::PacketReader reader;
    reader.decode(opened.content);
    bool acked = false;
    for (const swim::Message& message : reader.messages())
        if (const auto* ack = std::get_if<swim::Ack>(&message))
            acked = acked || ack->sequence == 5;
    CHECK(acked);
}

TEST_CASE("Agent: a packet with the wrong label is counted, logged and not answered") {
    Fixture f;
    f.config.label = "blue";
    f.start();
    Neighbour neighbour(f.agent->bound());
    Bytes wrong;
    swim::write_label("green", wrong);
    neighbour.send(wrong + ping(5));
    neighbour.send(ping(6));
    Bytes right;
    swim::write_label("blue", right);
    neighbour.send(right + ping(7));
    api::Stats stats;
    f.agent->watch(neighbour.fd(), [&] {
        stats = f.agent->backend().status.stats();
        f.agent->stop(0);
    });
    f.agent->run();
    CHECK(stats["rejected"]["label"] == "2");
    CHECK(f.logged("was rejected: its label does not match"));
    // Only the ping with the right label was answered.
    CHECK(neighbour.receive().contains("blue"));
    CHECK(recv(neighbour.fd(), nullptr, 0, MSG_DONTWAIT) < 0);
}

TEST_CASE("Agent: encrypts acks with the primary key, and reports undecryptable pings") {
    Fixture f;
    f.config.keyring = test::ring_of("ab");
    f.start();
    Neighbour neighbour(f.agent->bound());
    const auto ping_under = [](const char* key, std::uint32_t sequence) {
        swim::Seal seal;
        seal.set_keys(test::ring_of(key));
        Bytes out;
        seal.seal_packet(ping(sequence), {}, out);
        return out;
    };
    neighbour.send(ping_under("x", 5));
    neighbour.send(ping(6));
    neighbour.send(ping_under("b", 7));
    api::Stats stats;
    f.agent->watch(neighbour.fd(), [&] {
        stats = f.agent->backend().status.stats();
        f.agent->stop(0);
    });
    f.agent->run();
    CHECK(stats["rejected"]["decrypt"] == "2");
    CHECK(stats["serf"]["encrypted"] == "true");
    CHECK(f.logged("was rejected: it cannot be decrypted (check the sender's keyring)"));
    const Bytes answer = neighbour.receive();
    CHECK(!answer.contains("SeqNo"));
    swim::Seal primary;
    primary.set_keys(test::ring_of("a"));
    const swim::Opened opened = primary.open_packet(answer);
    REQUIRE_FALSE(opened.reject_reason);
    swim::PacketReader reader;
    reader.decode(opened.content);
    std::vector<std::uint32_t> acked;
    for (const swim::Message& message : reader.messages())
        if (const auto* ack = std::get_if<swim::Ack>(&message))
            acked.push_back(ack->sequence);
    CHECK(acked == std::vector<std::uint32_t>{7});
    CHECK(recv(neighbour.fd(), nullptr, 0, MSG_DONTWAIT) < 0);
}

TEST_CASE("Agent: warns about unencrypted gossip at startup, and never logs a key") {
    const auto [keys, incoming, outgoing, text] =
        GENERATE(table<std::string, bool, bool, std::string>({
            {"", true, true, "gossip is not encrypted: anyone on this network can read it"},
            {"k", false, false, "outgoing gossip is not encrypted: verify_outgoing is off"},
            {"k", false, true, "accepted even if it is not encrypted: verify_incoming is off"},
            {"k", true, true, ""},
        }));
    CAPTURE(keys, text);
    Fixture f;
    f.config.keyring = test::ring_of(keys);
    f.config.verify = {.incoming = incoming, .outgoing = outgoing};
    f.start();
    CHECK((text.empty() || f.logged(text)));
    CHECK(f.logged("not encrypted") == !text.empty());
    const std::vector<std::string> warnings = f.agent->backend().status.warnings();
    CHECK(std::ranges::any_of(warnings, [&text = text](const std::string& warning) {
              return warning.contains(text);
          }) == !text.empty());
    CHECK_FALSE(f.logged("kkkk"));
    CHECK_FALSE(f.logged("a2tra2tra2tra2tra2traw"));
    f.run([&] { f.agent->stop(0); });
}

TEST_CASE("Agent: warns at startup if the keyring file cannot be replaced") {
    const auto [folder, is_told] =
        GENERATE(table<std::string, bool>({{"/not-there", true}, {"/tmp", false}}));
    CAPTURE(folder);
    Fixture f;
    f.config.keyring = test::ring_of("k");
    f.config.keyring_file = folder + "/keyring";
    f.start();
    CHECK(f.logged(
              "keys cannot be changed on this agent: cannot write to /not-there: No such file") ==
          is_told);
    CHECK(f.agent->backend().status.warnings().empty() == !is_told);
    f.run([&] { f.agent->stop(0); });
}

TEST_CASE("Agent: stats include its name, addresses and rejected packet counts") {
    Fixture f;
    f.config.node.tags = {{"role", "web"}};
    f.start();
    const std::string own = f.agent->bound().to_string();
    api::Stats stats = f.agent->backend().status.stats();
    CHECK(stats["agent"]["name"] == "n1");
    CHECK(stats["tags"]["role"] == "web");
    CHECK(stats["members"]["alive"] == "1");
    CHECK(stats["address"]["bind"] == own);
    CHECK(stats["address"]["advertise"] == own);
    CHECK(stats["address"]["advertise_is"] == "the bind address");
    CHECK(stats["serf"]["encrypted"] == "false");
    CHECK(stats["rejected"].size() == swim::reject_reason_count);
    CHECK(stats.count("event_handlers") == 1);
    CHECK(f.logged("musterd test started as n1, bound to " + own + ", advertising " + own));
    f.run([&] { f.agent->stop(0); });
}

TEST_CASE("Agent: oversized tags are rejected and change nothing") {
    Fixture f;
    f.start();
    std::string error;
    f.run([&] {
        api::Backend& backend = f.agent->backend();
        backend.members.set_tags({{"k", std::string(600, 'v')}}, [&](const Result<void>& refused) {
            error = refused.error().text;
            CHECK(backend.members.tags().empty());
            backend.members.set_tags({{"k", "v"}}, [&](const Result<void>& accepted) {
                CHECK(accepted);
                CHECK(backend.members.tags() == cluster::Tags{{"k", "v"}});
                f.agent->stop(0);
            });
        });
    });
    CHECK_FALSE(error.empty());
}

TEST_CASE("Agent: a reload with an invalid hook does not change the tags") {
    Fixture f;
    f.config.node.tags = {{"role", "web"}};
    f.config.reload = []() -> Result<ReloadedConfig> {
        ReloadedConfig config;
        config.tags = {{"role", "db"}};
        config.hooks.emplace_back().member = "(";
        return config;
    };
    f.start();
    f.run([&] {
        f.agent->backend().config.reload([&](const Result<api::ReloadReply>& reloaded) {
            CHECK_FALSE(reloaded);
            CHECK(f.agent->backend().members.tags() == cluster::Tags{{"role", "web"}});
            f.agent->stop(0);
        });
    });
    CHECK(f.logged("member: "));
}

TEST_CASE("Agent: a late query response fails with Serf's text and a code") {
    Fixture f;
    f.start();
    Result<void> result;
    f.run([&] {
        result = f.agent->backend().messaging.respond(4711, "x");
        f.agent->stop(0);
    });
    REQUIRE(!result);
    CHECK(result.error().text == "failed to respond to key query: response is past the deadline");
    CHECK(result.error().code == ErrorCode::PastDeadline);
}
