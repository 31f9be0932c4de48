// What the commands that change the host list share: the admin key, and reading and publishing a
// list through the agent.
#pragma once

#include <string>
#include <vector>

#include "agent/frontends/api/protocol/hosts.h"
#include "cli/command.h"

namespace muster::cli {

inline constexpr char default_admin_key[] = "/root/muster-admin.key";

swim::Key new_key();
// Checks a name that is to be listed. Returns what is wrong with it, or an empty string.
std::string check_host_name(const std::string& name);
// Returns true if the agent has an identity. Works with every version of musterd, and with Serf.
Result<bool> is_enrolled(Client& client);
// Fails unless the agent has a host list.
Result<api::HostsReply> request_hosts(Client& client, const api::HostsRequest& request);

void declare_admin_key(FlagSet& flags, std::string& path);

class Admin {
public:
    // Reads the admin key from `path`, which may be "-", and then the agent's lists.
    static Result<Admin> open(const Context& context, Client& client, const std::string& path,
                              const api::HostsRequest& request);

    // Reads the agent's lists again.
    Result<void> read(const api::HostsRequest& request);
    // Asks all hosts for their status, and reads the answers that have arrived after a moment.
    Result<void> poll();
    // Returns false if the agent's list has changed since read().
    Result<bool> publish(const hosts::Contents& contents);

    const swim::Key& key() const { return key_; }
    const api::HostsReply& status() const { return status_; }
    const hosts::Contents& contents() const { return lists_.front().contents; }
    // Returns the agent's list, followed by those of other hosts that have something more.
    const std::vector<hosts::List>& lists() const { return lists_; }

private:
    Admin(Client& client, const swim::Key& key) : client_(&client), key_(key) {}

    Client* client_;
    swim::Key key_;
    Duration pause_ = std::chrono::milliseconds(10);
    api::HostsReply status_;
    std::vector<hosts::List> lists_;
};

}  // namespace muster::cli
