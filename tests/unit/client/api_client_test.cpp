// api::Client against a real server. The client blocks, so the server needs a thread of its own.
#include "agent/api/client/client.h"
#include "agent/api/protocol/leader.h"
#include "tests/unit/cli/agent.h"

using namespace muster;

TEST_CASE("api::Client: returns the agent's error codes") {
    cli::Agent agent;
    agent.backend.past = Error{"disk I/O error"};
    agent.backend.led.error = "another client holds it";
    agent.backend.led.code = ErrorCode::LeadershipHeld;
    agent.backend.led.held = true;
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
