// api::Client against a real server. The client blocks, so the server needs a thread of its own.
#include "agent/frontends/api/client/client.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <future>

#include "agent/frontends/api/protocol/leader.h"
#include "agent/platform/os/descriptor.h"
#include "tests/unit/cli/agent.h"

using namespace muster;

TEST_CASE("api::Client: returns the agent's error codes") {
    cli::Agent agent;
    agent.backend.history_page = Error{"disk I/O error"};
    agent.backend.leader_reply.error = "another client holds it";
    agent.backend.leader_reply.code = ErrorCode::LeadershipHeld;
    agent.backend.leader_reply.held = true;
    agent.start();
    api::Target target;
    target.sockets = {agent.config.path};
    Result<api::Client> connection = api::Client::connect(target);
    REQUIRE(connection);

    const auto changes = connection->call(api::commands::history);
    REQUIRE_FALSE(changes);
    CHECK(changes.error().code == ErrorCode::HistoryUnreadable);

    const auto hold = connection->call(api::commands::leader_hold, {.name = "job"});
    REQUIRE_FALSE(hold);
    CHECK(hold.error().code == ErrorCode::LeadershipHeld);
    CHECK(hold.error().text == "another client holds it");

    const auto outcome = connection->exchange(api::commands::leader_hold, {.name = "job"});
    REQUIRE(outcome);
    CHECK(outcome->error.value().code == ErrorCode::LeadershipHeld);
    CHECK(outcome->reply.held);

    const auto transfer = connection->call(api::commands::leader_transfer);  // names no member
    REQUIRE_FALSE(transfer);
    CHECK(transfer.error().code == ErrorCode::Other);
}

TEST_CASE("api::Client: the overall deadline limits starting a watch") {
    using namespace std::chrono_literals;
    const cli::Agent agent;  // not started; a socket that never replies takes its path
    const os::Descriptor listener(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    agent.config.path.copy(address.sun_path, sizeof address.sun_path - 1);
    REQUIRE(::bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) ==
            0);
    REQUIRE(::listen(listener.get(), 1) == 0);
    api::Target target;
    target.sockets = {agent.config.path};
    target.overall_deadline = std::chrono::steady_clock::now() + 500ms;
    Result<api::Client> client = api::Client::start_handshake(target);
    REQUIRE(client);

    auto watch = std::async(std::launch::async, [&] { return client->watch({}); });
    CHECK(watch.wait_for(8s) == std::future_status::ready);  // a request's own timeout is 10 s
    CHECK_FALSE(watch.get());
}
