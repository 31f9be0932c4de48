// A property test: a script that keeps a table from its hook calls ends with the agent's member
// list. It runs the real journal, filters, scheduler and merging on random histories, and replaces
// only the processes and the journal's thread. A failure prints its seed.
#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "agent/features/history/unreached_members.h"
#include "agent/features/hooks/net_change.h"
#include "agent/features/hooks/scheduler.h"
#include "agent/features/hooks/start_joins.h"
#include "agent/storage/journal/journal_db.h"
#include "tests/unit/hooks/support.h"

namespace muster::hooks {
namespace {

using history::Change;
using history::Kind;
using history::MemberEntry;
using history::MemberSnapshot;
using history::MemberState;
using namespace std::chrono_literals;

// By member name: its address, role and tags, as in a hook's input.
using MemberTable = std::map<std::string, std::string>;

MemberTable addresses_in(MemberTable table) {
    for (auto& [name, rest] : table)
        rest = rest.substr(0, rest.find('\t'));
    return table;
}

// The hooks that share one table.
struct Script {
    std::vector<Spec> hooks;
    bool only_web = false;  // the hook has a filter for role=web
    MemberTable table = {};

    // Trusts the event's name, as a script that routes on SERF_EVENT does. Only a join adds a
    // member, except that an update can bring one into the filter.
    void run(const std::string& event, const Bytes& input) {
        if (event == "start" || event == "resync")
            table.clear();
        std::istringstream lines(input);
        for (std::string name, rest;
             std::getline(lines, name, '\t') && std::getline(lines, rest);) {
            const bool wanted = !only_web || rest.contains("\tweb\t");
            const bool is_list = event == "start" || event == "resync";
            const bool is_update = event == "member-update";
            if (event == "member-join" ||
                (wanted && (is_list || (is_update && (only_web || table.contains(name)))))) {
                table[name] = rest;
            } else if (event != "member-suspect" && event != "member-cleared") {
                table.erase(name);
            }
        }
    }
};

std::vector<Script> make_scripts(Random& random) {
    const auto hook_on = [](const std::string& name, const char* on, bool serf) {
        Spec made = spec(name);
        made.on = *EventSet::parse(on);
        made.serf = serf;
        return made;
    };
    std::vector<Script> scripts;
    if (random.chance(0.5)) {
        scripts.push_back({{hook_on("router", random.chance(0.5) ? "*" : "*,start", true)}});
    } else {
        scripts.push_back(
            {{hook_on("add", "member-join", true), hook_on("change", "member-update", true),
              hook_on("remove", "member-leave,member-failed,member-reap", true)}});
    }
    for (const std::string name : {"plain", "batch", "debounce"}) {
        Spec made = hook_on(name, random.chance(0.5) ? "*" : "all", false);
        made.retries = max_retries;
        made.batch = name == "batch" ? 2s : 0s;
        made.debounce = name == "debounce" ? 2s : 0s;
        if (random.chance(0.3))
            made.queue = 4;
        if (random.chance(0.5))
            made.tags = {{"role", "web"}};
        scripts.push_back({{made}, !made.tags.empty()});
    }
    scripts.push_back({{hook_on("hosts", "member-join,member-leave,member-failed", false)}});
    scripts.back().hooks.front().retries = max_retries;
    return scripts;
}

class TableWorld {
public:
    explicit TableWorld(std::uint64_t seed) : random_(seed), scripts_(make_scripts(random_)) {
        db_ = std::move(journal::JournalDb::open("", {})->db);
        auto routes = std::make_shared<history::HookRoutes>();
        for (const Script& script : scripts_) {
            for (const Spec& each : script.hooks) {
                const Filter filter = *Filter::compile(each, "self");
                specs_.push_back(each);
                filters_.emplace(each.name, filter);
                routes->push_back({each.name, each.queue,
                                   [filter](const Change& it) { return filter.matches(it); }});
            }
        }
        routes_ = routes;
        start_agent();
    }

    void step() {
        if (random_.chance(0.02)) {
            restart();
        } else if (random_.chance(0.5)) {
            const Bytes name = random_name();
            reach(name);
            record(mutate(name));
        }
        if (random_.chance(0.1))
            reach(random_name());
        if (random_.chance(0.03))
            reconcile();
        run_hooks(0.4);
        now_ += random_.below(random_.chance(0.1) ? Duration(5s) : Duration(400ms));
    }

