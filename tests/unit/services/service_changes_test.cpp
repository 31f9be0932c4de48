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
