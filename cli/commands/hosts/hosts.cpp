#include "cli/commands/hosts/hosts.h"

#include <algorithm>

#include "agent/features/hosts/identity.h"
#include "cli/commands/hosts/admin.h"
#include "cli/commands/hosts/enrol.h"
#include "cli/commands/hosts/evict.h"
#include "cli/member_versions.h"
#include "cli/table.h"

namespace muster::cli {

namespace {

using hosts::HostState;

const char* host_note(const api::HostInfo& host) {
    if (host.state == HostState::Unlisted)
        return "not in the list; invite it, or the next key change cuts it off";
    if (host.state == HostState::Conflict)
        return "run `muster keys rotate` to merge the lists";
    if (host.state == HostState::Behind && !host.answered)
        return "catches up when it returns";
    if (host.state != HostState::Unknown)
        return "";
    if (host.status == to_string(api::MemberStatus::Alive)) {
        return "no answer; its TCP port is closed, it is not enrolled, or it has evicted this host "
               "(see `muster doctor --all`)";
    }
    return host.status.empty() ? "invited, but not a member" : "no answer";
}

std::string hosts_text(const api::HostsReply& reply, const format::TextMap& versions = {}) {
    std::vector<Row> rows{{"NAME", "STATUS", "LIST", "KEY"}};
    if (!versions.empty())
        rows.front().emplace_back("VERSION");
    rows.front().emplace_back("NOTE");
    for (const api::HostInfo& host : reply.hosts) {
        rows.push_back({format::printable(host.name), host.status.empty() ? "-" : host.status,
                        format::printable(host.state.text), host.key.empty() ? "-" : host.key});
        if (const auto version = versions.find(host.name); !versions.empty()) {
            rows.back().push_back(version != versions.end() ? format::printable(version->second)
                                                            : "-");
        }
        if (*host_note(host) != '\0')
            rows.back().emplace_back(host_note(host));
    }
    return render_table(rows);
}

// As with a shared keyring, only the members that have not left count.
bool must_have_key(const api::HostInfo& host) {
    return !host.status.empty() && host.status != to_string(api::MemberStatus::Left);
}

bool all_have_key(const api::HostsReply& reply) {
    return std::ranges::all_of(reply.hosts, [&](const api::HostInfo& host) {
        return !must_have_key(host) || (host.answered && host.key == reply.key);
    });
}

// Has the fields of `keys status` with a shared keyring.
std::string host_keys_json(const api::HostsReply& reply) {
    return api::json_object([&](format::JsonEncoder& json) {
        json.boolean_field("agree", all_have_key(reply));
        json.key("members");
        json.begin_list(0);
        for (const api::HostInfo& host : reply.hosts) {
            if (!must_have_key(host))
                continue;
            const std::uint64_t keys = host.state == HostState::Changing ? 2 : 1;
            json.begin_map(0);
            json.text_field("name", host.name);
            json.text_field("status", host.status);
            api::json_field(json, "primary", host.key, api::Field::JsonNullIfEmpty);
            api::json_field(json, "keys", host.key.empty() ? std::nullopt : std::optional(keys));
            json.boolean_field("asked", host.is_listed());
            json.boolean_field("answered", host.answered);
            json.end_map();
        }
        json.end_list();
    });
}

struct HostTable {
    api::HostsReply reply = {};
    format::TextMap versions = {};  // see differing_versions()

    api::Fields fields() {
        api::Fields all = reply.fields();
        all.emplace_back("Versions", "versions", versions, api::Field::JsonOmitIfEmpty);
        return all;
    }
};

struct ListHosts final : MusterdCommand {
    ExitStatus run_with(const Context& context, Client& client) override {
        const auto reply = request_hosts(client, {.refresh = true, .wait = true});
        if (!reply)
            return context.fail(reply.error());
        // A listed host that has just not answered would only delay the table.
        std::vector<Bytes> reachable;
        for (const api::HostInfo& host : reply->hosts) {
            if (host.status == to_string(api::MemberStatus::Alive) &&
                (host.answered || !host.is_listed())) {
                reachable.push_back(host.name);
            }
        }
        const HostTable table{*reply, differing_versions(context, std::move(reachable))};
        return context.print(context.json() ? api::to_json(table)
                                            : hosts_text(table.reply, table.versions));
    }
};

class InviteHost final : public MusterdCommand {
public:
    void declare(FlagSet& flags) override {
        flags.argument("NAME", name_, "the new host's member name")
            .required()
            .check(check_host_name);
        flags.toggle("--readmit", readmit_, "admit the host even if it was evicted");
        flags.toggle("--unless-evicted", unless_evicted_, "has no effect: this is the default")
            .excludes("--readmit")
            .is_hidden = true;
        declare_admin_key(flags, admin_key_);
    }

