// `muster explain` against a fake agent.
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;
using history::Kind;
using history::MemberState;

namespace {

history::Change failure() {
    history::Change change;
    change.seq = 7;
    change.kind = Kind::MemberFailed;
    change.subject = "n3";
    change.from = MemberState::Suspect;
    change.to = MemberState::Failed;
    change.cause = "timed-out";
    change.by = "n2";
    change.endpoint = *Endpoint::parse("10.0.0.3:7946", 0);
    return change;
}

void arrange(Agent& agent) {
    history::Page page;
    page.changes = {failure()};
    agent.backend.history_page = page;
    history::LiveStatus& live = agent.backend.live_statuses["n3"];
    live.state = MemberState::Failed;
    live.endpoint = failure().endpoint;
}

}  // namespace

TEST_CASE("explain: prints sentences as text, and adds the evidence in JSON") {
    Agent agent;
    arrange(agent);
    agent.start();
    const Outcome text = muster_at(agent, {"explain", "n3"});
    CHECK(text.status == ExitStatus::Done);
    CHECK_THAT(text.output, StartsWith("n3 (10.0.0.3:7946, incarnation ") &&
                                Contains(") has been listed as failed since 1970-01-01 ") &&
                                Contains("(suspected by n2, not confirmed).\n") &&
                                Contains("muster force-leave n3.\n"));
    const Outcome json = muster_at(agent, {"explain", "n3", "--format", "json"});
    CHECK(json.status == ExitStatus::Done);
    CHECK_THAT(json.output,
               StartsWith("{\"member\":\"n3\",\"status\":\"failed\",\"since\":"
                          "\"1970-01-01T00:00:00.000Z\",\"sentences\":[\"n3 (") &&
                   Contains("],\"evidence\":[{\"seq\":7,\"time\":\"1970-01-01T00:00:00.000Z\","
                            "\"event\":\"member-failed\",\"member\":\"n3\"") &&
                   Contains("\"cause\":{\"kind\":\"timed-out\",\"by\":\"n2\",\"others\":[]}"));
}

TEST_CASE("explain: an unknown member is an error") {
    Agent agent;
    agent.start();
    const Outcome unknown = muster_at(agent, {"explain", "n9"});
    CHECK(unknown.status == ExitStatus::Error);
    CHECK(unknown.errors ==
          "muster: no member 'n9' in the member list or the history (see `muster members`)\n");
    CHECK(muster_at(agent, {"explain"}).status == ExitStatus::Usage);
    CHECK(muster_at(agent, {"explain", "a", "b"}).status == ExitStatus::Usage);
}
