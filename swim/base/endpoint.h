// An IP address in its wire form, and a port.
//
// The protocol treats the 4-byte form of an IPv4 address and its 16-byte mapped form as different
// addresses. Members compare raw bytes, so a change of form is a name conflict
// (docs/protocol/memberlist.md section 7.2). An Endpoint therefore keeps the bytes as received, and
// == compares them exactly. Use same_host() or plain() to compare socket addresses.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>

#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster {

class Endpoint {
public:
    // Constructs the unspecified endpoint, which has no address and port 0.
    Endpoint() = default;

    // Returns nullopt unless `ip` has 4 or 16 bytes. Accepts any port. On the wire, port 0 means
    // "unknown".
    static std::optional<Endpoint> from_bytes(BytesView ip, std::uint16_t port);

    // Parses "10.0.0.1:7946", "[::1]:7946", "10.0.0.1", "[::1]" or "::1". The last three get
    // `default_port`. An explicit port 0 is kept. Host names and IPv6 zones are rejected. An error
    // quotes the text and describes the expected format.
    static Result<Endpoint> parse(std::string_view text, std::uint16_t default_port);

    BytesView ip() const { return {ip_.data(), size_}; }
    std::uint16_t port() const { return port_; }
    bool is_unspecified() const { return size_ == 0; }
    bool is_ipv4() const;  // in either form
    bool is_loopback() const;
    bool is_wildcard() const;  // 0.0.0.0 or :: in either form; false if unspecified
    // Returns true if the addresses are equal, ignoring their form and the ports.
    bool same_host(const Endpoint& other) const;

    Endpoint with_port(std::uint16_t port) const;
    // Returns this endpoint in its shortest form. A mapped IPv4 address becomes 4 bytes.
    Endpoint plain() const;
    // Returns this endpoint in the 16-byte form, which memberlist advertises when it is bound to a
    // wildcard address.
    Endpoint mapped() const;

    // These return human-readable text, or "" if the endpoint is unspecified. A mapped IPv4 address
    // is printed as a plain IPv4 address.
    std::string ip_text() const;    // "10.0.0.1", "::1"
    std::string to_string() const;  // "10.0.0.1:7946", "[::1]:7946"

    // NOLINTNEXTLINE(modernize-use-nullptr): the defaulted operator compares with a literal 0
    auto operator<=>(const Endpoint&) const = default;

private:
    std::array<char, 16> ip_{};
    std::uint8_t size_ = 0;
    std::uint16_t port_ = 0;
};

// Returns a nonzero FNV-1a hash of the address and port, for uses that tolerate a collision.
std::uint32_t short_hash(const Endpoint& endpoint);

}  // namespace muster
