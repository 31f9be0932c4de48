// `muster hooks`, against a fake agent.
#include <algorithm>

#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;

namespace {

void add_hook(Agent& agent, const char* name) {
    hooks::Spec spec;
    spec.name = name;
    spec.on_text = "member-failed";
    spec.arguments = {"/bin/page"};
    agent.backend.fake_hooks.specs.push_back(spec);
    agent.backend.fake_hooks.statuses.emplace_back();
}

history::DeadLetter letter(std::uint64_t seq) {
    history::DeadLetter letter;
    letter.delivery.hook = "page";
    letter.delivery.seq = seq;
    letter.delivery.kind = history::Kind::MemberFailed;
    letter.delivery.subject = "n3";
    letter.delivery.attempts = 1;
    letter.why = "exit status 3";
    letter.output = "trying\nno route\n";
    return letter;
}

}  // namespace

TEST_CASE("hooks: invalid arguments are usage errors") {
    const Agent agent;
    const auto arguments = GENERATE(values<std::vector<std::string>>({
        {"hooks", "mend"},
        {"hooks", "list", "a", "b"},
        {"hooks", "status", "--dead"},
        {"hooks", "replay"},
        {"hooks", "replay", "page"},
        {"hooks", "replay", "--all"},
        {"hooks", "replay", "page", "7", "--all"},
        {"hooks", "drop", "page", "seven"},
        {"hooks", "drop", "page", "-7"},
        {"hooks", "test"},
        {"hooks", "test", "a", "b"},
    }));
    CAPTURE(arguments);
    CHECK(muster_at(agent, arguments).status == ExitStatus::Usage);
}

TEST_CASE("hooks list, status: show all hooks or one") {
    Agent agent;
    add_hook(agent, "page");
    add_hook(agent, "log");
    agent.start();
    const Outcome all = muster_at(agent, {"hooks", "list"});
    CHECK(all.status == ExitStatus::Done);
    CHECK(all.output ==
          "NAME  ON             TIMEOUT  RETRIES  RUN\n"
          "page  member-failed  1m       5        /bin/page\n"
          "log   member-failed  1m       5        /bin/page\n");
    const Outcome one = muster_at(agent, {"hooks", "status", "log"});
    CHECK_THAT(one.output, StartsWith("NAME  STATE  WAITING") && Contains("\nlog   ready") &&
                               !Contains("page"));
    const Outcome json = muster_at(agent, {"hooks", "status", "log", "--format=json"});
    CHECK_THAT(json.output, StartsWith("{\"name\":\"log\",\"on\":\"member-failed\","));
}

TEST_CASE("hooks list: reports that there are no hooks or dead letters") {
    Agent agent;
    agent.start();
    const Outcome none = muster_at(agent, {"hooks", "list"});
    CHECK(none.status == ExitStatus::Done);
    CHECK(none.output == "no hooks are configured\n");
    CHECK(muster_at(agent, {"hooks", "list", "--format=json"}).output.empty());
    CHECK(muster_at(agent, {"hooks", "list", "--dead"}).output == "no dead letters\n");
}

TEST_CASE("hooks: an unknown hook is an error that names it") {
    Agent agent;
    add_hook(agent, "page");
    agent.start();
    for (const std::vector<std::string>& arguments :
         std::vector<std::vector<std::string>>{{"hooks", "list", "pager"},
                                               {"hooks", "status", "pager"},
                                               {"hooks", "list", "--dead", "pager"},
                                               {"hooks", "replay", "pager", "--all"},
                                               {"hooks", "drop", "pager", "7"},
                                               {"hooks", "test", "pager"}}) {
        const Outcome outcome = muster_at(agent, arguments);
        CHECK(outcome.status == ExitStatus::Error);
        CHECK(outcome.output.empty());
        CHECK(outcome.errors ==
              "muster: there is no hook 'pager' (see `muster hooks list`); if you have just added "
              "it, run `muster reload`\n");
    }
}

