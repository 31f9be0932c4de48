#include "cli/commands/hosts/evict.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/frontends/api/protocol/leader.h"
#include "cli/commands/leader.h"
#include "cli/table.h"
#include "swim/base/shell_words.h"

namespace muster::cli {

namespace {

constexpr auto confirmation_timeout = std::chrono::seconds(15);

bool is_alive(const api::HostInfo& host) {
    return host.status == to_string(api::MemberStatus::Alive);
}

template <class Predicate>
std::vector<Bytes> hosts_where(const Admin& admin, const Predicate& matches) {
    std::vector<Bytes> names;
    for (const api::HostInfo& host : admin.status().hosts)
        if (matches(host))
            names.push_back(host.name);
    return names;
}

std::vector<Bytes> hosts_in(const Admin& admin, hosts::HostState state) {
    return hosts_where(admin, [state](const api::HostInfo& host) { return host.state == state; });
}

// Carries out one KeyChange.
class KeyChangeRun {
public:
    KeyChangeRun(const KeyChange& change, const Context& context, Admin& admin,
                 api::LeaderReply election, bool is_member)
        : change_(change),
          context_(context),
          admin_(admin),
          election_(std::move(election)),
          is_member_(is_member),
          first_key_(admin.status().key) {}

    Result<ExitStatus> run() {
        if (auto result = check_name(); !result)
            return result.error();
        if (auto result = confirm(); !result)
            return result.error();
        if (auto result = await_earlier_change(); !result)
            return result.error();
        if (auto result = replace_key(); !result) {
            return Error{result.error().text +
                         (has_published_ ? "; the key change continues (see `muster hosts`)" : "")};
        }
        return report();
    }

private:
    void progress(const std::string& text) const {
        if (!context_.json())
            context_.print(text + "\n");
    }

    bool is_voter(BytesView name) const {
        return std::ranges::any_of(election_.voters,
                                   [&](const auto& voter) { return voter.name == name; });
    }

    Result<void> check_name() const {
        const Bytes& name = change_.evicted;
        if (name == admin_.status().self)
            return Error{"a host cannot evict itself: run this command on another member"};
        const auto was_invited = [&](const hosts::List& list) {
            return list.contents.counter(name) > 0;
        };
        if (name.empty() || is_member_ || std::ranges::any_of(admin_.lists(), was_invited))
            return {};
        return Error{"no host named '" + name +
                     "' was ever invited, or is a member (see `muster hosts`; to lock out every "
                     "host that is not invited, run `muster keys rotate`)"};
    }

    // Returns true if the voters that are not evicted form a majority once they are all up.
    bool others_can_elect() const {
        const auto can_return = [this](const api::LeaderReply::Voter& voter) {
            return voter.name != change_.evicted && !admin_.contents().is_evicted(voter.name);
        };
        const auto others =
            static_cast<std::uint64_t>(std::ranges::count_if(election_.voters, can_return));
        return others >= election_.needed;
    }

    // Returns true if this evicts a voter without which the others can never form a majority.
    bool ends_majority_for_good() const {
        return is_voter(change_.evicted) && !admin_.contents().is_evicted(change_.evicted) &&
               !others_can_elect();
    }

    // These are only warnings, because an intruder can cause each of them.
    std::vector<std::string> warnings() const {
        const std::vector<Bytes> cut_off = hosts_where(admin_, [this](const api::HostInfo& host) {
            return is_alive(host) && host.name != change_.evicted && !host.answered &&
                   host.state != hosts::HostState::Evicted;
        });
        std::vector<std::string> all;
        if (!cut_off.empty()) {
            all.push_back("the new key will cut off " + name_list(cut_off) +
                          ", which did not answer with an identity (a closed TCP port also causes "
                          "that: see `muster hosts` and `muster doctor --all`)");
        }
        const auto stays = [&](const api::LeaderReply::Voter& voter) {
            return voter.reachable && voter.name != change_.evicted &&
                   !std::ranges::contains(cut_off, voter.name);
        };
        const auto left =
            static_cast<std::uint64_t>(std::ranges::count_if(election_.voters, stays));
        if (left < election_.needed && election_.reachable >= election_.needed) {
            all.push_back(
                fmt::format("only {} of {} voters will remain, so there will be no leader and no "
                            "locks (add or remove a voter first)",
                            left, election_.voters.size()));
        } else if (ends_majority_for_good()) {
            all.push_back("without " + format::printable(change_.evicted) +
                          ", too few voters will remain for a leader, even if all others return "
                          "(start it and change the voters first; if it is lost, see "
                          "\"Recover from a lost majority\" in docs/maintain.md)");
        }
        return all;
    }

