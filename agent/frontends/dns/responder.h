// Responder answers DNS queries for services and members (docs/proxies.md). It is authoritative for
// one domain and never forwards a query. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "agent/frontends/dns/config.h"
#include "agent/frontends/dns/message.h"
#include "agent/frontends/dns/zone.h"
#include "swim/base/random.h"

namespace muster::dns {

// How a query arrived, which limits the size of its response.
enum class Transport : std::uint8_t { Udp, LoopbackUdp, Tcp };

// Listeners read at most this much of a query. Real queries have a few hundred bytes at most.
inline constexpr std::size_t max_query_size = 4096;

class Responder {
public:
    explicit Responder(const Config& config);

    // Returns the response to `message`, which may be any bytes, or nullopt if it must get none.
    // `zone` is null if the services are not known, and names in the domain then get SERVFAIL.
    std::optional<Response> respond(BytesView message, Transport transport, const Zone* zone);

private:
    Rcode answer(const Question& question, const Zone* zone, ResponseBuilder& out);
    // Returns false if there are no records of this type.
    bool add_records(const Zone::Records& records, Type type, ResponseBuilder& out);
    void add_srv_records(std::vector<Zone::Target> targets, ResponseBuilder& out);
    void append_target_name(Bytes& out, const Endpoint& address) const;

    Config config_;
    Bytes domain_;       // in wire form and lower case
    Bytes addr_domain_;  // addr.DOMAIN, in the same form
    Random random_;
};

}  // namespace muster::dns
