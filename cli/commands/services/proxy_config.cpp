#include "cli/commands/services/proxy_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>

namespace muster::cli {

namespace {

// Orders endpoints numerically, with IPv4 first. Endpoint's own order compares signed bytes.
struct NumericOrder {
    bool operator()(const Endpoint& a, const Endpoint& b) const {
        return std::tuple(a.ip().size(), a.ip(), a.port()) <
               std::tuple(b.ip().size(), b.ip(), b.port());
    }
};

struct Server {
    std::uint64_t weight = 0;  // 0 if it must get no traffic
    bool backup = true;
};
using Servers = std::map<Endpoint, Server, NumericOrder>;

// Several members may announce one endpoint. The greatest weight among its healthy instances then
// applies, and it is a backup only if all of them are.
Servers servers_of(std::span<const api::InstanceInfo> instances) {
    Servers servers;
    for (const api::InstanceInfo& instance : instances) {
        if (!instance.has_endpoint())
            continue;
        Server& server = servers[instance.endpoint().plain()];
        if (instance.healthy) {
            server.weight = std::max(server.weight, instance.weight);
            server.backup = server.backup && instance.backup;
        }
    }
    return servers;
}

std::string weight_and_role(const Server& server) {
    return std::to_string(server.weight) + (server.backup ? " backup" : "");
}

}  // namespace

std::string nginx_servers(std::span<const api::InstanceInfo> instances) {
    std::string text;
    const Servers servers = servers_of(instances);
    for (const auto& [endpoint, server] : servers) {
        text += "    server " + endpoint.to_string();
        text += server.weight == 0 ? " down;\n" : " weight=" + weight_and_role(server) + ";\n";
    }
    if (servers.empty())
        text += "    server 127.0.0.1:1 down;  # placeholder: the service has no instances\n";
    return text;
}

std::string nginx_upstream(std::string_view service, std::span<const api::InstanceInfo> instances) {
    return "upstream " + std::string(service) + " {\n" + nginx_servers(instances) + "}\n";
}

std::string haproxy_backend(std::string_view service,
                            std::span<const api::InstanceInfo> instances) {
    std::string text = "backend " + std::string(service) + "\n";
    // By default, HAProxy would send all traffic to the first backup.
    if (std::ranges::any_of(instances, [](const auto& each) { return each.backup; }))
        text += "    option allbackups\n";
    const Servers servers = servers_of(instances);
    for (const auto& [endpoint, server] : servers) {
        // A server's name may not contain brackets.
        text += fmt::format("    server {}_{}", endpoint.ip_text(), endpoint.port());
        text += " " + endpoint.to_string();
        text += server.weight == 0 ? " disabled\n" : " weight " + weight_and_role(server) + "\n";
    }
    if (servers.empty())
        text += "    server placeholder 127.0.0.1:1 disabled  # the service has no instances\n";
    return text;
}

}  // namespace muster::cli
