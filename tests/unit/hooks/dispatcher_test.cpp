// Tests the Dispatcher with a real journal, real child processes and a fake clock.
#include "agent/features/hooks/runner/dispatcher.h"

#include <poll.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>
#include <string>
#include <vector>

#include "swim/base/startup.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/journal/journal_world.h"
#include "tests/unit/store/full_disk.h"

namespace muster::test {
namespace {

using history::Kind;
using hooks::Spec;

Spec shell_hook(const std::string& name, const std::string& on, const std::string& command) {
    Spec spec;
    spec.name = name;
    spec.on_text = on;
    spec.on = *hooks::EventSet::parse(on);
    spec.arguments = {"/bin/sh", "-c", command};
    spec.shell = true;
    return spec;
}

Change failed(const std::string& member) {
    Change change;
    change.kind = Kind::MemberFailed;
    change.subject = member;
    change.from = history::MemberState::Alive;
    change.to = history::MemberState::Failed;
    return change;
}

Change joined(const std::string& member) {
    Change change;
    change.kind = Kind::MemberJoin;
    change.subject = member;
    change.to = history::MemberState::Alive;
    return change;
}

Change with_service(Change change, const std::string& state, const std::string& port = "80") {
    change.endpoint = *Endpoint::parse("10.0.0.1", 7946);
    change.tags = *cluster::encode_tags({{"svc.web", port + "/" + state}});
    return change;
}

Change fired(const std::string& name) {
    Change change;
    change.kind = Kind::UserEvent;
    change.subject = name;
    return change;
}

// An agent's journal and hooks, on this thread.
struct HookWorld : World {
    explicit HookWorld(const std::string& its_directory, const std::vector<Spec>& specs,
                       bool fails_to_load = false)
        : World(its_directory) {
        open();
        for (bool has_room = fails_to_load; has_room;) {  // use up the journal's pending reads
            const auto refused = std::make_shared<bool>(false);
            journaling->waiting([refused](const auto& rows) { *refused = !rows; });
            has_room = !*refused;
        }
        dispatcher.emplace(clock, *journaling,
                           hooks::Dispatcher::Dependencies{
                               .caller =
                                   [] {
                                       hooks::Caller caller;
                                       caller.name = "self";
                                       caller.api = "/a.sock";
                                       caller.quorum = true;
                                       return caller;
                                   },
                               .conditions = [this] { return conditions; },
                               .members = [this] { return view; },
                               .respond =
                                   [this](cluster::QueryHandle, const Bytes& payload) {
                                       answers.push_back(payload);
                                       return Result<void>();
                                   },
                               .decline = [](cluster::QueryHandle, const cluster::QueryOutcome&) {},
                               .log =
                                   [this](const Notice& notice) {
                                       if (notice.level != Notice::Level::Debug)
                                           notes.push_back(notice.text);
                                   }},
                           1);
        REQUIRE(dispatcher->open(specs));
        until([this] { return journaling->is_idle(); });
        // The dispatcher first sees `conditions` when it has loaded its queues, so a test must not
        // change them earlier. Reads complete in order, and an idle journal may still have some.
        if (!fails_to_load)
            dead();
    }

    // Runs the event loop until the condition holds.
    template <class Condition>
    void until(Condition holds) {
        const auto deadline = std::chrono::steady_clock::now() + wait_timeout;
        while (!holds()) {
            REQUIRE(std::chrono::steady_clock::now() < deadline);
            pollfd wanted{dispatcher->descriptor(), POLLIN, 0};
            if (poll(&wanted, 1, 2) > 0)
                dispatcher->on_readable();
            posts.run_all();
            if (journaling->next_deadline() <= clock.now() + journal::Journal::batch_interval)
                World::pass(journal::Journal::batch_interval);
        }
    }
    void publish(Change change) {
        record(std::move(change));
        journaling->flush(clock.now());
    }
    void rest() {
        until([this] { return !dispatcher->is_busy(); });
    }
    void pass(Duration time) {
        World::pass(time);
        dispatcher->tick(clock.now());
    }
    hooks::HookStatus status(std::size_t which = 0) const { return dispatcher->status().at(which); }
    std::vector<history::DeadLetter> dead() {
        std::optional<Result<std::vector<history::DeadLetter>>> found;
        journaling->dead("", [&](const auto& letters) { found.emplace(letters); });
        until([&] { return found.has_value(); });
        REQUIRE(*found);
        return **found;
    }

