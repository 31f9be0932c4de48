#include "agent/hooks/runner/dispatcher.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string_view>
#include <utility>

#include "agent/hooks/runner/command.h"
#include "agent/journal/journal.h"

namespace muster {

using hooks::Desk;
using hooks::RunEnd;
using hooks::Runs;
using hooks::Spec;

namespace {

// A hook may answer this many queries at once even if its concurrency is lower. Unlike events,
// queries cannot wait in the journal.
constexpr std::size_t queries_beside = 16;
// Must stay below the journal's limit on pending reads.
constexpr std::size_t reads_at_once = 16;
constexpr Duration test_patience = std::chrono::seconds(60);

std::string seconds_text(Duration duration) {
    return std::to_string(std::chrono::ceil<std::chrono::seconds>(duration).count()) + " s";
}

std::string why_of(const Runs::Ended& ended, Duration timeout) {
    if (ended.timed_out)
        return "did not end within " + seconds_text(timeout) + ", and was ended";
    return process::failure_of(ended.end);
}

// Serf puts this prefix on every rejected response, even if the query is not a key query.
std::string plainly(const std::string& refusal) {
    constexpr std::string_view serfs_words = "failed to respond to key query: ";
    return refusal.starts_with(serfs_words) ? refusal.substr(serfs_words.size()) : refusal;
}

RunEnd run_end(const Runs::Ended& ended, Duration timeout) {
    RunEnd end;
    end.why = why_of(ended, timeout);
    end.ok = end.why.empty();
    end.status = ended.end.status;
    end.output = ended.end.output;
    return end;
}

}  // namespace

Hooking::Hooking(net::Clock& clock, Journaling& journaling, Surroundings surroundings,
                 std::uint64_t seed)
    : clock_(clock), journaling_(journaling), surroundings_(std::move(surroundings)), desk_(seed) {}

Hooking::~Hooking() = default;

Desk::Moment Hooking::moment() const {
    const TimePoint now = clock_.now();
    return {now, clock_.wall(now)};
}

// ---- configuration and loading ----

std::optional<Error> Hooking::open(const std::vector<Spec>& specs) {
    if (std::optional<Error> error = runs_.open())
        return error;
    if (std::optional<Error> error = configure(specs))
        return error;
    journaling_.on_put([this](const journal::Put& what) { put(what); });
    load();
    return std::nullopt;
}

std::optional<Error> Hooking::configure(const std::vector<Spec>& specs) {
    std::map<std::string, Hook> hooks;
    auto routes = std::make_shared<journal::Routes>();
    const Bytes self = surroundings_.caller().name;
    for (const Spec& spec : specs) {
        Result<hooks::Filter> filter = hooks::Filter::compile(spec, self);
        if (!filter)
            return Error{"hook " + spec.name + ": " + filter.error().text};
        routes->push_back(
            {spec.name, spec.queue,
             [filter = *filter](const history::Change& change) { return filter.wants(change); }});
        const auto known = hooks_.find(spec.name);
        hooks.emplace(spec.name, Hook{std::make_shared<Spec>(spec), *std::move(filter),
                                      known == hooks_.end() ? 0 : known->second.answering});
    }
    specs_ = specs;
    hooks_ = std::move(hooks);
    desk_.configure(specs);
    journaling_.set_routes(std::move(routes));
    journaling_.flush(clock_.now());
    return std::nullopt;
}

std::vector<std::string> Hooking::changes(const std::vector<Spec>& specs) const {
    std::vector<std::string> phrases;
    for (const Spec& spec : specs) {
        const auto known = hooks_.find(spec.name);
        if (known == hooks_.end())
            phrases.push_back("hook " + spec.name + " is new");
        else if (!(*known->second.spec == spec))
            phrases.push_back("hook " + spec.name + " is another");
    }
    for (const Spec& known : specs_) {
        const bool stays = std::any_of(specs.begin(), specs.end(),
                                       [&](const Spec& spec) { return spec.name == known.name; });
        if (!stays)
            phrases.push_back("hook " + known.name + " is gone");
    }
    return phrases;
}

// Loads the pending deliveries from the journal. No hook runs until then, to keep the order.
void Hooking::load() {
    loading_ = Loading::Asked;
    journal_id_ = journaling_.journal_id();
    early_.clear();
    journaling_.overflows([this](const Result<std::vector<journal::Overflow>>& overflows) {
        for (const journal::Overflow& each :
             overflows ? *overflows : std::vector<journal::Overflow>())
            desk_.overflowed(each.hook, each.lost);
    });
    journaling_.waiting([this](const Result<std::vector<journal::Delivery>>& waiting) {
        if (!waiting) {
            loading_ = Loading::Wanted;  // retry after the next write
            return;
        }
        loaded(*waiting);
    });
}

void Hooking::loaded(const std::vector<journal::Delivery>& waiting) {
    loading_ = Loading::Done;
    Desk::Turn out;
    std::set<std::pair<std::string, std::uint64_t>> known;
    for (const journal::Delivery& delivery : waiting) {
        known.emplace(delivery.hook, delivery.seq);
        desk_.add(moment(), delivery, out);
    }
    // Deliveries written during the load may be in both lists.
    for (const journal::Delivery& delivery : std::exchange(early_, {})) {
        if (known.emplace(delivery.hook, delivery.seq).second)
            desk_.add(moment(), delivery, out);
    }
    take(std::move(out));
    turn(clock_.now());
}

void Hooking::put(const journal::Put& what) {
    if (loading_ == Loading::Wanted)
        return load();
    if (loading_ == Loading::Asked) {
        early_.insert(early_.end(), what.deliveries.begin(), what.deliveries.end());
        return;
    }
    // The journal was replaced, and its pending deliveries were lost with it.
    if (journaling_.journal_id() != journal_id_) {
        desk_.configure({});
        desk_.configure(specs_);
        return load();
    }
    Desk::Turn out;
    for (const journal::Overflow& each : what.overflows)
        desk_.overflowed(each.hook, each.lost);
    for (const journal::Delivery& delivery : what.deliveries)
        desk_.add(moment(), delivery, out);
    take(std::move(out));
    turn(clock_.now());
}

// ---- running deliveries ----

void Hooking::turn(TimePoint now) {
    if (finished_)
        return;
    runs_.turn(now);
    // Start nothing while the journal is failing, because the outcome could not be recorded.
    if (loading_ == Loading::Done && desk_.has_work() && journaling_.trouble().empty())
        take(desk_.turn(moment(), surroundings_.conditions()));
}

TimePoint Hooking::next_deadline() const {
    if (finished_)
        return never;
    const bool rests = loading_ != Loading::Done || !journaling_.trouble().empty();
    return rests ? runs_.next_deadline()
                 : std::min(runs_.next_deadline(), desk_.next_deadline(clock_.now()));
}

void Hooking::serve() {
    runs_.serve(clock_.now());
    turn(clock_.now());
}

void Hooking::take(Desk::Turn turn) {
    for (const std::string& note : turn.notes)
        surroundings_.say(Notice::Level::Warning, note);
    for (journal::Outcome& outcome : turn.outcomes)
        journaling_.conclude(std::move(outcome));
    for (const std::string& hook : turn.resync)
        journaling_.resync(hook);
    if (!turn.outcomes.empty() || !turn.resync.empty())
        journaling_.flush(clock_.now());
    starts_.insert(starts_.end(), std::make_move_iterator(turn.starts.begin()),
                   std::make_move_iterator(turn.starts.end()));
    begin_next();
    surroundings_.changed();
}

// Reads the changes of queued runs and starts them. The journal rejects too many concurrent reads,
// so further runs wait until a read completes.
void Hooking::begin_next() {
    // A read can complete synchronously. Guard against recursion.
    if (std::exchange(beginning_, true))
        return;
    while (reading_ < reads_at_once && !starts_.empty() && !finished_) {
        const Desk::Start start = std::move(starts_.front());
        starts_.pop_front();
        ++reading_;
        journaling_.changes(start.seqs, [this, start](const auto& found) {
            --reading_;
            if (finished_)
                return;
            if (!found)
                ended(start.run,
                      {.ran = false, .why = "its event cannot be read: " + found.error().text});
            else
                call(start, still_wanted(start, *found));
            begin_next();
        });
    }
    beginning_ = false;
}

// Returns the changes that still match the hook, and skips the rest. A reload that narrows a filter
// also applies to pending deliveries.
std::vector<history::Change> Hooking::still_wanted(const Desk::Start& start,
                                                   std::vector<history::Change> changes) {
    const std::string& name = start.spec->name;
    const auto hook = hooks_.find(name);
    if (hook == hooks_.end())
        return {};
    std::vector<std::uint64_t> unwanted;
    std::erase_if(changes, [&](const history::Change& change) {
        // A hook always receives its own resync, whatever its filter.
        const bool is_lost = change.kind == history::Kind::Gap && change.subject == name;
        if (is_lost || hook->second.filter.wants(change))
            return false;
        unwanted.push_back(change.seq);
        return true;
    });
    if (unwanted.empty())
        return changes;
    if (!std::exchange(hook->second.has_said_unwanted, true)) {
        surroundings_.say(Notice::Level::Warning,
                          "hook " + name + ": change " + std::to_string(unwanted.front()) +
                              " waited for it and is dropped, as all such are: since its "
                              "configuration was changed it is not for that event any more (see "
                              "`muster history`)");
    }
    take(desk_.leave_out(moment(), start.run, unwanted));
    return changes;
}

void Hooking::call(const Desk::Start& start, std::vector<history::Change> changes) {
    if (changes.empty())  // all were filtered out or dropped
        return ended(start.run, {.ok = true, .ran = false});
    hooks::Call call;
    call.changes = std::move(changes);
    if (start.kind == history::Kind::Start || start.kind == history::Kind::Gap)
        call.members = surroundings_.members();
    call.attempt = start.attempt;
    call.journal = journaling_.journal_id();
    const Duration timeout = start.spec->timeout;
    const std::optional<Error> error =
        run(*start.spec, hooks::given_for(call, *start.spec, surroundings_.caller()), timeout,
            [this, run = start.run, timeout](const Runs::Ended& end) {
                ended(run, run_end(end, timeout));
            });
    if (error)
        ended(start.run, {.ran = false, .why = "cannot be started: " + error->text});
}

void Hooking::ended(Desk::RunId run, const RunEnd& end) {
    take(desk_.ended(moment(), run, end));
    turn(clock_.now());
}

std::optional<Error> Hooking::run(const Spec& spec, hooks::Given given, Duration timeout,
                                  Runs::Done done) {
    const auto say_output = [this, name = spec.name,
                             done = std::move(done)](const Runs::Ended& ended) {
        if (!ended.end.output.empty()) {
            surroundings_.say(Notice::Level::Debug, "hook " + name + " wrote: " + ended.end.output);
        }
        done(ended);
    };
    return runs_.start(hooks::command_for(spec, std::move(given)), clock_.now(), timeout,
                       say_output);
}

void Hooking::hurry() {
    desk_.hurry();
    turn(clock_.now());
}

bool Hooking::is_busy() const {
    return !hooks_.empty() && (!journaling_.is_idle() || runs_.count() > 0 ||
                               (journaling_.trouble().empty() && desk_.is_busy()));
}

void Hooking::finish() {
    finished_ = true;
}

// ---- queries ----

void Hooking::hear(const cluster::HeardQuery& query) {
    if (finished_)
        return;
    for (auto& [name, hook] : hooks_) {
        if (!hook.filter.wants_query(query.name))
            continue;
        const Spec::Only only = hook.spec->only;
        if (only != Spec::Only::Always && !hooks::may_run(only, surroundings_.conditions()))
            continue;
        const TimePoint now = clock_.now();
        const Duration left = query.deadline - now;
        if (left <= Duration::zero())
            continue;
        if (hook.answering >= std::max<std::size_t>(hook.spec->concurrency, queries_beside)) {
            surroundings_.say(Notice::Level::Warning,
                              "hook " + name + " does not answer the query " + query.name +
                                  ": it answers " + std::to_string(hook.answering) + " already");
            continue;
        }
        const hooks::QueryCall call{query.name, query.payload, query.source, query.ltime, left};
        const Duration timeout = std::min(left, hook.spec->timeout);
        const std::optional<Error> error =
            run(*hook.spec, hooks::given_for(call, *hook.spec, surroundings_.caller()), timeout,
                [this, hook_name = name, handle = query.handle, query_name = query.name,
                 timeout](const Runs::Ended& ended) {
                    const auto found = hooks_.find(hook_name);
                    if (found != hooks_.end() && found->second.answering > 0)
                        --found->second.answering;
                    std::string why = why_of(ended, timeout);
                    if (why.empty() && !ended.end.output.empty()) {
                        if (const auto refused = surroundings_.respond(handle, ended.end.output))
                            why = plainly(refused->text);
                    }
                    if (!why.empty()) {
                        std::string text = "hook ";
                        text.append(hook_name).append(" did not answer the query ");
                        text.append(query_name).append(": ").append(why);
                        surroundings_.say(Notice::Level::Warning, text);
                    }
                });
        if (error) {
            surroundings_.say(Notice::Level::Warning,
                              "hook " + name + " cannot be started: " + error->text);
        } else {
            ++hook.answering;
        }
    }
    surroundings_.changed();
}

// ---- operator commands ----

std::vector<hooks::HookStatus> Hooking::status() const {
    std::vector<hooks::HookStatus> all = desk_.status(clock_.now());
    for (hooks::HookStatus& hook : all)
        hook.dead = journaling_.dead_letters(hook.name);
    return all;
}

// Builds the input for a test run: an event that the hook subscribes to, about this agent.
hooks::Given Hooking::made_up(const Spec& spec, const hooks::Caller& caller) const {
    constexpr BytesView any = "test";
    hooks::Call call;
    history::Change& change = call.changes.emplace_back();
    change.wall_ns = moment().wall_ns;
    change.cause = "test";
    call.journal = "test";
    const std::optional<history::Kind> kind = spec.on.a_kind();
    if (!kind) {
        if (const std::optional<Bytes> name = spec.on.a_query(any))
            return hooks::given_for(hooks::QueryCall{*name, {}, caller.name, 0, test_patience},
                                    spec, caller);
        change.kind = history::Kind::UserEvent;
        change.subject = spec.on.a_user_event(any).value_or(Bytes(any));
        return hooks::given_for(call, spec, caller);
    }
    change.kind = *kind;
    const history::View members = surroundings_.members();
    change.subject = caller.name;
    if (const auto self = members.find(caller.name); self != members.end()) {
        change.endpoint = self->second.endpoint;
        change.tags = self->second.tags;
        change.incarnation = self->second.incarnation;
    }
    change.from = change.to = history::Standing::Alive;
    if (change.kind == history::Kind::Start || change.kind == history::Kind::Gap)
        call.members = members;
    return hooks::given_for(call, spec, caller);
}

void Hooking::test(const std::string& name,
                   const std::function<void(const Result<hooks::HookTest>&)>& done) {
    const auto found = hooks_.find(name);
    if (found == hooks_.end())
        return done(Error{"there is no hook " + name + " (see `muster hooks list`)"});
    const Spec& spec = *found->second.spec;
    const hooks::Caller caller = surroundings_.caller();
    const Duration timeout = std::min(spec.timeout, test_patience);
    const auto ended = [done, timeout](const Runs::Ended& end) {
        done(hooks::HookTest{end.end.status, why_of(end, timeout), end.end.output});
    };
    if (const auto error = run(spec, made_up(spec, caller), timeout, ended))
        done(Error{"hook " + name + " cannot be started: " + error->text});
    surroundings_.changed();
}

void Hooking::replay(const std::string& hook, std::uint64_t seq) {
    journaling_.conclude({.hook = hook,
                          .seq = seq,
                          .what = journal::Outcome::What::Revived,
                          .at_ns = moment().wall_ns});
    journaling_.flush(clock_.now());
    surroundings_.changed();
}

void Hooking::drop(const std::string& hook, std::uint64_t seq) {
    desk_.drop(hook, seq);
    journaling_.conclude({.hook = hook,
                          .seq = seq,
                          .what = journal::Outcome::What::Dropped,
                          .at_ns = moment().wall_ns});
    journaling_.flush(clock_.now());
    surroundings_.changed();
}

}  // namespace muster
