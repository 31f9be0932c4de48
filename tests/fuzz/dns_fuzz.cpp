// Fuzzes the DNS responder. Every response must parse, fit its transport and match the query.
#include <cstddef>
#include <cstdint>

#include "agent/frontends/dns/responder.h"
#include "swim/base/assert.h"
#include "tests/unit/dns/messages.h"
#include "tests/unit/dns/sample_zone.h"

using namespace muster;
using namespace muster::dns;

namespace {

Zone make_zone() {
    const std::vector<Bytes> tags{"primary", "v1.2"};
    std::vector<dns::test::SampleInstance> instances{
        {"db", *Endpoint::parse("fd00::1", 5432)},
        {.service = "down", .endpoint = *Endpoint::parse("10.0.1.1", 80), .healthy = false}};
    for (int i = 0; i < 40; ++i)
        instances.push_back({"web", *Endpoint::parse("10.0.0." + std::to_string(i), 80)});
    instances.front().tags = tags;
    instances.back().awaits_tags = true;
    return dns::test::sample_zone(instances, {{"n1.example", *Endpoint::parse("10.0.2.1", 7946)}});
}

void check(BytesView query, Transport transport, std::size_t max_size, const Zone* zone) {
    Responder responder({.single_address = transport == Transport::Tcp && query.size() % 2 == 0});
    const std::optional<Response> response = responder.respond(query, transport, zone);
    const bool is_query = query.size() >= header_size && octet(query[2]) < 0x80;
    MUSTER_ASSERT(response.has_value() == is_query);
    if (!response)
        return;
    MUSTER_ASSERT(response->message.size() <= max_size);
    MUSTER_ASSERT(response->message.starts_with(query.substr(0, 2)));
    const auto parsed = dns::test::parse_response(response->message);
    MUSTER_ASSERT(parsed.has_value());
    MUSTER_ASSERT(response->rcode == Rcode::NoError || parsed->answers.empty());
    // Two responders must not answer each other.
    MUSTER_ASSERT(!responder.respond(response->message, transport, zone));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    static const Zone zone = make_zone();
    const BytesView query(reinterpret_cast<const char*>(bytes), size);
    check(query, Transport::Udp, safe_udp_size, &zone);
    check(query, Transport::Tcp, UINT16_MAX, &zone);
    check(query, Transport::LoopbackUdp, 512, nullptr);
    return 0;
}
