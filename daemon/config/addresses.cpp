#include "daemon/config/addresses.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "agent/platform/net/interfaces.h"
#include "agent/platform/net/name_lookup.h"

namespace muster {

namespace {

class AddressResolver {
public:
    AddressResolver(DaemonConfig& config, const HostNetwork& host)
        : config_(config), agent_(config.agent), names_(config.names), host_(host) {}

    Result<void> run() {
        Result<void> result = resolve_bind();
        if (result && !names_.advertise.empty())
            result = resolve_advertise();
        if (result && agent_.api.rpc)
            result = resolve_listener("rpc_addr", names_.rpc, *agent_.api.rpc);
        if (result && config_.serves_http)
            result = resolve_listener("http_addr", names_.http, config_.http.listen);
        if (result && config_.serves_dns)
            result = resolve_listener("dns_addr", names_.dns, agent_.dns.listen);
        if (result && config_.serves_consul)
            result = resolve_listener("consul_addr", names_.consul, agent_.consul.listen);
        // Clients will send this name in their Host header.
        if (!names_.http.empty())
            config_.http.names.push_back(names_.http);
        agent_.consul.names = config_.http.names;
        if (!names_.consul.empty())
            agent_.consul.names.push_back(names_.consul);
        return result;
    }

private:
    Result<void> resolve_bind() {
        const bool only_port = agent_.bind.is_unspecified() && names_.bind.empty();
        const std::optional<Endpoint>& advertise = agent_.advertise;
        const bool advertises_ip = advertise && !advertise->is_unspecified();
        const bool wants_ipv4 = advertises_ip
                                    ? advertise->is_ipv4()
                                    : agent_.bind.is_unspecified() || agent_.bind.is_ipv4();
        Result<void> result;
        if (!names_.bind.empty())
            result = resolve_name("bind", names_.bind, wants_ipv4, agent_.bind);
        else if (only_port)
            agent_.bind = wildcard(agent_.bind.port());
        if (result && !names_.interface.empty())
            result = apply_interface(wants_ipv4);
        if (!result)
            return result;
        agent_.prefer_ipv4 = only_port && wants_ipv4;
        warn_if_loopback("bind", names_.bind, agent_.bind);
        return advertises_ip ? check_families() : Result<void>();
    }

    Result<void> apply_interface(bool wants_ipv4) {
        const std::string& name = names_.interface;
        std::vector<net::HostAddress> candidates = addresses_of(name);
        if (candidates.empty()) {
            return Error{"interface: '" + name +
                         "' does not exist, is down or has no address (see `ip address`)"};
        }
        if (!agent_.bind.is_wildcard()) {
            if (net::find_address(candidates, agent_.bind) != nullptr)
                return {};
            return Error{
                fmt::format("interface: '{}' does not have the bind address {} (set only one of "
                            "interface and bind)",
                            name, agent_.bind.ip_text())};
        }
        net::InterfaceBinding binding{name, wants_ipv4, {}};
        binding.bound = *binding.best(candidates);
        agent_.bind = binding.bound.ip.with_port(agent_.bind.port());
        agent_.interface = std::move(binding);
        return {};
    }

    Result<void> resolve_advertise() {
        const bool wants_ipv4 = agent_.bind.is_ipv4() || agent_.prefer_ipv4;
        if (auto result =
                resolve_name("advertise", names_.advertise, wants_ipv4, *agent_.advertise);
            !result) {
            return result;
        }
        warn_if_loopback("advertise", names_.advertise, *agent_.advertise);
        return check_families();
    }

    Result<void> resolve_listener(const std::string& key, const std::string& name,
                                  Endpoint& address) const {
        if (!name.empty())
            return resolve_name(key, name, /*wants_ipv4=*/true, address);
        if (address.is_unspecified())
            address = wildcard(address.port());
        return {};
    }

    // Sets the IP of `address` to the best one of `name`. The order of the DNS records does not
    // matter, so that a restart gives the same result.
    Result<void> resolve_name(const std::string& key, const std::string& name, bool wants_ipv4,
                              Endpoint& address) const {
        const Result<std::vector<Endpoint>> found = host_.look_up(name);
        if (!found) {
            return Error{fmt::format("{}: cannot resolve '{}': {}", key, name,
                                     addresses_of(name).empty()
                                         ? found.error().text
                                         : "it is an interface (see --interface)")};
        }
        // An advertised address may belong to a NAT, but a socket needs one of this host.
        const auto rank = [&, binds = key != "advertise"](const Endpoint& ip) {
            const bool is_foreign = net::find_address(host_.addresses, ip) == nullptr;
            return std::tuple(binds && is_foreign && !ip.is_loopback(), ip.is_loopback(),
                              ip.is_ipv4() != wants_ipv4, is_foreign, ip);
        };
        const Endpoint best = *std::ranges::min_element(
            *found, [&](const Endpoint& a, const Endpoint& b) { return rank(a) < rank(b); });
        if (best.is_wildcard()) {
            return Error{fmt::format("{}: '{}' resolves to the wildcard address {}", key, name,
                                     best.ip_text())};
        }
        address = best.with_port(address.port());
        return {};
    }

    // REQUIRES: both addresses are resolved.
    Result<void> check_families() const {
        const Endpoint& bind = agent_.bind;
        if (agent_.advertise->is_ipv4() == bind.is_ipv4() ||
            (bind.is_wildcard() && !bind.is_ipv4())) {
            return {};
        }
        return Error{fmt::format(
            "the advertise address {} and the bind address {} must both be IPv4 or both be IPv6",
            agent_.advertise->ip_text(), bind.ip_text())};
    }

    // Debian maps the host's own name to 127.0.1.1.
    void warn_if_loopback(const std::string& key, const std::string& name,
                          const Endpoint& address) {
        if (!name.empty() && name != "localhost" && address.is_loopback()) {
            config_.notes.push_back(
                fmt::format("{}: '{}' resolves to the loopback address {}, which other hosts "
                            "cannot reach (see /etc/hosts)",
                            key, name, address.ip_text()));
        }
    }

    std::vector<net::HostAddress> addresses_of(const std::string& interface) const {
        std::vector<net::HostAddress> found = host_.addresses;
        std::erase_if(found,
                      [&](const net::HostAddress& address) { return !address.is_on(interface); });
        return found;
    }

    // An IPv6 wildcard serves IPv4 too.
    Endpoint wildcard(std::uint16_t port) const {
        return *Endpoint::parse(host_.has_ipv6 ? "::" : "0.0.0.0", port);
    }

    DaemonConfig& config_;
    AgentConfig& agent_;
    const AddressNames& names_;
    const HostNetwork& host_;
};

}  // namespace

HostNetwork this_host_network() {
    return {net::host_addresses(), net::has_ipv6(), net::look_up_host};
}

Result<void> resolve_addresses(DaemonConfig& config, const HostNetwork& host) {
    return AddressResolver(config, host).run();
}

}  // namespace muster
