#include "cli/commands/keys/rotate.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cli/commands/hosts/evict.h"
#include "cli/commands/keys/fingerprint.h"
#include "cli/commands/keys/key_requests.h"
#include "cli/commands/keys/keygen.h"
#include "cli/flag_set.h"
#include "cli/table.h"

namespace muster::cli {

namespace {

class RotateKeys final : public ClientCommand {
public:
    void declare(FlagSet& flags) override {
        flags.toggle("--resume", resume_, "continue an unfinished rotation");
        flags.toggle("--force", force_,
                     "do not wait for members that do not respond or have just left");
        flags.toggle("--show", show_, "print the new key if a host needs it, and always in JSON");
        flags
            .option("--to", "FINGERPRINT", to_fingerprint_,
                    "the new key, if --resume cannot identify it")
            .needs("--resume");
        through_list_.declare(flags);
    }

    ExitStatus run_with(const Context& context, Client& client) override {
        if (const Result<bool> enrolled = is_enrolled(client); enrolled && *enrolled) {
            if (resume_) {
                report(context,
                       "there is nothing to resume: hosts finish a key change by themselves (see "
                       "`muster hosts`)\n",
                       "none");
                return ExitStatus::Done;
            }
            through_list_.yes = through_list_.yes || force_;
            return through_list_.run(context, client);
        }
        if (show_)
            context.terminal().protect_output();
        const Result<ExitStatus> status = rotate(context, client);
        return status ? *status : context.fail(status.error());
    }

private:
    using Kind = NextStep::Kind;
    static constexpr int max_attempts = 3;  // per step, because packets can be lost

    static std::string describe(Kind step) {
        return step == Kind::Install ? "installing the new key"
               : step == Kind::Use   ? "switching to the new key"
                                     : "removing the old key";
    }

    static std::string postponed_text(std::span<const Bytes> left) {
        return "stopped: " + name_list(left) + " left in the last " +
               std::to_string(reboot_time.count()) +
               " minutes, and may be rebooting. Nothing was changed.\n"
               "A rotation would lock out each such host. Wait for it to return, remove it with\n"
               "`muster force-leave --prune`, or add --force.\n";
    }

    Result<ExitStatus> rotate(const Context& context, Client& client);
    Result<void> perform(const Context& context, Client& client, Kind step);
    std::string done_text(std::span<const Bytes> skipped, std::span<const Bytes> absent) const;
    std::string stopped_text(const NextStep& step) const;
    // Prints `text`, or a line of JSON. A failed write does not interrupt the rotation.
    void report(const Context& context, const std::string& text, std::string_view step,
                std::span<const Bytes> waiting = {}) const;

