// The hook and configuration commands, in both encodings (docs/api.md).
#include "agent/frontends/api/protocol/hooks.h"
#include "agent/frontends/api/protocol/status.h"
#include "tests/unit/api/test_session.h"

using namespace muster;
using namespace muster::api;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;

namespace {

hooks::Spec hook(const char* name) {
    hooks::Spec spec;
    spec.name = name;
    spec.on_text = "member-failed";
    spec.arguments = {"/bin/page", "--team", "ops"};
    return spec;
}

hooks::HookStatus status(const char* name) {
    hooks::HookStatus status;
    status.name = name;
    status.waiting = 3;
    status.running = 1;
    status.done = 10;
    status.failed = 4;
    status.given_up = 9;
    status.dead = 2;
    status.skipped = 5;
    status.lost = 6;
    status.breaker = hooks::CircuitBreaker::State::Open;
    status.opens_in = 12'500ms;
    status.oldest = 61s;
    status.last_status = 3;
    status.last_why = "exit status 3";
    return status;
}

history::DeadLetter letter(const char* name, std::uint64_t seq) {
    history::DeadLetter letter;
    letter.delivery.hook = name;
    letter.delivery.seq = seq;
    letter.delivery.kind = history::Kind::MemberFailed;
    letter.delivery.subject = "n3";
    letter.delivery.event_ns = 55;
    letter.delivery.attempts = 6;
    letter.status = 3;
    letter.why = "exit status 3";
    letter.output = "no \xff route\n";
    letter.at_ns = 77;
    return letter;
}

// Configures the hooks "page" and "log". `dead` lists the dead letters of "page".
void arrange(FakeBackend& agent, const std::vector<std::uint64_t>& dead = {}) {
    agent.fake_hooks.specs = {hook("page"), hook("log")};
    agent.fake_hooks.statuses = {status("page"), hooks::HookStatus{}};
    std::vector<history::DeadLetter> letters;
    letters.reserve(dead.size());
    for (const std::uint64_t seq : dead)
        letters.push_back(letter("page", seq));
    agent.fake_hooks.letters = letters;
}

Value body_of(FakeBackend& backend, const std::string& asked) {
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    const auto output = objects_in(conn.send(asked));
    REQUIRE(output.size() == 2);
    CHECK(output[0].find("Error")->text()->empty());
    return output[1];
}

std::string error_from(FakeBackend& backend, const std::string& asked) {
    TestSession conn(backend);
    conn.send(handshake(/*extended=*/true));
    const auto output = objects_in(conn.send(asked));
    REQUIRE(output.size() == 2);
    CHECK_FALSE(conn.link.finished);
    return std::string(*output[0].find("Error")->text());
}

// Returns the response to a JSON line.
std::string answer(FakeBackend& backend, const std::string& line) {
    return TestSession(backend).send(line + "\n");
}

}  // namespace

