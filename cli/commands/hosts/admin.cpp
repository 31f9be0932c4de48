#include "cli/commands/hosts/admin.h"

#include <algorithm>
#include <thread>

#include "agent/features/hosts/identity.h"
#include "agent/frontends/api/protocol/status.h"
#include "agent/platform/format/saved_text.h"
#include "agent/platform/os/read_file.h"
#include "cli/commands/keys/keygen.h"

namespace muster::cli {

namespace {

Result<swim::Key> read_admin_key(const Context& context, const std::string& path) {
    constexpr std::size_t max_size = 1024;
    const Result<std::string> text =
        path == "-" ? context.terminal().in(max_size) : os::read_file(path, max_size);
    if (!text) {
        return Error{text.error().text +
                     " (this command needs the admin key that `muster init` wrote: run it as root "
                     "on that host, or pass the key with --admin-key)"};
    }
    const std::string line = format::decode_saved_text(*text);
    Result<swim::Key> key = swim::Key::from_base64(format::trim(line));
    if (!key) {
        return Error{(path == "-" ? "standard input" : path) +
                     " does not hold an admin key: use the file that `muster init` wrote"};
    }
    return key;
}

}  // namespace

swim::Key new_key() {
    return *swim::Key::from_bytes(random_key());
}

std::string check_host_name(const std::string& name) {
    if (name.empty() || name.size() > swim::max_name)
        return "a name must have 1 to " + std::to_string(swim::max_name) + " bytes";
    if (format::printable(name) != name || format::trim(name) != name)
        return "a name must be printable text, without white space at either end";
    return "";
}

Result<bool> is_enrolled(Client& client) {
    if (!client.extended())
        return false;
    const Result<api::StatsReply> stats = client.call(commands::stats);
    if (!stats)
        return stats.error();
    return stats->sections.contains("hosts");
}

Result<api::HostsReply> request_hosts(Client& client, const api::HostsRequest& request) {
    const Result<bool> enrolled = is_enrolled(client);
    if (!enrolled)
        return enrolled.error();
    if (!*enrolled) {
        return Error{
            "this agent has no identity: run `muster init` on the first host, or `muster enrol` on "
            "another, and then restart musterd"};
    }
    Result<api::HostsReply> reply = client.call(commands::hosts, request);
    if (reply && reply->lists.empty())
        return Error{"this agent has not received the host list yet (see `muster doctor`)"};
    return reply;
}

void declare_admin_key(FlagSet& flags, std::string& path) {
    flags
        .option("--admin-key", "FILE", path,
                "the admin key (default: /root/muster-admin.key); - reads standard input")
        .not_empty();
}

Result<Admin> Admin::open(const Context& context, Client& client, const std::string& path,
                          const api::HostsRequest& request) {
    if (const auto listed = request_hosts(client, {}); !listed)
        return listed.error();
    const Result<swim::Key> key = read_admin_key(context, path);
    if (!key)
        return key.error();
    Admin admin(client, *key);
    if (auto result = admin.read(request); !result)
        return result.error();
    return admin;
}

Result<void> Admin::read(const api::HostsRequest& request) {
    Result<api::HostsReply> reply = client_->call(commands::hosts, request);
    if (!reply)
        return reply.error();
    status_ = *std::move(reply);
    lists_.clear();
    const swim::Key host_key = hosts::derive_host_key(key_, status_.self, status_.counter);
    for (const Bytes& sealed : status_.lists)
        if (std::optional<hosts::List> list = hosts::open_list(sealed, host_key))
            lists_.push_back(*std::move(list));
    if (lists_.empty()) {
        return Error{
            "the admin key is not this cluster's, or the agent does not know it yet: if you have "
            "just run `muster init --force` on this host, restart musterd; otherwise use the key "
            "that the cluster's `muster init` wrote (if that is lost, see `muster help init`)"};
    }
    return {};
}

// The pause grows, because the agent asks a host only a few times in a row without a gap.
Result<void> Admin::poll() {
    std::this_thread::sleep_for(pause_);
    if (const auto asked = client_->call(commands::hosts, {.refresh = true}); !asked)
        return asked.error();
    std::this_thread::sleep_for(pause_);
    pause_ = std::min<Duration>(3 * pause_, std::chrono::milliseconds(50));
    return read({});
}

Result<bool> Admin::publish(const hosts::Contents& contents) {
    const Result<Bytes> sealed = hosts::seal_list(contents, key_);
    if (!sealed)
        return sealed.error();
    api::HostsPublishRequest request{.list = *sealed};
    format::append_base64(lists_.front().digest, request.base);
    const Result<api::HostsPublishReply> reply = client_->call(commands::hosts_publish, request);
    if (!reply)
        return reply.error();
    return reply->published;
}

}  // namespace muster::cli