    // Lets every hook finish, and compares each table with the member list.
    void check_tables() {
        reconcile();
        for (int round = 0; scheduler_->has_work(); ++round) {
            REQUIRE(round < 5000);
            run_hooks(1);
            now_ += 10s;
        }
        for (const Script& script : scripts_) {
            MemberTable expected;
            for (const auto& [name, entry] : members_) {
                const cluster::Tags tags = cluster::decode_tags(entry.tags);
                const Bytes& role = tags.at("role");
                if (history::is_live(entry.state) && (!script.only_web || role == "web")) {
                    expected[name] = entry.endpoint.ip_text();
                    expected[name].append("\t").append(role).append("\trole=").append(role);
                    expected[name].append(",v=").append(tags.at("v"));
                }
            }
            INFO("hook " << script.hooks.front().name);
            if (script.hooks.front().name == "hosts") {  // it does not follow the tags
                REQUIRE(addresses_in(script.table) == addresses_in(expected));
                REQUIRE(listed_ == addresses_in(expected));
            } else {
                REQUIRE(script.table == expected);
            }
        }
    }

private:
    struct Run {
        Scheduler::Start start;
        Invocation invocation;
    };

    hooks::Timestamp timestamp() const { return {now_, now_.time_since_epoch().count()}; }
    Bytes random_name() { return "n" + std::to_string(random_.below(4)); }

    Change event(Kind kind, const Bytes& name) const {
        const MemberEntry& entry = members_.at(name);
        Change made = change(kind, name);
        made.to = entry.state;
        made.endpoint = entry.endpoint;
        made.tags = entry.tags;
        return made;
    }

    // Makes a random change to a member, and returns its event.
    Change mutate(const Bytes& name) {
        const bool is_known = members_.contains(name);
        MemberEntry& entry = members_[name];
        const auto become = [&](MemberState state, Kind kind) {
            entry.state = state;
            return event(kind, name);
        };
        const auto change_details = [&] {
            entry.tags = encoded({{"role", random_.chance(0.6) ? "web" : "db"},
                                  {"v", std::to_string(random_.below(2))}});
            if (!is_known || random_.chance(0.3)) {
                entry.endpoint =
                    *Endpoint::parse("10.0.0." + std::to_string(1 + random_.below(3)), 1);
            }
        };
        if (!is_known || !history::is_live(entry.state)) {
            if (is_known && random_.chance(0.2)) {
                Change reap = become(MemberState::None, Kind::MemberReap);
                members_.erase(name);
                return reap;
            }
            if (!is_known || random_.chance(0.5))
                change_details();
            return become(MemberState::Alive, Kind::MemberJoin);
        }
        if (random_.chance(0.4)) {
            return random_.chance(0.5) ? become(MemberState::Failed, Kind::MemberFailed)
                                       : become(MemberState::Left, Kind::MemberLeave);
        }
        if (entry.state == MemberState::Suspect)
            return become(MemberState::Alive, Kind::MemberCleared);
        if (random_.chance(0.3))
            return become(MemberState::Suspect, Kind::MemberSuspect);
        change_details();
        return event(Kind::MemberUpdate, name);
    }

    void record(const Change& made) {
        history::apply(made, view_);
        unreached_.observe(made);
        batch_.changes.push_back(made);
    }

    // A restarted agent sees each live member join when it first reaches it.
    void reach(const Bytes& name) {
        if (view_.contains(name) || !members_.contains(name) ||
            !history::is_live(members_.at(name).state)) {
            return;
        }
        members_.at(name).state = MemberState::Alive;
        record(event(Kind::MemberJoin, name));
    }

    void reconcile() {
        view_ = members_;
        unreached_.clear();
        batch_.full_view = {view_, Bytes(history::cause_restart)};
        write();
    }

    void start_agent() {
        scheduler_ = std::make_unique<Scheduler>(random_.next());
        scheduler_->configure(specs_);
        const auto overflows = db_->overflows();
        for (const history::Overflow& each : *overflows)
            scheduler_->set_lost_count(each.hook, each.lost);
        Scheduler::Actions out;
        const auto waiting = db_->waiting();
        for (const history::Delivery& delivery : *waiting)
            scheduler_->add(timestamp(), delivery, out);
        take(out);
        unreached_ = history::UnreachedMembers(db_->view_at({.seq = newest_})->members);
        record(change(Kind::Start, "self"));
    }

