// `muster revoke` ends the lease of a stuck holder.

#include "agent/platform/format/duration.h"
#include "cli/commands/locks/locks.h"
#include "cli/commands/locks/retry.h"
#include "cli/commands/locks/text.h"

namespace muster::cli {

namespace {

struct RevokeCommand final : Command {
    std::string name;
    std::string member;
    std::optional<std::uint64_t> token;

    void declare(FlagSet& flags) override {
        flags.argument("NAME", name, "the lock").not_empty().required();
        flags.option("--member", "MEMBER", member, "only a holder on this member").not_empty();
        flags.option("--token", "TOKEN", token, "only the holder with this token").not_empty();
    }

    ExitStatus run(const Context& context) override {
        const Result<api::LocksReply> listing = context.request(commands::locks, {name});
        const Result<api::LockHolder> holder = listing ? only_holder(*listing) : listing.error();
        if (!holder)
            return context.fail(lock_error_text(holder.error()));
        const Result<api::LockReply> reply = request_until_handled(
            context, commands::lock_revoke, {name, holder->token}, default_retry_time);
        if (!reply)
            return context.fail(reply.error());
        if (reply->state == locks::State::Kept) {
            return context.fail(holder->member + " keeps " + label() +
                                ", so it has no lease to revoke (see `muster unlock --help`)");
        }
        return report(context, *holder, *reply);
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
            return Error{std::to_string(holders.size()) + " holders of " + label() +
                         " match: choose one with --member or --token (see `muster locks`)"};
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
            label() + " on " + holder.member + " (token " + std::to_string(holder.token) + ")";
        const Duration left = std::chrono::ceil<std::chrono::seconds>(reply.grace);
        const std::string text = revoked ? "revoked " + hold + "; its slot is free within " +
                                               format::duration_to_string(left)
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
         "has ended.\n\n"
         "Exits with code 1 unless exactly one holder matches. Use --token to spare a holder that "
         "took the lock after you listed it. For a kept hold, use `muster unlock`.\n\n"
         R"(JSON: {"revoked":true, "member":"n1", "token":"4294967298", "free_in_ms":9500}. )"
         "`revoked` is false if the hold has just ended."});
}

}  // namespace muster::cli