TEST_CASE("hooks list: --dead reads all pages") {
    Agent agent;
    add_hook(agent, "page");
    std::vector<history::DeadLetter> many;
    for (std::uint64_t seq = 1; seq <= 600; ++seq)
        many.push_back(letter(seq));
    agent.backend.fake_hooks.letters = many;
    agent.start();
    const Outcome text = muster_at(agent, {"hooks", "list", "--dead", "page"});
    CHECK(text.status == ExitStatus::Done);
    CHECK(std::ranges::count(text.output, '\n') == 601);
    CHECK_THAT(text.output, Contains("\npage  600  member-failed  n3 ") &&
                                Contains("exit status 3  no route\n"));
    const Outcome json = muster_at(agent, {"hooks", "list", "--dead", "--format=json"});
    CHECK(std::ranges::count(json.output, '\n') == 600);
    CHECK_THAT(json.output, Contains("\"output\":\"trying\\nno route\\n\""));
}

TEST_CASE("hooks replay: exits 4 if a number is not a dead letter") {
    Agent agent;
    add_hook(agent, "page");
    agent.backend.fake_hooks.letters = std::vector{letter(7), letter(9)};
    agent.start();
    const Outcome all = muster_at(agent, {"hooks", "replay", "page", "--all"});
    CHECK(all.status == ExitStatus::Done);
    CHECK(all.output == "hook page: 2 dead letters queued for replay\n");
    const Outcome some = muster_at(agent, {"hooks", "replay", "page", "7", "8"});
    CHECK(some.status == ExitStatus::No);
    CHECK(some.output ==
          "hook page: 1 dead letter queued for replay\n"
          "not dead letters: 8 (see `muster hooks list --dead page`)\n");
    CHECK(muster_at(agent, {"hooks", "replay", "page", "7", "8", "--format=json"}).output ==
          "{\"hook\":\"page\",\"replayed\":1,\"not_dead\":[8]}\n");
}

TEST_CASE("hooks drop: accepts numbers that are not dead letters") {
    Agent agent;
    add_hook(agent, "page");
    agent.backend.fake_hooks.letters = std::vector{letter(7), letter(9)};
    agent.start();
    const Outcome some = muster_at(agent, {"hooks", "drop", "page", "7", "8"});
    CHECK(some.status == ExitStatus::Done);
    CHECK(some.output ==
          "hook page: 1 dead letter dropped\nnot dead letters: 8 (dropped from the queue if they "
          "were waiting)\n");
    CHECK(muster_at(agent, {"hooks", "drop", "page", "--all", "--format=json"}).output ==
          "{\"hook\":\"page\",\"dropped\":2,\"not_dead\":[]}\n");
}

TEST_CASE("hooks test: prints the output, and exits 4 with the reason on failure") {
    Agent agent;
    add_hook(agent, "page");
    api::FakeHooks& hooks = agent.backend.fake_hooks;
    SECTION("it succeeds") {
        hooks.tested = hooks::HookTest{0, "", "paged\nops"};
        agent.start();
        const Outcome good = muster_at(agent, {"hooks", "test", "page"});
        CHECK(good.status == ExitStatus::Done);
        CHECK(good.output == "paged\nops\n");
        CHECK(good.errors.empty());
        CHECK(muster_at(agent, {"hooks", "test", "page", "--format=json"}).output ==
              "{\"hook\":\"page\",\"ok\":true,\"status\":0,\"why\":null,"
              "\"output\":\"paged\\nops\"}\n");
    }
    SECTION("it fails") {
        hooks.tested = hooks::HookTest{3, "exit status 3", "no route\n"};
        agent.start();
        const Outcome bad = muster_at(agent, {"hooks", "test", "page"});
        CHECK(bad.status == ExitStatus::No);
        CHECK(bad.output == "no route\n");
        CHECK(bad.errors == "muster: hook page failed: exit status 3\n");
        const Outcome json = muster_at(agent, {"hooks", "test", "page", "--format=json"});
        CHECK(json.status == ExitStatus::No);
        CHECK_THAT(json.output, Contains("\"ok\":false,\"status\":3,\"why\":\"exit status 3\""));
        CHECK(json.errors.empty());
    }
}
