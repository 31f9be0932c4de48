#include "cli/commands/services/proxy_config.h"

#include <algorithm>
#include <iomanip>
#include <istream>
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
using ServerWeights = std::map<Endpoint, std::uint64_t, NumericOrder>;

// Returns the weight of each endpoint, which is 0 if it must get no traffic. Several members may
// announce one endpoint. The greatest weight among its healthy instances then applies.
ServerWeights server_weights(std::span<const api::InstanceInfo> instances) {
    ServerWeights weights;
    for (const api::InstanceInfo& instance : instances) {
        std::uint64_t& weight = weights[instance.endpoint().plain()];
        if (instance.healthy)
            weight = std::max(weight, instance.weight);
    }
    return weights;
}

}  // namespace

std::string nginx_servers(std::span<const api::InstanceInfo> instances) {
    std::string text;
    for (const auto& [endpoint, weight] : server_weights(instances)) {
        text += "    server " + endpoint.to_string();
        text += weight == 0 ? " down;\n" : " weight=" + std::to_string(weight) + ";\n";
    }
    if (instances.empty())
        text += "    server 127.0.0.1:1 down;  # placeholder: the service has no instances\n";
    return text;
}

std::string nginx_upstream(std::string_view service, std::span<const api::InstanceInfo> instances) {
    return "upstream " + std::string(service) + " {\n" + nginx_servers(instances) + "}\n";
}

std::string haproxy_backend(std::string_view service,
                            std::span<const api::InstanceInfo> instances) {
    std::string text = "backend " + std::string(service) + "\n";
    for (const auto& [endpoint, weight] : server_weights(instances)) {
        // A server's name may not contain brackets.
        text += "    server " + endpoint.ip_text() + "_" + std::to_string(endpoint.port());
        text += " " + endpoint.to_string();
        text += weight == 0 ? " disabled\n" : " weight " + std::to_string(weight) + "\n";
    }
    if (instances.empty())
        text += "    server placeholder 127.0.0.1:1 disabled  # the service has no instances\n";
    return text;
}

std::set<std::string> enabled_servers(std::istream& config) {
    constexpr int max_word_size = 256;
    std::set<std::string> servers;
    std::string previous;
    for (std::string word; config >> std::setw(max_word_size) >> word; previous = word)
        if (word == "weight" || word.starts_with("weight="))
            servers.insert(previous);
    return servers;
}

}  // namespace muster::cli