    hooks::Conditions conditions;
    std::vector<Bytes> answers;
    std::vector<std::string> notes;
    std::optional<hooks::Dispatcher> dispatcher;
};

std::vector<std::string> lines_of(const std::filesystem::path& path) {
    std::ifstream file(path);
    std::vector<std::string> lines;
    for (std::string line; std::getline(file, line);)
        lines.push_back(line);
    return lines;
}

TEST_CASE("Dispatcher: delivers an event only to the matching hook") {
    const TempDir directory;
    const std::string out = directory.path + "/out";
    HookWorld world(directory.path, {shell_hook("h", "member-failed",
                                                "echo $MUSTER_EVENT $MUSTER_MEMBER >> " + out),
                                     shell_hook("other", "user", "echo other >> " + out)});
    world.publish(joined("n1"));
    world.publish(failed("n1"));
    world.until([&] { return world.status().done == 1; });
    world.rest();
    CHECK(lines_of(out) == std::vector<std::string>{"member-failed n1"});
    CHECK(world.status().waiting == 0);
    CHECK(world.status(1).done == 0);
    CHECK(world.notes.empty());
}

TEST_CASE("Dispatcher: reports that it cannot load its queues, and recovers without a loss") {
    const TempDir directory;
    HookWorld world(directory.path, {shell_hook("h", "member-failed", "true")},
                    /*fails_to_load=*/true);
    REQUIRE_FALSE(world.notes.empty());
    CHECK_THAT(world.notes[0], Catch::Contains("no hook runs"));
    world.publish(joined("n1"));
    world.publish(failed("n1"));
    world.until([&] { return world.status().done == 1; });
    CHECK(world.dispatcher->load_error().empty());
    CHECK_THAT(world.notes.back(), Catch::Contains("have been loaded"));
}

TEST_CASE("Dispatcher: a failing delivery is retried, dead-lettered and replayed") {
    const TempDir directory;
    const std::string out = directory.path + "/out";
    Spec spec = shell_hook("h", "member-failed",
                           "echo try $MUSTER_ATTEMPT $MUSTER_KEY >> " + out +
                               "; echo broken; test -e " + directory.path + "/mended");
    spec.retries = 1;
    HookWorld world(directory.path, {spec});
    world.publish(joined("n1"));
    world.publish(failed("n1"));
    world.until([&] { return world.status().failed == 1; });
    CHECK(world.dispatcher->next_deadline() > world.clock.now());
    world.pass(2s);
    world.until([&] { return world.status().dead == 1; });
    world.rest();
    REQUIRE(world.dead().size() == 1);
    const history::DeadLetter letter = world.dead().front();
    CHECK(letter.output == "broken\n");
    CHECK(letter.status == 1);
    CHECK(letter.why == "exit code 1");
    CHECK(letter.delivery.subject == "n1");

    std::ofstream(directory.path + "/mended") << "yes";
    world.dispatcher->replay("h", letter.delivery.seq);
    world.until([&] { return world.status().done == 1; });
    world.rest();
    CHECK(world.dead().empty());
    CHECK(world.status().dead == 0);
    CHECK(world.status().given_up == 1);
    const std::vector<std::string> tries = lines_of(out);
    REQUIRE(tries.size() == 3);
    CHECK(tries[0].substr(6) == tries[1].substr(6));
    CHECK(tries[0].substr(6) == tries[2].substr(6));
}

TEST_CASE("Dispatcher: the dead letter count stays accurate across a restart") {
    const TempDir directory;
    Spec spec = shell_hook("h", "user", "exit 1");
    spec.retries = 0;
    {
        HookWorld world(directory.path, {spec});
        world.publish(fired("a"));
        world.publish(fired("b"));
        world.until([&] { return world.status().dead == 2; });
        world.dispatcher->finish();
        world.journaling->finish();
    }
    HookWorld world(directory.path, {spec});
    CHECK(world.status().dead == 2);
    CHECK(world.status().given_up == 0);
    world.dispatcher->drop("h", world.dead().front().delivery.seq);
    world.until([&] { return world.status().dead == 1; });
}

TEST_CASE("Dispatcher: an unfinished delivery runs after a restart with the same key") {
    const TempDir directory;
    const std::string out = directory.path + "/out";
    const std::string ready = directory.path + "/ready";
    const std::vector<Spec> specs{
        shell_hook("h", "member-failed",
                   "echo $MUSTER_KEY >> " + out + "; test -e " + ready + " || exec sleep 1000")};
    {
        HookWorld world(directory.path, specs);
        world.publish(joined("n1"));
        world.publish(failed("n1"));
        world.until([&] { return lines_of(out).size() == 1; });
        world.dispatcher->finish();
    }
    std::ofstream(ready) << "yes";
    HookWorld world(directory.path, specs);
    world.until([&] { return world.status().done == 1; });
    const std::vector<std::string> keys = lines_of(out);
    REQUIRE(keys.size() == 2);
    CHECK(keys[0] == keys[1]);
}

TEST_CASE("Dispatcher: a handler that the agent's exit interrupts becomes a dead letter") {
    const TempDir directory;
    const std::string out = directory.path + "/out";
    Spec spec = shell_hook("h", "user", "echo $MUSTER_ATTEMPT >> " + out + "; exec sleep 1000");
    spec.serf = true;
    for (std::size_t attempt = 1; attempt <= 3; ++attempt) {
        HookWorld world(directory.path, {spec});  // ends like a crash, without a final write
        if (attempt == 1)
            world.publish(fired("restart"));
        world.until([&] { return lines_of(out).size() == attempt; });
    }
    HookWorld world(directory.path, {spec});
    world.until([&] { return world.status().dead == 1; });
    CHECK(lines_of(out) == std::vector<std::string>{"1", "2", "3"});
}

TEST_CASE("Dispatcher: a hook does not start until its attempt can be stored") {
    const TempDir directory;
    const std::string out = directory.path + "/out";
    const Spec spec = shell_hook("h", "user", "echo $MUSTER_ATTEMPT >> " + out);
    HookWorld world(directory.path, {spec});
    world.publish(fired("x"));
    world.posts.await_one();
    {
        const store::FullDisk full;
        world.until(
            [&] { return !world.journaling->last_error().empty() && world.status().running == 0; });
    }
    CHECK_FALSE(std::filesystem::exists(out));
    CHECK(world.status().failed == 0);
    world.pass(1s);
    world.until([&] { return world.status().done == 1; });
    CHECK(lines_of(out) == std::vector<std::string>{"1"});
}

TEST_CASE("Dispatcher: a failure keeps its side of a split while the disk is full") {
    const bool was_large = GENERATE(false, true);
    const TempDir directory;
    const std::string out = directory.path + "/out";
    const std::string command = "echo $MUSTER_HOOK $MUSTER_QUORUM >> " + out;
    Spec fence = shell_hook("fence", "member-failed", command);
    fence.only = Spec::Only::Quorum;
    HookWorld world(directory.path, {shell_hook("log", "member-failed", command), fence});
    const hooks::Conditions large{
        .quorum = true, .has_fresh_leader = true, .voters_seem_alive = true};
    world.conditions = large;
    world.publish(joined("n1"));
    world.pass(1ms);
    REQUIRE(world.dead().empty());  // also completes the write
    world.rest();
    world.pass(hooks::refutation_time);  // the world began on the small side
    {
        const store::FullDisk full;
        world.conditions = was_large ? large : hooks::Conditions();
        world.pass(1s);
        world.publish(failed("n1"));
        world.until([&] { return !world.journaling->last_error().empty(); });
        world.pass(1ms);
    }
    world.conditions = large;
    world.pass(1s);
    world.until([&] { return world.status(0).done == 1 && world.status(1).waiting == 0; });
    std::vector<std::string> calls = lines_of(out);
    std::ranges::sort(calls);
    using Calls = std::vector<std::string>;
    CHECK(calls == (was_large ? Calls{"fence yes", "log yes"} : Calls{"log no"}));
}

TEST_CASE("Dispatcher: a service-down that its member reports on the small side runs later") {
    const bool is_reported = GENERATE(false, true);
    const TempDir directory;
    const std::string out = directory.path + "/out";
    Spec pool = shell_hook("pool", "service-down", "echo $MUSTER_QUORUM >> " + out);
    pool.only = GENERATE(Spec::Only::Majority, Spec::Only::Quorum);
    HookWorld world(directory.path, {pool});
    world.conditions = {.is_starting = true};
    world.publish(with_service(joined("n1"), "up"));
    REQUIRE(world.dead().empty());  // also completes the write
    Change update = with_service(joined("n1"), "down");
    update.kind = Kind::MemberUpdate;
    world.publish(is_reported ? update : with_service(failed("n1"), "up"));
    world.until([&] { return world.status().waiting + world.status().skipped == 1; });
    world.pass(1ms);

    world.conditions = {
        .quorum = true, .has_fresh_leader = true, .voters_seem_alive = true, .majority = true};
    world.pass(1s);
    world.until([&] { return world.status().waiting == 0; });
    using Calls = std::vector<std::string>;
    CHECK(lines_of(out) == (is_reported ? Calls{"yes"} : Calls()));
}

TEST_CASE("Dispatcher: a held service-down is skipped only if its instance returns") {
    const auto [state, port, runs] = GENERATE(table<std::string, std::string, bool>(
        {{"up", "80", false}, {"down", "80", true}, {"up", "81", true}}));
    const TempDir directory;
    Spec pool = shell_hook("pool", "service-down", "true");
    pool.only = Spec::Only::Majority;
    HookWorld world(directory.path, {pool});
    world.publish(with_service(joined("n1"), "up"));
    REQUIRE(world.dead().empty());  // also completes the write
    world.conditions = {.majority = true, .is_live = [](BytesView) { return false; }};
    world.pass(1s);
    world.publish(with_service(failed("n1"), "up"));
    world.until([&] { return world.status().waiting == 1; });

    world.conditions = {.majority = true};
    world.publish(with_service(joined("n1"), state, port));
    world.until([&] { return world.journaling->is_idle(); });
    world.pass(hooks::refutation_time);
    world.until([&] { return world.status().waiting == 0; });
    CHECK(world.status().done == (runs ? 1U : 0U));
}

TEST_CASE("Dispatcher: the longer hold at a start covers only an unreached member's events") {
    const bool is_unreached = GENERATE(false, true);
    const TempDir directory;
    Spec hook = shell_hook("hook", GENERATE("member-failed", "service-down"), "true");
    hook.only = Spec::Only::Majority;
    HookWorld world(directory.path, {hook});
    world.conditions = {
        .majority = true, .is_live = [](BytesView) { return false; }, .is_starting = true};
    world.publish(with_service(joined("n1"), "up"));
    world.pass(1ms);
    REQUIRE(world.dead().empty());  // also completes the write
    world.pass(hooks::refutation_time);
    Change failure = with_service(failed("n1"), "up");
    failure.cause = is_unreached ? history::cause_restart : "probe-failed";
    world.publish(failure);
    world.until([&] { return world.status().waiting + world.status().done == 1; });
    CHECK(world.status().running + world.status().done == (is_unreached ? 0U : 1U));
    world.pass(startup_period);
    world.until([&] { return world.status().done == 1; });
}

TEST_CASE("Dispatcher: a failure just after the small side has a quorum once it is confirmed") {
    const TempDir directory;
    const std::string out = directory.path + "/out";
    const std::string command = "echo $MUSTER_HOOK $MUSTER_QUORUM >> " + out;
    Spec fence = shell_hook("fence", "member-failed", command);
    fence.only = Spec::Only::Quorum;
    HookWorld world(directory.path, {shell_hook("log", "member-failed", command), fence});
    world.conditions = {.has_suspects = true};
    world.publish(joined("n1"));
    world.pass(1ms);
    REQUIRE(world.dead().empty());  // also completes the write
    world.conditions = {.quorum = true,
                        .has_fresh_leader = true,
                        .voters_seem_alive = true,
                        .is_live = [](BytesView) { return false; }};
    world.pass(1s);
    world.publish(failed("n1"));
    world.until([&] { return world.status(0).done == 1; });
    world.pass(hooks::refutation_time);
    world.until([&] { return world.status(1).waiting == 0; });
    CHECK(lines_of(out) == std::vector<std::string>{"log no", "fence yes"});
}

TEST_CASE("Dispatcher: the list at start has the members that are not yet reached again") {
    const TempDir directory;
    const std::string out = directory.path + "/out";
    HookWorld world(directory.path, {shell_hook("h", "start", "cut -f1 > " + out)});
    world.publish(joined("n1"));
    world.publish(Change{});
    world.until([&] { return world.status().done == 1; });
    CHECK(lines_of(out) == std::vector<std::string>{"n1"});
}

TEST_CASE("Dispatcher: a start repeats the joins of live members only to a Serf handler") {
    const bool is_serf = GENERATE(true, false);
    const TempDir directory;
    const std::string out = directory.path + "/out";
    Spec spec = shell_hook("h", "member-join", "echo $SERF_EVENT $(cut -f1) >> " + out);
    spec.serf = is_serf;
    HookWorld world(directory.path, {spec});
    world.dispatcher->stop_batching();
    world.view["n1"] = {};
    for (const Change& change : {Change{}, joined("n1"), Change{}}) {
        world.publish(change);
        world.rest();
    }
    CHECK(lines_of(out) == std::vector<std::string>(is_serf ? 2 : 1, "member-join n1"));
    CHECK(world.status().waiting == 0);
    CHECK(world.notes.empty());
}

TEST_CASE("Dispatcher: a timeout kills a hook's processes without blocking other hooks") {
    const TempDir directory;
    const std::string out = directory.path + "/out";
    Spec slow = shell_hook("slow", "member-failed",
                           "trap '' TERM; sleep 1000 & echo $! > " + out + "; wait; wait");
    slow.timeout = 5s;
    slow.retries = 0;
    HookWorld world(directory.path, {slow, shell_hook("fast", "member-failed", "exit 0")});
    world.publish(joined("n1"));
    world.publish(failed("n1"));
    world.until([&] { return world.status(1).done == 1 && lines_of(out).size() == 1; });
    world.pass(6s);
    world.pass(3s);
    world.until([&] { return world.status().dead == 1; });
    world.rest();
    CHECK(world.dead().front().why == "timed out after 5 s");
    const pid_t child = std::stoi(lines_of(out).front());
    world.until([&] {
        return kill(child, 0) != 0 ||
               lines_of("/proc/" + std::to_string(child) + "/stat").front().contains(") Z");
    });
}

TEST_CASE("Dispatcher: the children of a hook's shell also get the grace period") {
    const TempDir directory;
    const std::string out = directory.path + "/out";
    Spec slow =
        shell_hook("slow", "member-failed",
                   "sh -c 'trap \"sleep 0.2; echo cleared > " + out +
                       "; exit\" TERM; echo begun > " + out + "; while :; do sleep 0.01; done'; :");
    slow.timeout = 5s;
    slow.retries = 0;
    HookWorld world(directory.path, {slow});
    world.publish(joined("n1"));
    world.publish(failed("n1"));
    world.until([&] { return lines_of(out).size() == 1; });
    world.pass(6s);
    world.until([&] { return lines_of(out) == std::vector<std::string>{"cleared"}; });
    world.pass(3s);
    world.until([&] { return world.status().dead == 1; });
}

TEST_CASE("Dispatcher: two hooks that time out together are killed with their children") {
    const TempDir directory;
    const std::string out = directory.path + "/out";
    std::vector<Spec> specs;
    for (const char* name : {"a", "b"}) {
        specs.push_back(shell_hook(name, "member-failed",
                                   "(trap '' TERM; echo " + std::string(name) + " >> " + out +
                                       "; exec sleep 1000) & wait"));
        specs.back().timeout = 5s;
        specs.back().retries = 0;
    }
    HookWorld world(directory.path, specs);
    world.publish(joined("n1"));
    world.publish(failed("n1"));
    world.until([&] { return lines_of(out).size() == 2; });
    world.pass(6s);
    // The shells have exited, but their children are still running.
    const auto until = std::chrono::steady_clock::now() + 200ms;
    world.until([&] { return std::chrono::steady_clock::now() >= until; });
    CHECK(world.status(0).running + world.status(1).running == 2);
    world.pass(3s);
    world.until([&] { return world.status(0).dead == 1 && world.status(1).dead == 1; });
}

TEST_CASE("Dispatcher: a hook's background process can keep writing output") {
    const TempDir directory;
    const std::string out = directory.path + "/out";
    HookWorld world(directory.path, {shell_hook("deploy", "user",
                                                "(while ! [ -e " + out +
                                                    ".go ]; do sleep 0.01; done; head -c 300000 "
                                                    "/dev/zero && echo done > " +
                                                    out + ") & exit 0")});
    world.publish(fired("one"));
    world.until([&] { return world.status().done == 1; });
    std::ofstream(out + ".go") << "go";
    world.until([&] {
        world.pass(100ms);
        return lines_of(out).size() == 1;
    });
}

TEST_CASE("Dispatcher: a reload reruns nothing, and stops running removed hooks") {
    const TempDir directory;
    const std::string out = directory.path + "/out";
    const Spec stays = shell_hook("stays", "user", "echo stays >> " + out);
    HookWorld world(directory.path, {stays, shell_hook("goes", "user", "exit 1")});
    world.publish(fired("one"));
    world.until([&] { return world.status(0).done == 1 && world.status(1).failed == 1; });
    const std::vector<Spec> specs{shell_hook("new", "user", "echo new >> " + out), stays};
    CHECK(world.dispatcher->describe_changes(specs) ==
          std::vector<std::string>{"hook \"new\" added",
                                   "hook \"goes\" removed with 1 queued event and 0 dead letters "
                                   "(see `muster hooks list --dead goes`)"});
    CHECK(world.dispatcher->describe_changes({shell_hook("goes", "user", "exit 1")}) ==
          std::vector<std::string>{"hook \"stays\" removed"});
    REQUIRE(world.dispatcher->configure(specs));
    world.pass(10s);
    world.rest();
    CHECK(lines_of(out) == std::vector<std::string>{"stays"});
    world.publish(fired("two"));
    world.until([&] { return world.status(0).done == 1 && world.status(1).done == 2; });
    CHECK(lines_of(out).size() == 3);
}

TEST_CASE("Dispatcher: a run that outlasts its hook leaves a dead letter only if it fails") {
    const bool succeeds = GENERATE(false, true);
    const TempDir directory;
    const std::string out = directory.path + "/out";
    const Spec spec =
        shell_hook("h", "user",
                   "echo run >> " + out + "; until [ -e " + out + ".go ]; do sleep 0.01; done; " +
                       (succeeds ? "true" : "false"));
    HookWorld world(directory.path, {spec});
    world.publish(fired("running"));
    world.publish(fired("queued"));
    world.until([&] { return world.status().waiting == 2 && !lines_of(out).empty(); });
    REQUIRE(world.dispatcher->configure({}));
    CHECK(world.dispatcher->removed_hooks().at("h") == 2);
    CHECK(world.dead().size() == 2);
    CHECK_THAT(world.notes.back(), Catch::Contains("hook h is no longer configured, but has 2"));

    REQUIRE(world.dispatcher->configure({spec}));
    CHECK(world.dispatcher->removed_hooks().empty());
    std::ofstream(out + ".go") << "go";
    world.rest();
    CHECK(world.dead().size() == (succeeds ? 1 : 2));
    CHECK(lines_of(out).size() == 1);
}

TEST_CASE("Dispatcher: the letters of a removed hook expire without any further event") {
    const TempDir directory;
    HookWorld world(directory.path, {shell_hook("h", "user", "exit 1")});
    world.publish(fired("one"));
    world.until([&] { return world.status().failed == 1; });
    REQUIRE(world.dispatcher->configure({}));
    world.until([&] { return world.journaling->is_idle(); });
    world.pass(history::removed_letters_lifetime - 2h);
    world.until([&] { return world.journaling->is_idle(); });
    CHECK(world.dispatcher->removed_hooks().size() == 1);
    world.pass(3h);
    world.until([&] { return world.dispatcher->removed_hooks().empty(); });
}

TEST_CASE("Dispatcher: skips queued events that no longer match after a reload") {
    const TempDir directory;
    const std::string out = directory.path + "/out";
    HookWorld world(directory.path, {shell_hook("h", "user", "exit 1")});
    for (const char* const name : {"a", "b", "a"})
        world.publish(fired(name));
    world.until([&] { return world.status().failed == 2; });
    world.notes.clear();
    const Spec narrower = shell_hook("h", "user:b", "echo $MUSTER_USER_EVENT >> " + out);
    REQUIRE(world.dispatcher->configure({narrower}));
    world.pass(10s);
    world.until([&] { return world.status().waiting == 0; });
    CHECK(lines_of(out) == std::vector<std::string>{"b"});
    CHECK(world.status().done == 1);
    CHECK(world.status().skipped == 2);
    CHECK(world.notes ==
          std::vector<std::string>{"hook h: dropping queued change 1 and any others that no longer "
                                   "match its configuration (see `muster "
                                   "history`)"});
    world.rest();
    CHECK(world.dead().empty());
}

TEST_CASE("Dispatcher: a hook's output answers a query if the hook succeeds in time") {
    const TempDir directory;
    Spec spec = shell_hook("h", "query:load", "cat; echo; echo $MUSTER_QUERY_NAME $SERF_EVENT");
    HookWorld world(directory.path, {spec, shell_hook("bad", "query:bad", "echo no; exit 3"),
                                     shell_hook("slow", "query:slow", "exec sleep 1000")});
    const auto ask = [&](const char* name) {
        world.dispatcher->handle_query({.handle = 1,
                                        .ltime = 7,
                                        .name = name,
                                        .payload = "how",
                                        .source = "n9",
                                        .deadline = world.clock.now() + 10s});
    };
    ask("load");
    world.until([&] { return world.answers.size() == 1; });
    CHECK(world.answers.front() == "how\n\nload query\n");
    ask("bad");
    world.until([&] { return world.notes.size() == 1; });
    CHECK(world.notes.back() == "hook bad did not answer query bad: exit code 3");
    ask("slow");
    ask("nobody's");
    world.pass(11s);
    CHECK(world.dispatcher->is_busy());  // The query's deadline does not kill the hook.
    world.pass(spec.timeout);
    world.until([&] { return world.notes.size() == 2; });
    CHECK(world.answers.size() == 1);
    CHECK_FALSE(world.dispatcher->is_busy());
}

TEST_CASE("Dispatcher: a catch-all hook's skip fails no query that another hook names") {
    const auto [worker_on, skipped_on, is_answered] =
        GENERATE(table<std::string, std::string, bool>({
            {"query:deploy", "all", true},
            {"query:deploy", "query", true},
            {"*,query:deploy", "*", true},
            {"query:deploy", "query:deploy", false},
            {"query:deploy", "all,query:deploy", false},
            {"all", "query:deploy", false},
            {"query", "all", false},
        }));
    CAPTURE(worker_on, skipped_on);
    const TempDir directory;
    Spec skipped = shell_hook("skipped", skipped_on, "true");
    skipped.only = Spec::Only::Leader;
    HookWorld world(directory.path, {shell_hook("worker", worker_on, "echo done"), skipped});
    cluster::IncomingQuery query;
    query.name = "deploy";
    query.deadline = world.clock.now() + 10s;
    query.wants_all_hooks = true;
    world.dispatcher->handle_query(query);
    world.until([&] { return world.status().done == 1; });
    CHECK(world.answers.size() == (is_answered ? 1 : 0));
    CHECK(world.status(1).skipped == 1);
}

TEST_CASE("Dispatcher: a response is whole, or else too large for any packet") {
    constexpr std::size_t max_udp_size = 65535;
    const TempDir directory;
    HookWorld world(directory.path, {shell_hook("h", "query", "seq $MUSTER_QUERY_NAME")});
    const auto output_of_seq = [&](int last) {
        world.answers.clear();
        world.dispatcher->handle_query({.handle = 1,
                                        .ltime = 7,
                                        .name = std::to_string(last),
                                        .payload = {},
                                        .source = "n9",
                                        .deadline = world.clock.now() + 10s});
        world.until([&] { return !world.answers.empty(); });
        return world.answers.front();
    };
    Bytes expected;
    for (int line = 1; line <= 12'700; ++line)
        expected += std::to_string(line) + '\n';
    REQUIRE(expected.size() > 65'000);  // the highest query_response_size_limit
    const Bytes response = output_of_seq(12'700);
    REQUIRE(response.size() == expected.size());
    CHECK(response == expected);
    CHECK(output_of_seq(30'000).size() > max_udp_size);
}

TEST_CASE("Dispatcher: only a hook that keeps a member list or selects gap gets a resync") {
    const auto [on, is_serf, is_resynced] = GENERATE(table<std::string, bool, bool>({
        {"member-failed", true, false},
        {"member-leave,member-failed,member-reap", true, false},
        {"member-failed,member-join", true, true},
        {"member-failed,gap", true, true},
        {"member-failed,user:deploy", true, false},
        {"member-failed,query:load", true, false},
        {"member-failed", false, false},
        {"member-failed,user:deploy", false, false},
        {"member-failed,member-join", false, true},
        {"member-failed,gap", false, true},
    }));
    CAPTURE(on, is_serf);
    const TempDir directory;
    const std::string out = directory.path + "/out";
    Spec spec = shell_hook("h", on, "echo $SERF_EVENT >> " + out);
    spec.serf = is_serf;
    HookWorld world(directory.path, {spec});
    world.dispatcher->stop_batching();  // a handler's member events would wait to be merged
    world.journaling->resync_after_loss("h");
    world.journaling->flush(world.clock.now());
    world.rest();
    world.publish(failed("n1"));
    world.until([&] { return std::ranges::contains(lines_of(out), "member-failed"); });
    world.rest();
    CHECK(std::ranges::contains(lines_of(out), "resync") == is_resynced);
    CHECK(world.status().waiting == 0);
    CHECK(world.notes.empty());
}

TEST_CASE("Dispatcher: every test run has the cause test, and a real event does not") {
    const std::string on =
        GENERATE("member-failed", "service-down", "lock-lost", "start", "gap", "user", "query");
    CAPTURE(on);
    const TempDir directory;
    const std::string out = directory.path + "/out";
    // A shell would hide a variable that is set twice.
    Spec spec = shell_hook("h", on, "");
    spec.arguments = {"/usr/bin/printenv", "MUSTER_CAUSE"};
    HookWorld world(directory.path,
                    {spec, shell_hook("real", "user:real", "echo cause=$MUSTER_CAUSE > " + out)});
    std::optional<Result<hooks::HookTest>> end;
    world.dispatcher->test("h",
                           [&](const Result<hooks::HookTest>& tested) { end.emplace(tested); });
    world.until([&] { return end.has_value(); });
    REQUIRE(*end);
    CHECK((*end)->output == "test\n");
    world.publish(fired("real"));
    world.until([&] { return world.status(1).done == 1; });
    CHECK(lines_of(out) == std::vector<std::string>{"cause="});
}

TEST_CASE("Dispatcher: a test run ignores the hook's filters") {
    const TempDir directory;
    HookWorld world(directory.path, {shell_hook("h", "member-failed",
                                                "echo $MUSTER_EVENT of $MUSTER_MEMBER; exit 4")});
    std::optional<Result<hooks::HookTest>> end;
    world.dispatcher->test("h",
                           [&](const Result<hooks::HookTest>& tested) { end.emplace(tested); });
    world.until([&] { return end.has_value(); });
    REQUIRE(*end);
    CHECK((*end)->status == 4);
    CHECK((*end)->output == "member-failed of test.invalid\n");
    CHECK(world.status().failed == 0);
    end.reset();
    world.dispatcher->test("x",
                           [&](const Result<hooks::HookTest>& tested) { end.emplace(tested); });
    REQUIRE(end);
    CHECK((*end).error().text == "no hook named x (see `muster hooks list`)");
}

TEST_CASE("Dispatcher: a test run uses an event that the hook subscribes to") {
    const TempDir directory;
    const auto [on, told] = GENERATE(table<std::string, std::string>({
        {"user:deploy,user:build", "user build"},
        {"user", "user test"},
        {"query:load", "query load"},
        {"query", "query test"},
        {"user:deploy,query:load,quorum-lost", "quorum-lost"},
    }));
    HookWorld world(
        directory.path,
        {shell_hook("h", on, "echo $MUSTER_EVENT $MUSTER_USER_EVENT$MUSTER_QUERY_NAME")});
    std::optional<Result<hooks::HookTest>> end;
    world.dispatcher->test("h",
                           [&](const Result<hooks::HookTest>& tested) { end.emplace(tested); });
    world.until([&] { return end.has_value(); });
    REQUIRE(*end);
    CHECK((*end)->output == told + "\n");
    CHECK((*end)->why.empty());
}

TEST_CASE("Dispatcher: starts a burst of concurrent runs without failures") {
    const TempDir directory;
    const std::string out = directory.path + "/out";
    Spec spec = shell_hook("h", "user", "echo runs >> " + out + "; exec sleep 1000");
    spec.concurrency = 64;
    HookWorld world(directory.path, {spec});
    for (int i = 0; i < 300; ++i)
        world.record(fired("e" + std::to_string(i)));
    world.journaling->flush(world.clock.now());
    world.until([&] { return !world.notes.empty() || lines_of(out).size() == 64; });
    CHECK(world.status().running == 64);
    CHECK(world.status().failed == 0);
    CHECK(world.notes.empty());
}

TEST_CASE("Dispatcher: resource exhaustion at spawn is not a hook failure") {
    const TempDir directory;
    Spec spec = shell_hook("h", "user", "exit 0");
    spec.retries = 0;
    HookWorld world(directory.path, {spec});
    rlimit before{};
    REQUIRE(getrlimit(RLIMIT_NOFILE, &before) == 0);
    const rlimit none{3, before.rlim_max};
    REQUIRE(setrlimit(RLIMIT_NOFILE, &none) == 0);
    for (const char* const name : {"one", "two", "three"})
        world.record(fired(name));
    world.journaling->flush(world.clock.now());
    world.until([&] { return !world.notes.empty(); });
    REQUIRE(setrlimit(RLIMIT_NOFILE, &before) == 0);
    CHECK(world.notes.size() == 1);
    CHECK(world.status().failed == 0);
    world.until([&] {
        world.pass(100ms);
        return world.status().done + world.status().dead == 3;
    });
    CHECK(world.status().dead == 0);
}

TEST_CASE("Dispatcher: a missing program is a failure with a clear error") {
    const TempDir directory;
    Spec spec = shell_hook("h", "user", "");
    spec.arguments = {"/no/such/program"};
    spec.retries = 0;
    HookWorld world(directory.path, {spec});
    world.publish(fired("x"));
    world.until([&] { return world.status().dead == 1; });
    world.rest();
    CHECK(world.dead().front().status == 127);
    CHECK(world.dead().front().output.contains("/no/such/program"));
}

TEST_CASE("Dispatcher: the status counts overtaken letters without waiting for the disk") {
    const TempDir directory;
    Spec spec = shell_hook("h", "member-failed", "exit 1");
    spec.retries = 0;
    HookWorld world(directory.path, {spec});
    world.publish(failed("x"));
    world.publish(failed("y"));
    world.until([&] { return world.status().dead == 2; });
    CHECK(world.status().overtaken == 0);
    world.publish(joined("x"));
    world.until([&] {
        world.pass(100ms);
        return world.status().overtaken == 1;
    });
    world.rest();

    // The journal's thread matches each change, and so hangs in the next write.
    std::promise<void> disk;
    const auto hang = [answers = disk.get_future().share()](const Change&) {
        answers.wait();
        return false;
    };
    world.journaling->set_routes(
        std::make_shared<history::HookRoutes>(1, history::HookRoute{"h", 100, hang}));
    world.publish(joined("y"));
    world.pass(5s);
    CHECK(world.status().dead == 2);
    CHECK(world.status().overtaken == 1);
    disk.set_value();
    world.until([&] {
        world.pass(100ms);
        return world.status().overtaken == 2;
    });
}

}  // namespace
}  // namespace muster::test