    Result<void> confirm() const {
        const std::vector<std::string> all = warnings();
        for (const std::string& warning : all)
            context_.warn("warning: " + warning);
        if (all.empty() || change_.yes ||
            (change_.admin_key != "-" && context_.terminal().confirm("Continue? [y/N] "))) {
            return {};
        }
        return Error{"nothing was changed (add --yes to continue in spite of the warnings)"};
    }

    Result<void> await_earlier_change() {
        const auto is_changing = [this] {
            return std::ranges::contains(hosts_in(admin_, hosts::HostState::Changing),
                                         admin_.status().self);
        };
        if (is_changing())
            progress("waiting for the previous key change to end");
        Result<void> result;
        while (result && is_changing())
            result = admin_.poll();
        return result;
    }

    bool needs_new_key() const {
        const auto adds_eviction = [this](const hosts::List& list) {
            return !admin_.contents().has_evictions_of(list.contents) ||
                   (list.contents.is_listed(change_.evicted) &&
                    list.contents.counter(change_.evicted) >=
                        admin_.contents().counter(change_.evicted));
        };
        return (change_.evicted.empty() ? !has_published_
                                        : admin_.contents().counter(change_.evicted) == 0) ||
               std::ranges::any_of(admin_.lists(), adds_eviction);
    }

    std::vector<Bytes> unconfirmed(bool only_reachable) const {
        return hosts_where(admin_, [&](const api::HostInfo& host) {
            return host.is_listed() && host.state != hosts::HostState::Current &&
                   (!only_reachable || is_alive(host) || host.answered);
        });
    }

    // A list that conflicts with the new one is merged at once, because the cluster would split.
    Result<void> replace_key() {
        const Clock::time_point give_up = Clock::now() + 4 * confirmation_timeout;
        Clock::time_point deadline = Clock::now() + confirmation_timeout;
        while (needs_new_key() || (Clock::now() < deadline && !unconfirmed(true).empty())) {
            if (Clock::now() >= give_up)
                return Error{"other commands keep changing the host list: try again"};
            if (needs_new_key()) {
                const Result<bool> published = admin_.publish(
                    hosts::with_new_key(admin_.lists(), change_.evicted, new_key(), new_key()));
                if (!published)
                    return published.error();
                if (*published) {
                    has_published_ = true;
                    deadline = Clock::now() + confirmation_timeout;
                    progress("switching to a new key, which takes 7 s");
                }
            }
            if (auto result = admin_.poll(); !result)
                return result;
            if (!has_published_) {
                if (auto result = await_earlier_change(); !result)
                    return result;
            }
        }
        return {};
    }

    std::string remaining_steps() const {
        const std::string name = format::printable(change_.evicted);
        std::string text = "What is left to do:\n";
        if (is_voter(change_.evicted) && others_can_elect()) {
            text += "  - Once the other voters have a leader, run `muster voters remove " +
                    shell_argument(change_.evicted, "--forward") + "`, and add another voter.\n";
        } else if (is_voter(change_.evicted)) {
            text +=
                "  - Too few voters remain for a leader. Follow "
                "\"Recover from a lost majority\" in docs/maintain.md.\n";
        }
        if (!election_.voters.empty()) {
            text += fmt::format(
                "  - If `muster locks` shows a hold that {} kept, release it with `muster unlock "
                "LOCK {}`.\n",
                name, shell_option("--member", change_.evicted));
        } else {
            text += "  - If an agent still runs as " + name +
                    ", stop it. It exits by itself only once it reaches a member.\n";
        }
        return text + "  - Replace the other secrets that " + name +
               " could read, such as rpc_auth and consul_token.\n";
    }

