#include "cli/context.h"

#include <sys/socket.h>
#include <sys/un.h>

#include "tests/support/temp_dir.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;

TEST_CASE("CLI: a connection error names the address") {
    RecordingTerminal terminal;
    CHECK(run({"members", "--api", "/nowhere/muster.sock"}, {}, terminal) == ExitStatus::Error);
    CHECK(terminal.errors ==
          "muster: no agent answers at /nowhere/muster.sock (is musterd running?)\n");
    terminal.errors.clear();
    CHECK(run({"info"}, {.muster_api = "/nowhere/else.sock"}, terminal) == ExitStatus::Error);
    CHECK(terminal.errors ==
          "muster: no agent answers at /nowhere/else.sock (is musterd running?)\n");
    terminal.errors.clear();
    CHECK(run({"info", "--rpc-addr", "nonsense"}, {}, terminal) == ExitStatus::Error);
    CHECK(terminal.errors == "muster: 'nonsense' is not HOST:PORT (see --rpc-addr)\n");
}

TEST_CASE("CLI: usage errors go to stderr, and help to stdout") {
    RecordingTerminal terminal;
    CHECK(run({"bogus"}, {}, terminal) == ExitStatus::Usage);
    CHECK(terminal.output.empty());
    CHECK_THAT(terminal.errors, Contains("bogus"));
    RecordingTerminal help;
    CHECK(run({"--help"}, {}, help) == ExitStatus::Done);
    CHECK(help.errors.empty());
    CHECK_THAT(help.output, Contains("members"));
    RecordingTerminal version;
    CHECK(run({"version"}, {}, version) == ExitStatus::Done);
    CHECK(version.output == "muster " MUSTER_VERSION "\n");
}

TEST_CASE("CLI: RPC over TCP requires the token") {
    Agent agent;
    agent.config.rpc = *Endpoint::parse("127.0.0.1:0", 0);
    agent.config.auth_key = "s3cret";
    agent.start();
    const std::string address = agent.rpc().to_string();
    const Outcome wrong = muster_at(agent, {"members", "--rpc-addr", address, "--rpc-auth", "x"});
    CHECK(wrong.status == ExitStatus::Error);
    CHECK(wrong.errors ==
          "muster: the agent rejected the token: Invalid authentication token (see --rpc-auth)\n");
    const Outcome none = muster_at(agent, {"members", "--rpc-addr", address});
    CHECK(none.errors == "muster: the agent requires a token (see --rpc-auth)\n");
    const Outcome right =
        muster_at(agent, {"members", "--rpc-addr", address, "--rpc-auth", "s3cret"});
    CHECK(right.status == ExitStatus::Done);
    CHECK_THAT(right.output, Contains("n2"));
}

TEST_CASE("CLI: a peer that is not an agent is an error") {
    const TempDir directory;
    const std::string path = directory / "other.sock";
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    const int listener = ::socket(AF_UNIX, SOCK_STREAM, 0);
    REQUIRE(::bind(listener, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
    REQUIRE(::listen(listener, 1) == 0);
    std::thread other([&] {
        const int client = ::accept(listener, nullptr, nullptr);
        CHECK(::send(client, "HTTP/1.1 400 Bad Request\r\n", 26, MSG_NOSIGNAL) == 26);
        ::close(client);
    });
    RecordingTerminal terminal;
    CHECK(run({"info", "--api", path}, {}, terminal) == ExitStatus::Error);
    other.join();
    ::close(listener);
    CHECK_THAT(terminal.errors, StartsWith("muster: "));
}
