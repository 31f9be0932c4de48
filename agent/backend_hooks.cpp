// Hooks, as the API asks about them, and the configuration read again.
#include <algorithm>
#include <filesystem>
#include <iterator>
#include <utility>

#include "agent/agent_parts.h"

namespace muster {

namespace {

// Of what stands in a configuration, what a running agent takes over.
bool is_taken_over(const api::ConfigEntry& entry) {
    return entry.key == "event_handler" || entry.key == "log_level" ||
           entry.key.starts_with("hook.") || entry.key.starts_with("tag.");
}

// A phrase each: "tag role is new".
std::vector<std::string> tag_changes(const cluster::Tags& before, const cluster::Tags& now) {
    std::vector<std::string> phrases;
    for (const auto& [key, value] : now) {
        const auto known = before.find(key);
        if (known == before.end() || known->second != value)
            phrases.push_back("tag " + key + (known == before.end() ? " is new" : " is another"));
    }
    for (const auto& [key, value] : before) {
        if (!now.contains(key))
            phrases.push_back("tag " + key + " is gone");
    }
    return phrases;
}

}  // namespace

Hooking::Surroundings Agent::Parts::hook_surroundings() {
    return {.caller = [this] { return caller(); },
            .conditions = [this] { return conditions(); },
            .members = [this] { return view_for_history(); },
            .respond = [this](cluster::QueryHandle handle,
                              const Bytes& payload) { return respond(handle, payload); },
            .say =
                [this](Notice::Level level, const std::string& text) {
                    tell(Notice{level, text});
                },
            .changed = [this] { arm(); }};
}

hooks::Caller Agent::Parts::caller() const {
    hooks::Caller caller;
    caller.name = config.node.swim.name;
    // A hook has a directory of its own.
    std::error_code error;
    const std::filesystem::path whole = std::filesystem::absolute(config.api.path, error);
    caller.api = error || config.api.path.empty() ? config.api.path : whole.string();
    if (!node)
        return caller;
    caller.tags = node->tags();
    const election::LeaderView leads = node->leader(clock.now());
    if (const auto presumed = leads.presumed()) {
        caller.leader = presumed->name;
        caller.term = presumed->term;
    }
    if (leads.mode == election::Mode::Quorum)
        caller.quorum = leads.needed > 0 && leads.reachable >= leads.needed;
    return caller;
}

hooks::Conditions Agent::Parts::conditions() const {
    const election::LeaderView leads = node->leader(clock.now());
    hooks::Conditions conditions;
    conditions.leads = leads.self;
    // Who cannot lead need not wait to learn who does. A voter can, configured so or not.
    const bool votes =
        std::any_of(leads.voters.begin(), leads.voters.end(),
                    [this](const auto& voter) { return voter.name == config.node.swim.name; });
    conditions.leader_known = leads.leader.has_value() || (leads.mode == election::Mode::Quorum &&
                                                           !election_config.candidate && !votes);
    conditions.quorum =
        leads.mode == election::Mode::Quorum && leads.needed > 0 && leads.reachable >= leads.needed;
    // Who is silent is not there: of a large part that is cut off the failures come one by one.
    const NodeStats now = node->stats();
    api::Turnout there = turnout();
    there.alive -= std::min(there.alive, now.suspect);
    conditions.hears_nobody = now.hears_nobody;
    conditions.majority = !there.fewer_than_half();
    return conditions;
}

const std::vector<hooks::Spec>& Agent::Parts::hook_specs() const {
    return hooking.specs();
}

std::vector<hooks::HookStatus> Agent::Parts::hook_status() const {
    return hooking.status();
}

void Agent::Parts::dead_letters(
    const std::string& hook,
    std::function<void(const Result<std::vector<journal::DeadLetter>>&)> done) {
    journaling.dead(hook, std::move(done));
}

void Agent::Parts::replay_delivery(const std::string& hook, std::uint64_t seq) {
    hooking.replay(hook, seq);
}

void Agent::Parts::drop_delivery(const std::string& hook, std::uint64_t seq) {
    hooking.drop(hook, seq);
}

void Agent::Parts::test_hook(const std::string& hook,
                             std::function<void(const Result<hooks::HookTest>&)> done) {
    hooking.test(hook, done);
}

Result<api::Reloaded> Agent::Parts::reload() {
    if (!config.read_again)
        return Error{"this agent has no configuration that could be read again"};
    Result<Reading> reading = config.read_again();
    // A signal has nobody else to tell.
    const auto refuse = [this](Error error) {
        log.error(error.text);
        return error;
    };
    if (!reading)
        return refuse(reading.error());
    api::Reloaded reloaded;
    reloaded.changed = hooking.changes(reading->hooks);
    reloaded.needs_restart = std::move(reading->needs_restart);
    for (std::string& phrase : tag_changes(config.node.tags, reading->tags))
        reloaded.changed.push_back(std::move(phrase));
    if (reading->tags != config.node.tags) {
        const RequestId request = expect([](const RequestDone&) {});
        Result<Effects> effects = node->configure_tags(clock.now(), request, reading->tags);
        if (!effects) {
            requests.erase(request);
            return refuse(
                {"nothing was taken over, since the tags do not fit beside those that were set "
                 "while it ran: " +
                 effects.error().text});
        }
        perform(*std::move(effects));
        config.node.tags = reading->tags;
    }
    if (const std::optional<Error> error = hooking.configure(reading->hooks))
        return refuse(*error);
    if (reading->log_level != log.level()) {
        log.set_level(reading->log_level);
        reloaded.changed.push_back(std::string("log_level is ") + to_string(reading->log_level));
    }
    std::erase_if(config.entries, is_taken_over);
    std::copy_if(reading->entries.begin(), reading->entries.end(),
                 std::back_inserter(config.entries), is_taken_over);
    std::string text = "the configuration was read again: ";
    if (reloaded.changed.empty())
        text += "nothing has changed that is in use";
    for (const std::string& each : reloaded.changed)
        text += (&each == reloaded.changed.data() ? "" : ", ") + each;
    log.info(text);
    for (const std::string& each : reloaded.needs_restart)
        log.warn(each + " has changed, and is in use after a restart only");
    arm();
    return reloaded;
}

}  // namespace muster
