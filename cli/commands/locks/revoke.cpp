// `muster revoke` ends the lease of a stuck holder.

#include <fmt/format.h>

#include "agent/platform/format/duration.h"
#include "cli/commands/locks/locks.h"
#include "cli/commands/locks/retry.h"
#include "cli/commands/locks/text.h"

namespace muster::cli {

namespace {

// Long enough for the longest lease, and then for the grace period of a new leader.
constexpr Duration max_revocation_time = std::chrono::minutes(3);

struct RevokeCommand final : Command {
    std::string name;
    std::string member;
    std::optional<std::uint64_t> token;
    bool no_wait = false;

    void declare(FlagSet& flags) override {
        flags.argument("NAME", name, "the lock").not_empty().required();
        flags.option("--member", "MEMBER", member, "only a holder on this member").not_empty();
        flags.option("--token", "TOKEN", token, "only the holder with this token").not_empty();
        flags.toggle("--no-wait", no_wait, "do not wait until the holder has lost the lock");
    }

    ExitStatus run(const Context& context) override {
        const Result<api::LocksReply> listing = context.request(commands::locks, {name});
        const Result<api::LockHolder> holder = listing ? only_holder(*listing) : listing.error();
        if (!holder)
            return context.fail(holder.error());
        const Result<api::LockReply> reply = revoke_until_gone(context, holder->token);
        if (!reply)
            return context.fail(reply.error());
        if (reply->state == locks::State::Kept) {
            return context.fail(fmt::format(
                "{} keeps {}, so it has no lease to revoke (see `muster unlock --help`)",
                holder->member, label()));
        }
        return report(context, *holder, *reply);
    }

    // A new leader may not know of the revocation, so it is repeated until the token is gone. The
    // result is Released if any leader has revoked it.
    Result<api::LockReply> revoke_until_gone(const Context& context, std::uint64_t held) const {
        const Clock::time_point deadline = Clock::now() + max_revocation_time;
        bool was_revoked = false;
        for (bool is_first = true;; is_first = false) {
            Result<api::LockReply> reply = request_until_handled(context, commands::lock_revoke,
                                                                 {name, held}, default_retry_time);
            if (!reply || reply->state == locks::State::Kept)
                return reply;
            was_revoked = was_revoked || reply->state == locks::State::Released;
            if (no_wait || reply->grace == Duration::zero()) {
                reply->state = was_revoked ? locks::State::Released : reply->state;
                return reply;
            }
            if (Clock::now() >= deadline) {
                return Error{"the holder may still have " + label() +
                             ", because the leader keeps changing (see `muster doctor`)"};
            }
            if (is_first && context.terminal().is_interactive()) {
                const Duration left = std::chrono::ceil<std::chrono::seconds>(reply->grace);
                context.warn("waiting up to " + format::duration_to_string(left) +
                             " for the holder to stop");
            }
            wait_for_input(-1, Clock::now() + locks::retry_interval);
        }
    }

    std::string label() const { return "lock \"" + name + "\""; }

    Result<api::LockHolder> only_holder(const api::LocksReply& listing) const {
        if (listing.locks.empty() || listing.locks.front().holders.empty())
            return Error{label() + " is not held (see `muster locks`)"};
        std::vector<api::LockHolder> holders = listing.locks.front().holders;
        std::erase_if(holders, [this](const api::LockHolder& each) {
            return (!member.empty() && each.member != member) || (token && each.token != *token);
        });
        if (holders.empty())
            return Error{label() + " has no such holder (see `muster locks`)"};
        if (holders.size() > 1) {
            return Error{fmt::format(
                "{} holders of {} match: choose one with --member or --token (see `muster locks`)",
                holders.size(), label())};
        }
        return holders.front();
    }

    ExitStatus report(const Context& context, const api::LockHolder& holder,
                      const api::LockReply& reply) const {
        const bool revoked = reply.state == locks::State::Released;
        if (context.json()) {
            return context.print(api::json_object([&](format::Encoder& json) {
                api::json_field(json, "revoked", revoked);
                json.text_field("member", holder.member);
                json.text_field("token", std::to_string(holder.token));
                api::json_field(json, "free_in_ms", reply.grace, api::Field::WholeMillis);
            }));
        }
        const std::string hold =
            fmt::format("{} on {} (token {})", label(), holder.member, holder.token);
        const Duration left = std::chrono::ceil<std::chrono::seconds>(reply.grace);
        const std::string within =
            left == Duration::zero() ? "" : " within " + format::duration_to_string(left);
        const std::string text = revoked
                                     ? fmt::format("revoked {}; its slot is free{}", hold, within)
                                     : hold + " has already ended";
        return context.print(format::printable(text) + "\n");
    }
};

}  // namespace

void add_revoke_command(CommandTable& table) {
    table.add<RevokeCommand>(
        {"revoke", Topic::Locks, "Take a lock away from a stuck holder",
         "revoke db-migrate\nrevoke backup --member web-3",
         "The holder loses the lock at its next renewal, and `muster lock` then terminates its "
         "command. The slot is granted again only after the holder has released it or its lease "
         "has ended. This command waits for that, for at most 3 minutes. With --no-wait, a "
         "crash of the leader can cancel the revocation unnoticed.\n\n"
         "Exits with code 1 unless exactly one holder matches. Use --token to spare a holder that "
         "took the lock after you listed it. For a kept hold, use `muster unlock`.\n\n"
         R"(JSON: {"revoked":true, "member":"n1", "token":"4294967298", "free_in_ms":0}. )"
         "`revoked` is false if the hold has just ended."});
}

}  // namespace muster::cli