    bool resume_ = false;
    bool force_ = false;
    bool show_ = false;
    std::string to_fingerprint_;
    KeyChange through_list_;
    Rotation rotation_;
    Bytes known_primary_;  // see member_keys()
};

Result<ExitStatus> RotateKeys::rotate(const Context& context, Client& client) {
    Result<std::vector<MemberKeys>> members = request_member_keys(client, {});
    if (!members)
        return members.error();
    if (resume_) {
        const Result<std::optional<Rotation>> found = find_rotation(*members, to_fingerprint_);
        if (!found)
            return found.error();
        if (!*found) {
            report(context, "no rotation is in progress: there is only one key\n", "none");
            return ExitStatus::Done;
        }
        rotation_ = **found;
    } else {
        const Result<Bytes> from = begin_rotation(*members);
        if (!from)
            return from.error();
        const Result<api::MembersReply> list = client.members();
        if (!list)
            return list.error();
        if (const auto left = recently_left(*list, Duration(wall_now()));
            !left.empty() && !force_) {
            report(context, postponed_text(left), "stopped", left);
            return ExitStatus::NotReached;
        }
        rotation_ = {*from, make_successor(*from, random_key)};
    }
    warn_of_lockout(context, absent_members(*members, force_), "by a rotation");
    report(context,
           fmt::format("rotating from key {} to key {}\n", fingerprint(rotation_.from),
                       fingerprint(rotation_.to)),
           "begin");
    Kind previous = Kind::Done;
    for (int attempt = 1;; ++attempt) {
        members = request_member_keys(client, known_primary_);
        if (!members)
            return members.error();
        const NextStep step = next_step(rotation_, *members, force_);
        if (step.kind == Kind::Done) {
            report(context, done_text(step.members, absent_members(*members)), "done",
                   step.members);
            return ExitStatus::Done;
        }
        if (step.kind != std::exchange(previous, step.kind))
            attempt = 1;
        // Only live members are queried, so a retry cannot help if the silent ones have failed.
        const bool can_retry =
            step.kind != Kind::Wait || std::ranges::any_of(*members, [](const auto& member) {
                return member.status == api::MemberStatus::Alive && !member.keys;
            });
        if (attempt > max_attempts || !can_retry) {
            report(context, stopped_text(step), "stopped", step.members);
            return ExitStatus::NotReached;
        }
        if (step.kind == Kind::Wait)
            continue;
        if (auto result = perform(context, client, step.kind); !result)
            return result.error();
    }
}

Result<void> RotateKeys::perform(const Context& context, Client& client, Kind step) {
    const KeyCommand& command = step == Kind::Install ? commands::install_key
                                : step == Kind::Use   ? commands::use_key
                                                      : commands::remove_key;
    const Result<KeyOutcome> outcome =
        request_keys(client, &command, step == Kind::Remove ? rotation_.from : rotation_.to);
    if (!outcome)
        return outcome.error();
    if (step == Kind::Use && !outcome->error)
        known_primary_ = rotation_.to;
    const api::KeysReply& reply = outcome->reply;
    std::string text =
        fmt::format("{}: {} of {}\n", describe(step), success_count(reply), reply.members);
    for (const auto& [name, message] : reply.messages)
        text += "  " + format::printable(name) + ": " + format::printable(message) + "\n";
    report(context, text, to_string(step), reply.silent.value_or(std::vector<Bytes>()));
    return {};
}

std::string RotateKeys::done_text(std::span<const Bytes> skipped,
                                  std::span<const Bytes> absent) const {
    std::string text = fmt::format("done: the primary key is {}, and {} was removed\n",
                                   fingerprint(rotation_.to), fingerprint(rotation_.from));
    if (skipped.empty() && absent.empty())
        return text;
    if (!skipped.empty()) {
        text += name_list(skipped) +
                " did not confirm the new key and cannot communicate without it.\n";
    }
    if (!absent.empty()) {
        text += name_list(absent) + (absent.size() == 1 ? " is" : " are") +
                " not in the cluster and cannot rejoin without the new key.\n";
    }
    // The key is printed only on request, to keep it out of terminal scrollback.
    return text + "On each such host, run this as root before the agent starts:\n    printf '[\"" +
           (show_ ? rotation_.to : "KEY") +
           "\"]' | install -m 600 -o muster /dev/stdin -T KEYRING_FILE\n"
           "Replace muster with the agent's user if it does not run under musterd.service.\n"
           "If the host has encrypt_key or MUSTER_ENCRYPT_KEY, put the key there instead.\n" +
           (show_ ? "" : "To get KEY, run `muster keys list` on a member.\n");
}

std::string RotateKeys::stopped_text(const NextStep& step) const {
    const std::string cause =
        step.kind == Kind::Wait ? "no key list from " : describe(step.kind) + " failed on ";
    return "stopped: " + cause + name_list(step.members) + "\n" +
           (force_ ? "" : "All members can still communicate: no key in use was removed.\n") +
           (step.kind == Kind::Wait
                ? "An enrolled member sends no key list. In that case, enrol this host too.\n"
                : "") +
           "Repair each member named above, or remove it with `muster force-leave --prune`. Then "
           "run:\n"
           "    muster keys rotate --resume\n";
}

void RotateKeys::report(const Context& context, const std::string& text, std::string_view step,
                        std::span<const Bytes> waiting) const {
    const auto write_json = [&](format::JsonEncoder& json) {
        json.text_field("step", step);
        for (const auto& [name, key] :
             {std::pair("from", &rotation_.from), {"to", &rotation_.to}}) {
            api::json_field(json, name, key->empty() ? "" : fingerprint(*key),
                            api::Field::JsonNullIfEmpty);
        }
        json.text_list_field("waiting", waiting);
        if (show_ && !rotation_.to.empty())
            json.text_field("key", rotation_.to);
    };
    context.print(context.json() ? api::json_object(write_json) : text);
}

}  // namespace

void add_rotate_command(CommandTable& table) {
    table.add<RotateKeys>(
        {"keys rotate", Topic::Agent, "Replace the cluster's key with a new one", "keys rotate",
         "On a host with an identity, this works like `muster evict` without evicting anyone. It "
         "needs the admin key, and hosts that are down catch up by themselves. Anyone with a copy "
         "of an identity can fetch the new key too. The rest of this text is about a shared "
         "keyring.\n\n"
         "Installs a new key, makes it the primary key and removes the old one. Each step "
         "waits for all members that have not left. Exits with code 3 if the rotation "
         "stops early. Any member can then resume it. Run one rotation at a time.\n\n"
         "A stopped rotation names the members that did not confirm, which may have failed. It "
         "does not roll back, and all members can still communicate. --force cuts off those that "
         "do not respond, and prints how to give them the new key. A rotation does not begin "
         "within 15 minutes after a member has left, because it may be rebooting. A member that "
         "has been away for longer cannot rejoin until you give it the new key.\n\n"
         "--to is needed only for a key that this command did not generate. The JSON has "
         "one line per step, and --show adds `key`.\n\n"
         R"(JSON: {"step":"install", "from":"1a2b3c4d", "to":"5e6f7a8b", "waiting":[]})"});
}

}  // namespace muster::cli
