#include "agent/platform/net/host_address.h"

#include <algorithm>
#include <initializer_list>
#include <tuple>

#include "swim/base/lookup.h"

namespace muster::net {

namespace {

bool has_any_prefix(std::string_view name, std::initializer_list<std::string_view> prefixes) {
    return std::ranges::any_of(
        prefixes, [name](std::string_view prefix) { return name.starts_with(prefix); });
}

// The kernel does not distinguish these from a bridge such as br0 that carries the host's own
// address, so they are recognised by the names that their programs give them.
bool is_container_device(std::string_view name) {
    // Docker names the bridge of a user-defined network after the first 12 digits of its id.
    const bool is_docker_network =
        name.starts_with("br-") && name.size() == 15 &&
        name.find_first_not_of("0123456789abcdef", 3) == std::string_view::npos;
    return is_docker_network ||
           has_any_prefix(name, {"docker", "podman", "cni", "cilium_", "flannel", "kube-bridge",
                                 "virbr", "lxcbr", "lxdbr", "incusbr"});
}

// Devices that exist to hold service addresses.
bool is_shared_device(std::string_view name) {
    return name == "lo" ||
           has_any_prefix(name, {"dummy", "kube-ipvs", "nodelocaldns", "vip", "vrrp"});
}

bool is_host_prefix(const HostAddress& address) {
    return address.prefix == address.ip.ip().size() * 8;
}

// Returns true if the address was added to a subnet in which its device has a primary address, as
// keepalived and Pacemaker do. `address` is an element of `all`.
bool is_secondary(const HostAddress& address, std::span<const HostAddress> all) {
    return std::ranges::any_of(all, [&](const HostAddress& other) {
        return other.device() == address.device() && other.kind == HostAddress::Kind::Stable &&
               other.contains(address.ip) && !is_host_prefix(other) &&
               (is_host_prefix(address) || (address.ip.is_ipv4() && &other < &address));
    });
}

}  // namespace

std::string_view HostAddress::device() const {
    return std::string_view(interface).substr(0, interface.find(':'));
}

bool HostAddress::contains(const Endpoint& address) const {
    const Endpoint other = address.plain();
    if (prefix == 0 || other.ip().size() != ip.ip().size())
        return false;
    for (unsigned bit = 0; bit < prefix; ++bit) {
        const auto differences = static_cast<unsigned char>(ip.ip()[bit / 8] ^ other.ip()[bit / 8]);
        if ((differences & (0x80U >> (bit % 8))) != 0)
            return false;
    }
    return true;
}

bool is_link_local(const Endpoint& address) {
    return address.is_ipv4() && address.plain().ip().starts_with("\xa9\xfe");
}

void classify(std::span<HostAddress> addresses) {
    for (HostAddress& address : addresses) {
        if (address.kind != HostAddress::Kind::Stable || address.ip.is_loopback())
            continue;
        if (is_link_local(address.ip))
            address.kind = HostAddress::Kind::LinkLocal;
        else if (is_container_device(address.device()))
            address.kind = HostAddress::Kind::Container;
        else if (is_shared_device(address.device()) || is_secondary(address, addresses))
            address.kind = HostAddress::Kind::Shared;
    }
}

const HostAddress* find_address(std::span<const HostAddress> addresses, const Endpoint& address) {
    const auto found = std::ranges::find_if(
        addresses, [&](const HostAddress& each) { return each.ip.same_host(address); });
    return found == addresses.end() ? nullptr : &*found;
}

bool is_better(const HostAddress& a, const HostAddress& b, bool prefer_ipv4) {
    const auto rank = [prefer_ipv4](const HostAddress& address) {
        return std::tuple(address.kind, !address.has_carrier, address.ip.is_ipv4() != prefer_ipv4);
    };
    return rank(a) < rank(b);
}

const char* to_string(HostAddress::Kind kind) {
    return enum_name(
        kind, {"a stable address", "a temporary address", "an address that other hosts may share",
               "the address of a container bridge", "a link-local address",
               "valid only within this host"});
}

}  // namespace muster::net