    // A crash: running hooks may or may not have had their effect, and members change unseen.
    void restart() {
        for (const Run& run : std::exchange(running_, {}))
            if (random_.chance(0.5))
                take_effect(run);
        batch_ = {};
        view_.clear();
        for (auto changes = random_.below(5); changes > 0; --changes)
            mutate(random_name());
        start_agent();
    }

    void write() {
        batch_.routes = routes_;
        const auto written = db_->append(std::exchange(batch_, {}));
        REQUIRE(written);
        for (const history::Overflow& each : written->overflows)
            scheduler_->set_lost_count(each.hook, each.lost);
        Scheduler::Actions out;
        for (const history::Delivery& delivery : written->deliveries)
            scheduler_->add(timestamp(), delivery, out);
        take(out);
        newest_ = written->newest;
    }

    void take(const Scheduler::Actions& actions) {
        batch_.outcomes.append_range(actions.outcomes);
        batch_.resync.append_range(actions.resync);
    }

    void run_hooks(double chance_to_finish) {
        write();
        const Scheduler::Actions actions =
            scheduler_->tick(timestamp(), {.lacks_member_news = !unreached_.empty()});
        take(actions);
        write();  // as in Dispatcher, outcomes are stored before a process starts
        for (const Scheduler::Start& start : actions.starts)
            running_.push_back({start, invocation_for(start)});
        std::erase_if(running_, [&](const Run& run) {
            if (!random_.chance(chance_to_finish))
                return false;
            const bool ok = run.start.spec->serf || chance_to_finish == 1 || random_.chance(0.9);
            if (ok)
                take_effect(run);
            take(scheduler_->on_run_finished(timestamp(), run.start.run, {.ok = ok}));
            return true;
        });
    }

    Invocation invocation_for(const Scheduler::Start& start) {
        Call call = call_of(*db_->changes(start.seqs));
        if (start.merge)
            call.changes = net_changes(call.changes, filters_.at(start.spec->name));
        for (const Change& each : call.changes)
            REQUIRE((each.kind == start.kind || call.changes.size() == 1));
        if (start.kind == Kind::Start && gets_start_as_joins(*start.spec)) {
            const Change started = call.changes.back();
            call.changes = start_joins(started, db_->view_at({.seq = started.seq})->members, view_);
            if (call.changes.empty())
                return {};
        } else if (start.kind == Kind::Start || start.kind == Kind::Gap) {
            history::PointInTime latest;
            latest.seq = newest_;
            call.members = history::with_recorded_members(view_, db_->view_at(latest)->members);
        }
        return make_invocation(call, *start.spec, {});
    }

    void take_effect(const Run& run) {
        if (run.invocation.environment.empty())  // a start without joins
            return;
        if (run.start.spec->name == "hosts") {
            listed_.clear();
            for (const auto& [name, entry] : view_)
                if (history::is_live(entry.state))
                    listed_[name] = entry.endpoint.ip_text();
        }
        constexpr std::string_view prefix = "SERF_EVENT=";
        const std::string& variable = run.invocation.environment.front();
        REQUIRE(variable.starts_with(prefix));
        for (Script& script : scripts_)
            if (std::ranges::count(script.hooks, *run.start.spec) > 0)
                script.run(variable.substr(prefix.size()), run.invocation.input);
    }

    Random random_;
    std::vector<Script> scripts_;
    std::vector<Spec> specs_;
    std::map<std::string, Filter> filters_;
    std::shared_ptr<const history::HookRoutes> routes_;
    std::unique_ptr<journal::JournalDb> db_;
    std::unique_ptr<Scheduler> scheduler_;
    journal::Batch batch_;
    std::uint64_t newest_ = 0;
    MemberSnapshot members_;  // the truth
    MemberSnapshot view_;     // what the agent has seen since it started
    history::UnreachedMembers unreached_;
    MemberTable listed_;  // what the hook "hosts" found in `muster members` in its last run
    std::vector<Run> running_;
    TimePoint now_{1000s};
};

TEST_CASE("Hooks: a table kept from hook calls ends as the member list") {
    const int seed = GENERATE(range(1, 61));
    CAPTURE(seed);
    TableWorld world(static_cast<std::uint64_t>(seed));
    for (int round = 0; round < 8; ++round) {
        for (int step = 0; step < 25; ++step)
            world.step();
        world.check_tables();
    }
}

}  // namespace
}  // namespace muster::hooks
