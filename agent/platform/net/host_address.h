// The addresses of this host, and how well each is suited for other hosts to reach it. Performs no
// I/O: interfaces.h reads the addresses from the kernel.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "swim/base/endpoint.h"

namespace muster::net {

struct HostAddress {
    // From the most suitable to the least.
    enum class Kind : std::uint8_t {
        Stable,
        Temporary,  // an IPv6 privacy address, or a deprecated one
        Shared,     // may move to or exist on other hosts: a virtual IP, or an anycast address
        Container,  // on a bridge for this host's containers or virtual machines
        LinkLocal,  // 169.254.0.0/16, or another address of link scope
        HostLocal,  // has host scope, but is not a loopback address
    };

    Endpoint ip;                 // with port 0
    std::string interface = {};  // "eth0", or an alias such as "eth0:1"
    unsigned prefix = 0;         // the length of the network prefix in bits; 0 if it is unknown
    bool has_carrier = true;
    Kind kind = Kind::Stable;
    bool is_tentative = false;  // unusable until duplicate address detection ends

    std::string_view device() const;  // `interface` without an alias's suffix
    bool is_on(std::string_view name) const { return interface == name || device() == name; }
    // Returns true if `address` is in this address's subnet.
    bool contains(const Endpoint& address) const;
};

// Returns true for 169.254.0.0/16, where a host may take an address while DHCP does not answer.
bool is_link_local(const Endpoint& address);

// Sets the kinds that follow from the interfaces' names and the subnets. `addresses` must be in the
// kernel's order, in which a subnet's primary IPv4 address comes first.
void classify(std::span<HostAddress> addresses);

// Returns the entry for `address`, or null.
const HostAddress* find_address(std::span<const HostAddress> addresses, const Endpoint& address);

// Returns true if `a` is more suitable than `b`. The address family decides only between equals.
bool is_better(const HostAddress& a, const HostAddress& b, bool prefer_ipv4);

// Returns a phrase such as "a temporary address".
const char* to_string(HostAddress::Kind kind);

}  // namespace muster::net
