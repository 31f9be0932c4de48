#include "agent/features/history/service_changes.h"

#include <catch2/catch.hpp>

using namespace muster;
using history::MemberState;

TEST_CASE("service_changes: up and down alternate as the member changes") {
    std::optional<history::MemberEntry> entry;
    const auto after = [&entry](MemberState state, const cluster::Tags& tags) {
        history::Change change;
        change.kind = history::Kind::MemberUpdate;
        change.to = state;
        change.endpoint = *Endpoint::parse("10.0.0.1", 7946);
        change.tags = *cluster::encode_tags(tags);
        const history::MemberEntry* before = entry ? &*entry : nullptr;
        std::string text;
        for (const history::Change& each : history::service_changes(before, change)) {
            text += std::string(to_string(each.kind)) + " " + each.payload + " " +
                    each.endpoint.to_string() + " " + each.cause + ";";
        }
        entry = history::entry_after(before, change);
        return text;
    };
    const cluster::Tags up{{"svc.web.b", "80/up"}};
    const std::string went_up = "service-up web.b 10.0.0.1:80 ;";
    const std::string went_down = "service-down web.b 10.0.0.1:80 ";
    CHECK(after(MemberState::Alive, {{"svc.web.b", "80/down"}}).empty());
    CHECK(after(MemberState::Alive, up) == went_up);
    CHECK(after(MemberState::Suspect, up).empty());

    const auto [state, tags, reason] =
        GENERATE_COPY(table<MemberState, cluster::Tags, std::string>({
            {MemberState::Alive, {{"svc.web.b", "80/down"}}, "down"},
            {MemberState::Alive, {{"svc.web.b", "80/up"}, {"muster", "1d"}}, "drained"},
            {MemberState::Alive, {}, "removed"},
            {MemberState::Failed, up, "failed"},
            {MemberState::Left, up, "left"},
            {MemberState::None, up, "removed"},
        }));
    CHECK(after(state, tags) == went_down + reason + ";");
    CHECK(after(MemberState::Alive, up) == went_up);
    CHECK(after(MemberState::Alive, {{"svc.web.b", "81/up"}}) ==
          went_down + "moved;service-up web.b 10.0.0.1:81 ;");
}

TEST_CASE("service_changes: only the loss of a member makes a service-down follow a failure") {
    const auto [state, service, cause, follows] =
        GENERATE(table<MemberState, std::string, std::string, bool>({
            {MemberState::Failed, "80/up", "", true},
            {MemberState::None, "80/up", "restart", true},  // it was forgotten while unreached
            {MemberState::None, "80/up", "", false},
            {MemberState::Left, "80/up", "", false},
            {MemberState::Alive, "80/down", "restart", false},
            {MemberState::Alive, "81/up", "", false},
        }));
    history::Change change;
    change.kind = history::Kind::MemberUpdate;
    change.to = MemberState::Alive;
    change.endpoint = *Endpoint::parse("10.0.0.1", 7946);
    change.tags = *cluster::encode_tags({{"svc.web.b", "80/up"}});
    const std::optional<history::MemberEntry> before = history::entry_after(nullptr, change);
    change.to = state;
    change.cause = cause;
    change.tags = *cluster::encode_tags({{"svc.web.b", service}});
    const history::Change down = history::service_changes(&*before, change).at(0);
    CHECK(down.kind == history::Kind::ServiceDown);
    CHECK(history::follows_member_failure(down) == follows);
}
