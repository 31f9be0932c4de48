// A change read through the API must give the same hook invocation as the original.
#include "agent/features/history/change_record.h"

#include "agent/features/hooks/invocation.h"
#include "agent/frontends/api/protocol/history.h"
#include "tests/unit/api/test_session.h"

using namespace muster;
using namespace muster::api;
using history::Kind;
using history::MemberState;

namespace {

history::Change change_of_kind(Kind kind) {
    history::Change change;
    change.seq = 7;
    change.wall_ns = 1'000'000'007;
    change.kind = kind;
    change.subject = "a\xff\x01z";
    change.number = 0xfedcba9876543210;
    change.number_before = 12;
    change.health = 2;
    change.payload = Bytes("p\0q", 3);
    if (history::is_member_event(kind) || kind == Kind::Conflict)
        change.endpoint = *Endpoint::parse("[fe80::1]:7946", 0);
    if (history::is_member_event(kind)) {
        change.from = MemberState::Suspect;
        change.to = MemberState::Failed;
        change.incarnation = 4'000'000'000;
        change.tags = *cluster::encode_tags({{"role", "web"}, {"\xfe", "x\ty"}});
        change.tags_before = *cluster::encode_tags({{"role", "db"}});
        change.cause = "accused";
        change.by = "n2";
        change.others = {"n3", "n\xff"};
    }
    return change;
}

// Returns the change as a client receives it.
history::ChangeRecord round_trip(const history::Change& change) {
    FakeBackend backend;
    history::Page page;
    page.changes = {change};
    page.newest = change.seq;
    backend.history_page = page;
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    const auto output = objects_in(conn.send(request("history", 2, HistoryRequest{})));
    REQUIRE(output.size() == 2);
    const auto reply = commands::history.decode_reply(output[1]);
    REQUIRE(reply);
    return reply->changes.at(0);
}

}  // namespace

TEST_CASE("change_from: every kind of change gives the same hook input after a round trip") {
    const auto number = GENERATE(
        range(static_cast<unsigned>(Kind::Start), static_cast<unsigned>(history::last_kind) + 1));
    const history::Change change = change_of_kind(static_cast<Kind>(number));
    CAPTURE(history::to_string(change.kind));
    const std::optional<history::Change> back = history::change_from(round_trip(change));
    REQUIRE(back);
    hooks::Spec spec;
    spec.name = "hook";
    spec.json = hooks::Json::Fd3;
    const hooks::Caller caller{
        .name = "n1", .tags = {}, .term = {}, .leader = {}, .quorum = {}, .api = {}};
    const auto given = [&](const history::Change& each) {
        return hooks::make_invocation(
            {.changes = {each}, .members = {}, .attempt = 1, .journal_id = "id"}, spec, caller);
    };
    CHECK(given(*back).environment == given(change).environment);
    CHECK(given(*back).input == given(change).input);
    CHECK(given(*back).fd3_input == given(change).fd3_input);
    CHECK(back->tags == change.tags);
    CHECK(back->tags_before == change.tags_before);
    CHECK(back->endpoint == change.endpoint);
    CHECK(back->wall_ns == change.wall_ns);
}

TEST_CASE("change_from: returns nullopt for an unknown event") {
    history::ChangeRecord record;
    record.seq = 3;
    record.event = "member-pondered";
    CHECK_FALSE(history::change_from(record));
}

TEST_CASE("change_from: invalid fields get their default values") {
    history::ChangeRecord record;
    record.event = "ring-changed";
    record.from = "asleep";
    record.addr = "not an address";
    record.port = 70'000;
    record.fingerprint = "xyz";
    const auto change = history::change_from(record);
    REQUIRE(change);
    CHECK(change->from == MemberState::None);
    CHECK(change->endpoint == Endpoint());
    CHECK(change->number == 0);
}
