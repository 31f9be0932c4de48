#include "agent/frontends/dns/responder.h"

#include <algorithm>
#include <utility>

#include "agent/features/services/instance.h"
#include "agent/frontends/dns/lookup.h"
#include "swim/base/ascii.h"
#include "swim/base/byte_order.h"
#include "swim/base/hex.h"

namespace muster::dns {

namespace {

using Section = ResponseBuilder::Section;
using Labels = std::vector<BytesView>;

// A compression pointer to the question's name, which follows the header.
constexpr BytesView question_name = "\xC0\x0C";
// HAProxy divides SRV weights by this and rounds up. Other clients use only their ratios.
constexpr std::size_t srv_weight_scale = 256;
static_assert(cluster::max_service_weight * srv_weight_scale <= UINT16_MAX);

std::size_t max_response_size(const Query& query, Transport transport) {
    constexpr std::size_t plain_udp_size = 512;
    constexpr std::size_t loopback_udp_size = 8192;
    if (transport == Transport::Tcp)
        return UINT16_MAX;
    const std::size_t limit = transport == Transport::Udp ? safe_udp_size : loopback_udp_size;
    return std::clamp<std::size_t>(query.edns ? query.edns->udp_size : 0, plain_udp_size, limit);
}

// Returns the labels of `name` that precede `domain`, or nullopt if it is outside the domain.
// REQUIRES: both are valid names in wire form.
std::optional<Labels> labels_below(BytesView name, BytesView domain) {
    Labels labels;
    while (name.size() > domain.size()) {
        labels.push_back(name.substr(1, octet(name.front())));
        name.remove_prefix(1 + labels.back().size());
    }
    return name == domain ? std::optional(std::move(labels)) : std::nullopt;
}

Type address_type(const Endpoint& address) {
    return address.ip().size() == 4 ? Type::A : Type::Aaaa;
}

// Returns the address of one target of this type, chosen by weight, or none if there is no such
// target.
std::vector<Endpoint> choose_address(const std::vector<Zone::Target>& targets, Type type,
                                     Random& random) {
    std::vector<Endpoint> chosen;
    std::uint64_t total = 0;
    for (const Zone::Target& target : targets) {
        if (address_type(target.endpoint) != type)
            continue;
        total += target.weight;
        if (random.below(total) < target.weight)
            chosen = {target.endpoint};
    }
    return chosen;
}

// The TTL and the minimum of 0 stop resolvers from caching negative answers (RFC 2308).
void add_soa(Section section, BytesView domain, ResponseBuilder& out) {
    Bytes data(domain);
    data.append("\x0Ahostmaster").append(domain);
    // The serial number, refresh, retry, expire and minimum.
    for (const std::uint32_t value : {1U, 3600U, 600U, 86400U, 0U})
        append_big_endian(value, 4, data);
    out.set_ttl(0);
    out.add(section, domain, Type::Soa, data);
}

}  // namespace

Responder::Responder(const Config& config)
    : config_(config),
      domain_(ascii::lowercase(encode_name(config.domain))),
      addr_domain_(ascii::lowercase(encode_name("addr." + config.domain))),
      random_(config.seed) {}

std::optional<Response> Responder::respond(BytesView message, Transport transport,
                                           const Zone* zone) {
    const std::optional<Query> query = parse_query(message);
    if (!query)
        return std::nullopt;
    ResponseBuilder out(*query, max_response_size(*query, transport),
                        static_cast<std::uint16_t>(config_.ttl / std::chrono::seconds(1)));
    if (query->error != Rcode::NoError)
        return out.finish(query->error);
    return out.finish(answer(*query->question, zone, out));
}

Rcode Responder::answer(const Question& question, const Zone* zone, ResponseBuilder& out) {
    const Bytes name = ascii::lowercase(question.name);
    const std::optional<Labels> labels = labels_below(name, domain_);
    const bool is_internet =
        question.record_class == Class::Internet || question.record_class == Class::Any;
    if (!labels || !is_internet || question.type == Type::Axfr || question.type == Type::Ixfr)
        return Rcode::Refused;
    if (zone == nullptr)
        return Rcode::ServFail;

    const auto asks_for = [&](Type type) {
        return question.type == type || question.type == Type::Any;
    };
    const Lookup found = look_up(*labels, config_.datacenter, *zone);
    if (found.records != nullptr && add_records(*found.records, question.type, out))
        return Rcode::NoError;
    if (found.address && asks_for(address_type(*found.address))) {
        out.add(Section::Answer, question_name, address_type(*found.address), found.address->ip());
        return Rcode::NoError;
    }
    // If the name has records of another type, SERVFAIL would fail lookups of both A and AAAA.
    if (found.is_loading && (found.records == nullptr || found.records->targets.empty()))
        return Rcode::ServFail;
    const bool is_soa_query = name == domain_ && asks_for(Type::Soa);
    add_soa(is_soa_query ? Section::Answer : Section::Authority,
            *pointer_to(header_size + name.size() - domain_.size()), out);
    return found.exists ? Rcode::NoError : Rcode::NxDomain;
}

bool Responder::add_records(const Zone::Records& records, Type type, ResponseBuilder& out) {
    const bool has_targets = !records.targets.empty();
    // One set of records is enough for ANY (RFC 8482 section 4.1).
    if (has_targets && (type == Type::Srv || type == Type::Any)) {
        add_srv_records(records.targets, out);
        return true;
    }
    if (type == Type::Any)
        type = records.ipv4.empty() ? Type::Aaaa : Type::A;
    if (type != Type::A && type != Type::Aaaa)
        return false;
    const std::vector<Endpoint>& all = type == Type::A ? records.ipv4 : records.ipv6;
    std::vector<Endpoint> addresses = config_.single_address && has_targets
                                          ? choose_address(records.targets, type, random_)
                                          : all;
    random_.shuffle(addresses);
    for (const Endpoint& address : addresses)
        if (!out.add(Section::Answer, question_name, type, address.ip()))
            break;
    return !addresses.empty();
}

void Responder::add_srv_records(std::vector<Zone::Target> targets, ResponseBuilder& out) {
    constexpr std::size_t priority = 1;
    constexpr std::size_t name_offset = 6;  // after priority, weight and port
    random_.shuffle(targets);
    std::vector<std::pair<Endpoint, std::size_t>> names;  // each address, and where its name is
    names.reserve(targets.size());
    Bytes data;
    for (const Zone::Target& target : targets) {
        data.clear();
        append_uint16(data, priority);
        append_uint16(data, target.weight * srv_weight_scale);
        append_uint16(data, target.endpoint.port());
        append_target_name(data, target.endpoint);  // RFC 2782 forbids compressing it
        const auto offset = out.add(Section::Answer, question_name, Type::Srv, data);
        if (!offset)
            return;
        names.emplace_back(target.endpoint, *offset + name_offset);
    }
    std::ranges::sort(names,
                      [](const auto& a, const auto& b) { return a.first.ip() < b.first.ip(); });
    BytesView previous;
    for (const auto& [address, offset] : names) {
        if (std::exchange(previous, address.ip()) == address.ip())
            continue;
        Bytes owner = pointer_to(offset).value_or("");
        if (owner.empty())
            append_target_name(owner, address);
        if (!out.add(Section::Additional, owner, address_type(address), address.ip()))
            return;
    }
}

// Appends HEX.addr.DOMAIN in wire form.
void Responder::append_target_name(Bytes& out, const Endpoint& address) const {
    out.push_back(static_cast<char>(2 * address.ip().size()));
    for (const char byte : address.ip())
        append_hex(byte, out);
    out += addr_domain_;
}

}  // namespace muster::dns
