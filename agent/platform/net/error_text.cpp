#include "agent/platform/net/error_text.h"

#include <fmt/format.h>

#include "swim/base/ascii.h"

namespace muster::net {

namespace {

// Returns the system's message with its first letter in lower case, for use within a sentence.
std::string lowercase_message(const std::error_code& error) {
    std::string text = error.message();
    if (!text.empty())
        text[0] = ascii::to_lower(text[0]);
    return text;
}

}  // namespace

std::string bind_error_text(const Endpoint& address, const std::error_code& error) {
    std::string text =
        fmt::format("cannot bind {}: {}", address.to_string(), lowercase_message(error));
    if (error == std::errc::address_in_use)
        return text + " (is another musterd or serf running? see --bind)";
    if (error == std::errc::address_not_available) {
        return fmt::format("{} ({} is not an address of this host; see --bind)", text,
                           address.ip_text());
    }
    if (error == std::errc::permission_denied)
        return text + " (ports below 1024 need root or CAP_NET_BIND_SERVICE; see --bind)";
    if (error == std::errc::address_family_not_supported) {
        return fmt::format("{} (this host has no {}; see --bind)", text,
                           address.is_ipv4() ? "IPv4" : "IPv6");
    }
    return text + " (see --bind)";
}

std::string dial_error_text(const std::error_code& error) {
    if (error == std::errc::connection_refused)
        return "connection refused (is musterd or serf running there?)";
    if (error == std::errc::host_unreachable || error == std::errc::network_unreachable)
        return lowercase_message(error) + " (check the address and the route to it)";
    if (error == std::errc::connection_reset || error == std::errc::broken_pipe) {
        return "the connection was closed without a response (check that both agents use the same "
               "label and key)";
    }
    if (error == std::errc::address_not_available) {
        return lowercase_message(error) +
               " (this agent's bind address no longer exists; see --bind)";
    }
    return lowercase_message(error);
}

std::string send_error_text(const Endpoint& to, const std::error_code& error) {
    return fmt::format("sending to {} failed: {}", to.plain().to_string(),
                       lowercase_message(error));
}

std::string send_error_advice(const std::error_code& error) {
    if (error == std::errc::operation_not_permitted || error == std::errc::permission_denied) {
        return "allow outgoing UDP in this host's firewall, and check whether its connection "
               "tracking table is full (dmesg)";
    }
    if (error == std::errc::operation_would_block || error == std::errc::no_buffer_space) {
        return "check whether the network interface is saturated, and raise net.core.wmem_max "
               "and the neighbour table limit (net.ipv4.neigh.default.gc_thresh3)";
    }
    if (error == std::errc::message_size)
        return "lower `swim.packet_budget`";
    if (error == std::errc::address_family_not_supported)
        return "bind this agent to both address families (bind = \":PORT\", or --bind :PORT)";
    if (error == std::errc::invalid_argument || error == std::errc::address_not_available) {
        return "check that this host still has its bind address, and that it is not a loopback "
               "address (`bind` or --bind)";
    }
    return "check this host's interfaces and its route to that address (ip route get ADDRESS)";
}

}  // namespace muster::net
