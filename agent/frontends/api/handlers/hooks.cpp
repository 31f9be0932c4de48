#include "agent/frontends/api/protocol/hooks.h"

#include <algorithm>
#include <set>
#include <utility>

#include "agent/frontends/api/handlers/all.h"
#include "agent/platform/format/secrets.h"

namespace muster::api {

namespace {

using DeadLetters = Result<std::vector<history::DeadLetter>>;

std::uint64_t whole_ms(Duration duration) {
    return static_cast<std::uint64_t>(std::max(duration, Duration::zero()) /
                                      std::chrono::milliseconds(1));
}

HookInfo hook_info(const hooks::Spec& spec, const hooks::HookStatus& status) {
    const bool is_open = status.breaker == hooks::CircuitBreaker::State::Open;
    return {.name = spec.name,
            .on = spec.on_text,
            .run = spec.arguments,
            .shell = spec.shell,
            .serf = spec.serf,
            .timeout_ms = whole_ms(spec.timeout),
            .retries = spec.retries,
            .concurrency = spec.concurrency,
            .queue = spec.queue,
            .waiting = status.waiting,
            .running = status.running,
            .done = status.done,
            .failed = status.failed,
            .given_up = status.given_up,
            .dead = status.dead,
            .skipped = status.skipped,
            .lost = status.lost,
            .breaker = to_string(status.breaker),
            .opens_in_ms = is_open ? whole_ms(status.opens_in) : 0,
            .oldest_ms = whole_ms(status.oldest),
            .last_status = status.last_status,
            .last_why = status.last_why,
            .last_output = status.last_output,
            .waiting_reason = status.waiting_reason,
            .last_skipped = status.last_skipped,
            .user = spec.user,
            .blocked_reason = status.blocked_reason};
}

void list_hooks(HookBackend& backend, NoBody, const Call<HooksReply>& call) {
    const std::vector<hooks::Spec>& specs = backend.hook_specs();
    const std::vector<hooks::HookStatus> statuses = backend.hook_status();
    HooksReply reply;
    for (std::size_t i = 0; i < std::min(specs.size(), statuses.size()); ++i)
        reply.hooks.push_back(hook_info(specs[i], statuses[i]));
    for (const auto& [name, letters] : backend.removed_hooks())
        reply.removed.push_back({name, letters});
    if (!call.caller().may_write())
        for (HookInfo& hook : reply.hooks)
            hook.run = format::hide_arguments(std::move(hook.run));
    call.reply(reply);
}

// Fails the call and returns false if there is no such hook.
bool require_hook(const HookBackend& backend, const Bytes& name, const UntypedCall& call) {
    for (const hooks::Spec& spec : backend.hook_specs())
        if (spec.name == name)
            return true;
    call.fail(unknown_hook_error(name));
    return false;
}

// The same, but also accepts a removed hook that has dead letters.
bool require_letters(const HookBackend& backend, const Bytes& name, const UntypedCall& call) {
    return backend.removed_hooks().contains(name) || require_hook(backend, name, call);
}

// `letters` is sorted by change. Several hooks can have a letter for one change, and those stay on
// one page, because the next page is requested by a change's number.
DeadLettersReply letters_page(const std::vector<history::DeadLetter>& letters,
                              const DeadLettersRequest& request) {
    const std::uint64_t limit =
        request.limit == 0 ? max_letters_per_page : std::min(request.limit, max_letters_per_page);
    DeadLettersReply page{.next = request.from};
    for (const history::DeadLetter& letter : letters) {
        const history::Delivery& delivery = letter.delivery;
        if (delivery.seq < request.from)
            continue;
        page.more = page.letters.size() >= limit && delivery.seq != page.letters.back().seq;
        if (page.more)
            break;
        page.letters.push_back({delivery.hook, delivery.seq, Bytes(to_string(delivery.kind)),
                                delivery.subject, delivery.event_ns, delivery.attempts,
                                letter.status, letter.why, letter.output, letter.at_ns,
                                letter.overtaken_by ? to_string(*letter.overtaken_by) : ""});
        page.next = delivery.seq + 1;
    }
    return page;
}

void list_dead_letters(HookBackend& backend, const DeadLettersRequest& request,
                       const Call<DeadLettersReply>& call) {
    if (!request.hook.empty() && !require_letters(backend, request.hook, call))
        return;
    backend.dead_letters(request.hook, call.then([call, request](const DeadLetters& letters) {
        letters ? call.reply(letters_page(*letters, request)) : call.fail(letters.error());
    }));
}

enum class LetterAction : std::uint8_t { Replay, Drop };

// Reads the dead letters first, so that the reply can say which of the numbers were among them.
template <LetterAction Action>
void change_letters(HookBackend& backend, const ChangeLettersRequest& request,
                    const Call<ChangeLettersReply>& call) {
    if (!require_letters(backend, request.hook, call))
        return;
    if (Action == LetterAction::Replay && backend.removed_hooks().contains(request.hook)) {
        return call.fail("hook " + request.hook +
                         " is no longer configured: restore it under that name and run `muster "
                         "reload` before you replay its dead letters");
    }
    backend.dead_letters(
        request.hook, call.then([&backend, call, request](const DeadLetters& letters) {
            if (const auto error = letters ? backend.outbox_error() : letters.error().text;
                !error.empty()) {
                return call.fail(error);
            }
            ChangeLettersReply reply;
            std::set<std::uint64_t> dead;
            for (const history::DeadLetter& letter : *letters) {
                // An overtaken letter could undo a newer event, so it runs only if it is named.
                if (Action == LetterAction::Replay && request.all && letter.overtaken_by)
                    reply.overtaken.push_back(letter.delivery.seq);
                else
                    dead.insert(letter.delivery.seq);
            }
            const std::set<std::uint64_t> named(request.seqs.begin(), request.seqs.end());
            for (const std::uint64_t seq : request.all ? dead : named) {
                if (dead.contains(seq))
                    ++reply.count;
                else
                    reply.not_dead.push_back(seq);
                if (Action == LetterAction::Drop)
                    backend.drop_delivery(request.hook, seq);  // also drops a waiting delivery
                else if (dead.contains(seq))
                    backend.replay_delivery(request.hook, seq);
            }
            backend.when_stored(call.then([call, reply](const Result<void>& outcome) {
                if (outcome)
                    return call.reply(reply);
                call.fail(outcome.error().text +
                          ": the change is queued, but would be lost if this agent restarted");
            }));
        }));
}

void test_hook(HookBackend& backend, const HookTestRequest& request,
               const Call<HookTestReply>& call) {
    if (!require_hook(backend, request.hook, call))
        return;
    backend.test_hook(request.hook, call.then([call](const Result<hooks::HookTest>& test) {
        test ? call.reply({test->status, test->why, test->output, test->warning})
             : call.fail(test.error());
    }));
}

void record_watch_report(HookBackend& backend, const WatchReport& report,
                         const Call<WatchReportReply>& call) {
    call.finish(backend.record_watch_report(call.caller().access().uid, report));
}

}  // namespace

void add_hook_handlers(Router& router, Backend& backend) {
    router.add(commands::hooks, list_hooks, backend.hooks);
    router.add(commands::hooks_dead, list_dead_letters, backend.hooks);
    router.add(commands::hooks_replay, change_letters<LetterAction::Replay>, backend.hooks);
    router.add(commands::hooks_drop, change_letters<LetterAction::Drop>, backend.hooks);
    router.add(commands::hooks_test, test_hook, backend.hooks);
    router.add(commands::watch_report, record_watch_report, backend.hooks);
}

}  // namespace muster::api