TEST_CASE("hooks: the msgpack reply has each hook's configuration and status") {
    FakeBackend agent;
    arrange(agent);
    agent.fake_hooks.specs[1].shell = true;
    agent.fake_hooks.specs[1].serf = true;
    const auto reply = commands::hooks.decode_reply(body_of(agent, request("hooks", 2)));
    REQUIRE(reply);
    const std::vector<HookInfo>& listed = reply->hooks;
    REQUIRE(listed.size() == 2);
    const HookInfo& page = listed.front();
    CHECK(page.name == "page");
    CHECK(page.on == "member-failed");
    CHECK(page.run == std::vector<Bytes>{"/bin/page", "--team", "ops"});
    CHECK_FALSE(page.shell);
    CHECK_FALSE(page.serf);
    CHECK(page.timeout_ms == 60'000);
    CHECK(page.retries == 5);
    CHECK(page.concurrency == 1);
    CHECK(page.queue == 10'000);
    CHECK(page.waiting == 3);
    CHECK(page.running == 1);
    CHECK(page.done == 10);
    CHECK(page.failed == 4);
    CHECK(page.given_up == 9);
    CHECK(page.dead == 2);
    CHECK(page.skipped == 5);
    CHECK(page.lost == 6);
    CHECK(page.breaker == "open");
    CHECK(page.opens_in_ms == 12'500);
    CHECK(page.oldest_ms == 61'000);
    CHECK(page.last_status == 3);
    CHECK(page.last_why == "exit status 3");
    CHECK(listed.back().shell);
    CHECK(listed.back().serf);
    CHECK(listed.back().breaker == "closed");
    CHECK(listed.back().last_why.empty());
}

TEST_CASE("hooks: each hook is one JSON object") {
    FakeBackend agent;
    arrange(agent);
    agent.fake_hooks.specs.pop_back();
    agent.fake_hooks.statuses.pop_back();
    CHECK(answer(agent, R"({"Command":"hooks","Seq":4})") ==
          "{\"Seq\":4,\"Error\":\"\",\"Hooks\":[{\"Breaker\":\"open\",\"Concurrency\":1,"
          "\"Dead\":2,\"Done\":10,\"Failed\":4,\"GivenUp\":9,\"LastStatus\":3,"
          "\"LastWhy\":\"exit status 3\","
          "\"Lost\":6,\"Name\":\"page\",\"OldestMs\":61000,\"On\":\"member-failed\","
          "\"OpensInMs\":12500,\"Queue\":10000,\"Retries\":5,"
          "\"Run\":[\"/bin/page\",\"--team\",\"ops\"],\"Running\":1,\"Serf\":false,"
          "\"Shell\":false,\"Skipped\":5,\"TimeoutMs\":60000,\"Waiting\":3}]}\n");
}

TEST_CASE("hooks-dead: a dead letter has all fields in both encodings") {
    FakeBackend agent;
    arrange(agent, {7});
    const auto reply = commands::hooks_dead.decode_reply(
        body_of(agent, request("hooks-dead", 2, DeadLettersRequest{.hook = "page"})));
    REQUIRE(reply);
    REQUIRE(reply->letters.size() == 1);
    const DeadLetterInfo& dead = reply->letters.front();
    CHECK(dead.hook == "page");
    CHECK(dead.seq == 7);
    CHECK(dead.event == "member-failed");
    CHECK(dead.subject == "n3");
    CHECK(dead.event_ns == 55);
    CHECK(dead.attempts == 6);
    CHECK(dead.status == 3);
    CHECK(dead.why == "exit status 3");
    CHECK(dead.output == "no \xff route\n");
    CHECK(dead.at_ns == 77);
    CHECK_FALSE(reply->more);
    CHECK(reply->next == 8);
    CHECK(answer(agent, R"({"Command":"hooks-dead"})") ==
          "{\"Seq\":0,\"Error\":\"\",\"Letters\":[{\"At\":77,\"Attempts\":6,"
          "\"Event\":\"member-failed\",\"Hook\":\"page\",\"Output\":\"no \xEF\xBF\xBD route\\n\","
          "\"OutputBase64\":\"bm8g/yByb3V0ZQo=\",\"Seq\":7,\"Status\":3,\"Subject\":\"n3\","
          "\"Time\":55,\"Why\":\"exit status 3\"}],\"More\":false,\"Next\":8}\n");
    CHECK(agent.fake_hooks.calls == std::vector<std::string>{"dead page", "dead "});
}

TEST_CASE("hooks-dead: pagination keeps the dead letters of one change together") {
    FakeBackend agent;
    arrange(agent);
    agent.fake_hooks.letters =
        std::vector{letter("page", 3), letter("log", 5), letter("page", 5), letter("page", 9)};
    std::vector<std::uint64_t> seqs;
    std::vector<std::size_t> sizes;
    DeadLettersRequest wanted{.limit = 2};
    for (bool more = true; more;) {
        const auto page =
            commands::hooks_dead.decode_reply(body_of(agent, request("hooks-dead", 2, wanted)));
        REQUIRE(page);
        REQUIRE(sizes.size() < 4);
        sizes.push_back(page->letters.size());
        for (const DeadLetterInfo& each : page->letters)
            seqs.push_back(each.seq);
        wanted.from = page->next;
        more = page->more;
    }
    CHECK(seqs == std::vector<std::uint64_t>{3, 5, 5, 9});
    CHECK(sizes == std::vector<std::size_t>{3, 1});
    // The page after the last dead letter is empty.
    const auto none = commands::hooks_dead.decode_reply(
        body_of(agent, request("hooks-dead", 2, DeadLettersRequest{.from = 10})));
    REQUIRE(none);
    CHECK(none->letters.empty());
    CHECK_FALSE(none->more);
    CHECK(none->next == 10);
}

TEST_CASE("hooks-dead: a reply never exceeds the maximum page size") {
    std::vector<std::uint64_t> many;
    for (std::uint64_t seq = 1; seq <= max_letters_per_page + 1; ++seq)
        many.push_back(seq);
    FakeBackend agent;
    arrange(agent, many);
    const std::uint64_t asked = GENERATE(std::uint64_t{0}, max_letters_per_page + 1);
    const auto page = commands::hooks_dead.decode_reply(
        body_of(agent, request("hooks-dead", 2, DeadLettersRequest{.limit = asked})));
    REQUIRE(page);
    CHECK(page->letters.size() == max_letters_per_page);
    CHECK(page->more);
}

TEST_CASE("hooks-replay: replays the selected dead letters, or all of them") {
    FakeBackend agent;
    arrange(agent, {3, 5, 9});
    std::vector<std::string>& calls = agent.fake_hooks.calls;
    const auto some = commands::hooks_replay.decode_reply(body_of(
        agent,
        request("hooks-replay", 2, ChangeLettersRequest{.hook = "page", .seqs = {9, 4, 3, 9}})));
    REQUIRE(some);
    CHECK(some->count == 2);
    CHECK(some->not_dead == std::vector<std::uint64_t>{4});
    CHECK(calls == std::vector<std::string>{"dead page", "replay page 3", "replay page 9"});
    calls.clear();
    CHECK(answer(agent, R"({"Command":"hooks-replay","Hook":"page","All":true})") ==
          "{\"Seq\":0,\"Error\":\"\",\"Count\":3,\"NotDead\":[]}\n");
    CHECK(calls ==
          std::vector<std::string>{"dead page", "replay page 3", "replay page 5", "replay page 9"});
}

TEST_CASE("hooks-replay: an overtaken letter runs only if it is named, and All still drops it") {
    FakeBackend agent;
    arrange(agent);
    std::vector letters{letter("page", 3), letter("page", 5)};
    letters.front().overtaken_by = history::Kind::MemberJoin;
    agent.fake_hooks.letters = letters;
    using Calls = std::vector<std::string>;
    Calls& calls = agent.fake_hooks.calls;
    CHECK(answer(agent, R"({"Command":"hooks-replay","Hook":"page","All":true})") ==
          "{\"Seq\":0,\"Error\":\"\",\"Count\":1,\"NotDead\":[],\"Overtaken\":[3]}\n");
    CHECK(calls == Calls{"dead page", "replay page 5"});
    calls.clear();
    CHECK(answer(agent, R"({"Command":"hooks-replay","Hook":"page","Seqs":[3]})") ==
          "{\"Seq\":0,\"Error\":\"\",\"Count\":1,\"NotDead\":[]}\n");
    CHECK(calls == Calls{"dead page", "replay page 3"});
    calls.clear();
    CHECK(answer(agent, R"({"Command":"hooks-drop","Hook":"page","All":true})") ==
          "{\"Seq\":0,\"Error\":\"\",\"Count\":2,\"NotDead\":[]}\n");
    CHECK(calls == Calls{"dead page", "drop page 3", "drop page 5"});
}

TEST_CASE("hooks-drop: drops dead letters and queued deliveries") {
    FakeBackend agent;
    arrange(agent, {3, 5});
    std::vector<std::string>& calls = agent.fake_hooks.calls;
    CHECK(answer(agent, R"({"Command":"hooks-drop","Hook":"page","Seqs":[3,4]})") ==
          "{\"Seq\":0,\"Error\":\"\",\"Count\":1,\"NotDead\":[4]}\n");
    CHECK(calls == std::vector<std::string>{"dead page", "drop page 3", "drop page 4"});
    calls.clear();
    const auto all = commands::hooks_drop.decode_reply(body_of(
        agent, request("hooks-drop", 2, ChangeLettersRequest{.hook = "page", .all = true})));
    REQUIRE(all);
    CHECK(all->count == 2);
    CHECK(calls == std::vector<std::string>{"dead page", "drop page 3", "drop page 5"});
}

TEST_CASE("hooks-test: returns the hook's exit status and output") {
    FakeBackend agent;
    arrange(agent);
    agent.fake_hooks.tested = hooks::HookTest{3, "exit status 3", "no route\n"};
    const auto test = commands::hooks_test.decode_reply(
        body_of(agent, request("hooks-test", 2, HookTestRequest{.hook = "page"})));
    REQUIRE(test);
    CHECK(test->status == 3);
    CHECK(test->why == "exit status 3");
    CHECK(test->output == "no route\n");
    agent.fake_hooks.tested = hooks::HookTest{};
    CHECK(answer(agent, R"({"Command":"hooks-test","Hook":"page"})") ==
          "{\"Seq\":0,\"Error\":\"\",\"Output\":null,\"Status\":0,\"Why\":\"\"}\n");
    CHECK(agent.fake_hooks.calls == std::vector<std::string>{"test page", "test page"});
}

TEST_CASE("reload: returns what changed and what needs a restart, or the error") {
    FakeBackend agent;
    arrange(agent);
    agent.fake_hooks.reloaded = ReloadReply{{"hook page is new"}, {"bind", "node"}};
    const auto reloaded = commands::reload.decode_reply(body_of(agent, request("reload", 2)));
    REQUIRE(reloaded);
    CHECK(reloaded->changed == std::vector<Bytes>{"hook page is new"});
    CHECK(reloaded->needs_restart == std::vector<Bytes>{"bind", "node"});
    CHECK(answer(agent, R"({"Command":"reload"})") ==
          "{\"Seq\":0,\"Error\":\"\",\"Changed\":[\"hook page is new\"],"
          "\"NeedsRestart\":[\"bind\",\"node\"]}\n");
    agent.fake_hooks.reloaded = Error{"m.toml:3: hook page: retries: expected 0 to 100"};
    CHECK(error_from(agent, request("reload", 2)) ==
          "m.toml:3: hook page: retries: expected 0 to 100");
}

TEST_CASE("hook handlers: an unknown hook is an error that names it, and has no effect") {
    FakeBackend agent;
    arrange(agent);
    const auto asked =
        GENERATE(values<std::string>({R"({"Command":"hooks-dead","Hook":"p\u0007"})",
                                      R"({"Command":"hooks-replay","Hook":"p\u0007","All":true})",
                                      R"({"Command":"hooks-drop","Hook":"p\u0007","Seqs":[1]})",
                                      R"({"Command":"hooks-test","Hook":"p\u0007"})"}));
    CHECK(answer(agent, asked) ==
          "{\"Seq\":0,\"Error\":\"there is no hook 'p\\\\x07' (see `muster hooks list`); if you "
          "have just added it, run `muster reload`\"}\n");
    CHECK(agent.fake_hooks.calls.empty());
}

TEST_CASE("hook handlers: journal and hook errors are returned to the client") {
    FakeBackend agent;
    arrange(agent);
    agent.fake_hooks.letters = Error{"cannot read journal.db: disk I/O error"};
    agent.fake_hooks.tested = Error{"the agent is about to end"};
    for (const char* const command : {"hooks-replay", "hooks-drop"}) {
        CHECK(error_from(agent,
                         request(command, 2, ChangeLettersRequest{.hook = "page", .all = true})) ==
              "cannot read journal.db: disk I/O error");
    }
    CHECK(error_from(agent, request("hooks-dead", 2, DeadLettersRequest{})) ==
          "cannot read journal.db: disk I/O error");
    CHECK(error_from(agent, request("hooks-test", 2, HookTestRequest{.hook = "page"})) ==
          "the agent is about to end");
}

TEST_CASE("hook handlers: a replay or drop that could not be stored fails") {
    FakeBackend agent;
    arrange(agent, {3});
    agent.fake_hooks.store_error = "cannot write journal.db: disk full";
    for (const char* const command : {"hooks-replay", "hooks-drop"}) {
        CHECK(error_from(agent,
                         request(command, 2, ChangeLettersRequest{.hook = "page", .all = true})) ==
              "cannot write journal.db: disk full: the change is queued, but would be lost if this "
              "agent restarted");
    }
}

TEST_CASE("hook handlers: replay and drop fail while the outbox cannot be written") {
    FakeBackend agent;
    arrange(agent, {3});
    agent.fake_hooks.outbox_failure = "cannot write journal.db: disk full";
    for (const char* const command : {"hooks-replay", "hooks-drop"}) {
        CHECK(error_from(agent,
                         request(command, 2, ChangeLettersRequest{.hook = "page", .all = true})) ==
              "cannot write journal.db: disk full");
    }
    CHECK(agent.fake_hooks.calls == std::vector<std::string>{"dead page", "dead page"});
}

TEST_CASE("hook handlers: an invalid request is rejected with the reason") {
    FakeBackend agent;
    arrange(agent, {3});
    std::string long_list = "1";
    for (std::size_t i = 0; i < max_seqs_per_request; ++i)
        long_list += ",1";
    const auto row = GENERATE_COPY(table<std::string, std::string>({
        {R"("hooks-dead","Hook":7)", "hooks-dead: field Hook: expected text, found a number"},
        {R"("hooks-dead","From":-1)",
         "hooks-dead: field From: expected a whole number of at least 0, found a number"},
        {R"("hooks-test")", "hooks-test: field Hook is missing (see `muster hooks list`)"},
        {R"("hooks-drop","All":true)",
         "hooks-drop: field Hook is missing (see `muster hooks list`)"},
        {R"("hooks-replay","Hook":"page")",
         "hooks-replay: exactly one of the fields Seqs and All is required"},
        {R"("hooks-replay","Hook":"page","Seqs":[])",
         "hooks-replay: exactly one of the fields Seqs and All is required"},
        {R"("hooks-drop","Hook":"page","Seqs":[3],"All":true)",
         "hooks-drop: exactly one of the fields Seqs and All is required"},
        {R"("hooks-drop","Hook":"page","Seqs":3)",
         "hooks-drop: field Seqs: expected a list, found a number"},
        {R"("hooks-drop","Hook":"page","Seqs":[3,"x"])",
         "hooks-drop: field Seqs: expected a list of numbers, found text"},
        {R"("hooks-drop","Hook":"page","Seqs":[)" + long_list + "]",
         "hooks-drop: field Seqs: at most 1000 numbers are allowed in one request, got 1001"},
    }));
    const std::string output = answer(agent, "{\"Command\":" + std::get<0>(row) + "}");
    CHECK(output == "{\"Seq\":0,\"Error\":\"" + std::get<1>(row) + "\"}\n");
    CHECK(agent.fake_hooks.calls.empty());
}

TEST_CASE("hook handlers: read-only clients may list, but not test, replay, drop or reload") {
    FakeBackend agent;
    arrange(agent, {3});
    Access reader;
    reader.json = true;
    reader.denial = "only root may";
    TestSession conn(agent, reader);
    CHECK_THAT(conn.send("{\"Command\":\"hooks\"}\n"), Contains("\"Name\":\"page\""));
    CHECK_THAT(conn.send("{\"Command\":\"hooks-dead\"}\n"), Contains("\"Seq\":3"));
    agent.fake_hooks.calls.clear();
    for (const char* const asked :
         {R"("hooks-replay","Hook":"page","All":true)", R"("hooks-drop","Hook":"page","All":true)",
          R"("hooks-test","Hook":"page")", R"("reload")"}) {
        CHECK(conn.send("{\"Command\":" + std::string(asked) + "}\n") ==
              "{\"Seq\":0,\"Error\":\"permission denied: only root may\"}\n");
    }
    CHECK(agent.fake_hooks.calls.empty());
}

TEST_CASE("hook handlers: a client without extended records can list hooks") {
    FakeBackend agent;
    arrange(agent, {3});
    TestSession conn(agent);
    conn.send(handshake());
    const auto output = objects_in(conn.send(request("hooks", 2)));
    REQUIRE(output.size() == 2);
    CHECK(commands::hooks.decode_reply(output[1])->hooks.size() == 2);
}

TEST_CASE("config: returns one entry for each effective option") {
    FakeBackend agent;
    arrange(agent);
    agent.fake_hooks.entries = {{"bind", "0.0.0.0:7946", "file", "/e/m.toml:3"},
                                {"rpc_auth", "(secret)", "environment", "MUSTER_RPC_AUTH"}};
    const auto config = commands::config.decode_reply(body_of(agent, request("config", 2)));
    REQUIRE(config);
    REQUIRE(config->entries.size() == 2);
    CHECK(config->entries.at(1).key == "rpc_auth");
    CHECK(config->entries.at(1).where == "MUSTER_RPC_AUTH");
    agent.fake_hooks.entries.pop_back();
    CHECK(answer(agent, R"({"Command":"config"})") ==
          "{\"Seq\":0,\"Error\":\"\",\"Entries\":[{\"Key\":\"bind\",\"Source\":\"file\","
          "\"Value\":\"0.0.0.0:7946\",\"Where\":\"/e/m.toml:3\"}]}\n");
}