    ExitStatus report() const {
        const std::vector<Bytes> waiting = unconfirmed(/*only_reachable=*/false);
        const ExitStatus status = waiting.empty() ? ExitStatus::Done : ExitStatus::NotReached;
        if (context_.json()) {
            const auto write = [&](format::JsonEncoder& json) {
                json.text_field("step", waiting.empty() ? "done" : "stopped");
                if (!change_.evicted.empty())
                    json.text_field("evicted", change_.evicted);
                json.text_field("from", first_key_);
                json.text_field("to", admin_.status().key);
                json.text_list_field("waiting", waiting);
            };
            return context_.print(api::json_object(write), status);
        }
        std::string text = change_.evicted.empty()
                               ? "done"
                               : format::printable(change_.evicted) +
                                     (has_published_ ? " is evicted" : " was already evicted");
        text += ": the key is " + admin_.status().key + "\n";
        if (!waiting.empty()) {
            text += "not confirmed by " + name_list(waiting) +
                    ". A host accepts the old key until it reaches a member and catches up (see "
                    "`muster hosts`). Evict a name that is no longer used.\n";
        }
        if (!unconfirmed(/*only_reachable=*/true).empty()) {
            text +=
                "If a host is running, its TCP port may be closed (see `muster doctor --all`).\n";
        }
        return context_.print(text + (change_.evicted.empty() ? "" : remaining_steps()), status);
    }

    const KeyChange& change_;
    const Context& context_;
    Admin& admin_;
    const api::LeaderReply election_;
    const bool is_member_;  // the agent lists the host to evict, with any status
    const Bytes first_key_;
    bool has_published_ = false;
};

struct EvictHost final : MusterdCommand {
    KeyChange change;

    void declare(FlagSet& flags) override {
        flags.argument("MEMBER", change.evicted, "the host to evict").required().not_empty();
        change.declare(flags);
    }
    ExitStatus run_with(const Context& context, Client& client) override {
        return change.run(context, client);
    }
};

}  // namespace

void KeyChange::declare(FlagSet& flags) {
    flags.toggle("--yes", yes, "do not ask, even if members are cut off or voters are lost");
    declare_admin_key(flags, admin_key);
}

ExitStatus KeyChange::run(const Context& context, Client& client) const {
    Result<Admin> admin = Admin::open(context, client, admin_key, {.refresh = true, .wait = true});
    if (!admin)
        return context.fail(admin.error());
    // The reply about the hosts omits a member that has left and is not in the host list.
    const Result<api::MembersReply> members = client.members();
    if (!members)
        return context.fail(members.error());
    const bool is_member = std::ranges::any_of(
        members->members, [this](const auto& each) { return each.name == evicted; });
    // An agent without an election has no voters to warn about.
    const Result<api::Outcome<api::LeaderReply>> election = client.exchange(commands::leader);
    api::LeaderReply voters = election ? election->reply : api::LeaderReply();
    for (api::LeaderReply::Voter& voter : voters.voters) {
        if (voter.reachable && !is_reachable(voter, *members)) {
            voter.reachable = false;
            --voters.reachable;
        }
    }
    const Result<ExitStatus> status =
        KeyChangeRun(*this, context, *admin, std::move(voters), is_member).run();
    return status ? *status : context.fail(status.error());
}

void add_evict_command(CommandTable& table) {
    table.add<EvictHost>(
        {"evict", Topic::Hosts, "Remove a host, and replace the key that it knows", "evict n3",
         "Run it on any other member, with the admin key. The host may be running, or may have "
         "failed or left. The eviction takes about 7 s, and no agent restarts. It needs your "
         "confirmation, or --yes, if the new key would cut off live members that do not answer "
         "with an identity, or if the voters would lose their majority or could never regain "
         "it.\n\n"
         "If other invited hosts have not confirmed the new key, for example because they are shut "
         "down, the command names them and exits with code 3. The eviction still holds, and those "
         "hosts catch up when they return.\n\n"
         R"(JSON: {"step":"done", "evicted":"n3", "from":"1a2b3c4d", "to":"5e6f7a8b", "waiting":[]})"});
}

}  // namespace muster::cli