    ExitStatus run_with(const Context& context, Client& client) override {
        Result<Admin> admin = Admin::open(context, client, admin_key_, {});
        if (const Result<void> listed = admin ? add_to_list(context, *admin) : admin.error();
            !listed) {
            return context.fail(listed.error());
        }
        const Result<std::vector<Endpoint>> seeds = choose_seeds(client, admin->contents());
        if (!seeds)
            return context.fail(seeds.error());
        const std::string line = hosts::write_identity(
            {name_, hosts::derive_host_key(admin->key(), name_, admin->contents().counter(name_)),
             *seeds});
        context.terminal().protect_output();
        if (context.terminal().is_interactive())
            context.warn("keep this line secret, and pass it to `muster enrol` on " + name_);
        if (!context.json())
            return context.print(line + "\n");
        return context.print(api::json_object([&](format::JsonEncoder& json) {
            json.text_field("name", name_);
            json.text_field("identity", line);
        }));
    }

private:
    // Waits until the hosts that answer have stored the list. An invitation that loses to a
    // simultaneous change is repeated.
    Result<void> add_to_list(const Context& context, Admin& admin) const {
        const auto lags = [](const api::HostInfo& host) {
            return host.answered &&
                   (host.state == HostState::Behind || host.state == HostState::Saving);
        };
        const auto may_have_stored = [](const api::HostInfo& host) {
            return host.state == HostState::Current || host.state == HostState::Changing;
        };
        const Clock::time_point give_up = Clock::now() + std::chrono::minutes(1);
        constexpr std::chrono::seconds time_to_store{5};
        // Even if the name is listed, the hosts may still be storing another command's change.
        Clock::time_point confirm_by = Clock::now() + time_to_store;
        while (Clock::now() < give_up) {
            const auto& all = admin.status().hosts;
            Result<void> result;
            if (admin.contents().is_evicted(name_) && !readmit_) {
                return Error{name_ +
                             " was evicted (to admit it again, add --readmit, and follow \"Readmit "
                             "a host\" in security.md)"};
            }
            if (!admin.contents().is_listed(name_)) {
                const auto published =
                    admin.publish(hosts::with_host(admin.contents(), name_, new_key()));
                result = published ? admin.read({.wait = *published}) : published.error();
                confirm_by = Clock::now() + time_to_store;
            } else if (std::ranges::none_of(all, lags)) {
                return {};
            } else if (Clock::now() < confirm_by) {
                result = admin.poll();
            } else if (std::ranges::none_of(all, may_have_stored)) {
                return Error{
                    "no host has stored the invitation: check the disk with `muster info`, and try "
                    "again"};
            } else {
                context.warn(
                    "warning: some hosts have not stored the list yet (see `muster hosts`)");
                return {};
            }
            if (!result)
                return result;
        }
        return Error{"other commands keep changing the host list: try again"};
    }

    Result<std::vector<Endpoint>> choose_seeds(Client& client, const hosts::Contents& list) const {
        const Result<api::MembersReply> reply = client.members();
        if (!reply)
            return reply.error();
        std::vector<Endpoint> seeds;
        for (const api::MemberInfo* member : by_name(reply->members)) {
            if (member->status == api::MemberStatus::Alive && member->name != name_ &&
                list.is_listed(member->name)) {
                seeds.insert(member->self == true ? seeds.begin() : seeds.end(),
                             member->endpoint.plain());
            }
        }
        seeds.resize(std::min(seeds.size(), hosts::max_identity_seeds));
        return seeds;
    }

    std::string name_;
    std::string admin_key_ = default_admin_key;
    bool readmit_ = false;
    bool unless_evicted_ = false;
};

}  // namespace

ExitStatus show_host_keys(const Context& context, Client& client) {
    const Result<api::HostsReply> reply = request_hosts(client, {.refresh = true, .wait = true});
    if (!reply)
        return context.fail(reply.error());
    return context.print(context.json() ? host_keys_json(*reply) : hosts_text(*reply),
                         all_have_key(*reply) ? ExitStatus::Done : ExitStatus::No);
}

void add_host_commands(CommandTable& table) {
    add_init_command(table);
    table.add<InviteHost>(
        {"invite", Topic::Hosts, "Add a host to the list, and print its identity",
         "invite n2 | ssh n2 muster enrol\ninvite n2 > n2.identity",
         "The identity is a lasting secret: whoever has it can join as NAME until NAME is "
         "evicted. Repeating the command changes nothing, and prints an identity with the same "
         "secret. An evicted name is refused without --readmit, which gives it a new secret. At "
         "most 256 hosts can be listed.\n\n"
         R"(JSON: {"name":"n2", "identity":"muster-identity-1:..."})"});
    add_enrol_command(table);
    table.add<ListHosts>(
        {"hosts", Topic::Hosts, "Show who is listed, and who has the current key", "hosts",
         "LIST is current if the host has stored this agent's list, changing during a key change, "
         "and saving until the list is on its disk. It is behind if the host has an older list, "
         "conflict after two separate evictions, and unknown if the host has not answered. A "
         "member that was never invited is unlisted, and one that is being removed is evicted. KEY "
         "is the fingerprint of the gossip key. LIST and KEY show a host's last answer, which may "
         "be old. While the hosts run different versions of musterd, the column VERSION shows "
         "them.\n\n"
         R"(JSON: {"enrolled":true, "self":"n1", "key":"1a2b3c4d", "key_changes":0, "hosts":[)"
         R"({"name":"n1", "state":"current", "status":"alive", "key":"1a2b3c4d", "answered":true}]}. )"
         R"(While the versions differ, it adds "versions": {"n1":"..."}.)"});
    add_evict_command(table);
}

}  // namespace muster::cli
