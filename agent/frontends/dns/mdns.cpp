#include "agent/frontends/dns/mdns.h"

#include <algorithm>

#include "swim/base/ascii.h"

namespace muster::dns {

namespace {

// The most that RFC 6762 section 6.7 recommends for a unicast response.
constexpr std::uint16_t mdns_ttl = 10;
constexpr std::size_t max_instance_label = 63;

Bytes with_length(BytesView text) {
    return static_cast<char>(text.size()) + Bytes(text);
}

// Returns true if `name` is a subdomain of `parent`. Both are in wire form.
bool is_subdomain(BytesView name, BytesView parent) {
    while (name.size() > parent.size()) {
        name.remove_prefix(1U + octet(name[0]));
        if (name == parent)
            return true;
    }
    return false;
}

// Excludes multicast and broadcast addresses, and IPv6 link-local ones.
bool can_be_joined(const Endpoint& peer) {
    return peer.port() != 0 && !peer.is_wildcard() &&
           octet(peer.ip()[0]) < (peer.is_ipv4() ? 224 : 0xfe);
}

}  // namespace

Result<void> check_mdns_cluster(std::string_view cluster) {
    constexpr std::size_t max_size = 57;  // with "_serf_", it fills a label
    const bool is_plain = ascii::has_only(cluster, ascii::is_alphanumeric, "-_.");
    if (cluster.empty() || cluster.size() > max_size || !is_plain || cluster.ends_with('.') ||
        cluster.contains("..")) {
        return Error{
            "must be a name of 1 to 57 letters, digits, hyphens, underscores and inner dots, got "
            "'" +
            std::string(cluster) + "'"};
    }
    return {};
}

MdnsService::MdnsService(const std::string& cluster, BytesView node)
    : service_(encode_name("_serf_" + cluster + "._tcp.local")),
      instance_(with_length(node.substr(0, max_instance_label)) + service_),
      text_(with_length("Serf '" + cluster + "' cluster")) {}

Bytes MdnsService::query() const {
    return encode_query({service_, Type::Ptr, Class::Internet});
}

std::optional<Query> MdnsService::read_query(BytesView message) const {
    std::optional<Query> parsed = parse_query(message);
    if (!parsed || parsed->error != Rcode::NoError || parsed->question->name != service_)
        return std::nullopt;
    const Type type = parsed->question->type;
    return type == Type::Ptr || type == Type::Any ? parsed : std::nullopt;
}

// Serf needs the SRV record before the address. Its target is the instance, because the host's name
// may belong to another responder, such as Avahi.
void MdnsService::add_records(const Endpoint& self, ResponseBuilder& out) const {
    constexpr auto section = ResponseBuilder::Section::Answer;
    Bytes srv(4, '\0');  // priority and weight
    append_uint16(srv, self.port());
    out.add(section, service_, Type::Ptr, instance_);
    out.add(section, instance_, Type::Srv, srv + instance_);
    out.add(section, instance_, self.is_ipv4() ? Type::A : Type::Aaaa, self.plain().ip());
}

Bytes MdnsService::response(const Query& query, const Endpoint& self) const {
    ResponseBuilder out(query, safe_udp_size, mdns_ttl);
    add_records(self, out);
    out.add(ResponseBuilder::Section::Answer, instance_, Type::Txt, text_);
    return out.finish(Rcode::NoError).message;
}

Bytes MdnsService::announcement(const Endpoint& self) const {
    const Query none;
    ResponseBuilder out(none, safe_udp_size, mdns_ttl);
    add_records(self, out);
    return out.finish(Rcode::NoError).message;
}

std::optional<Endpoint> MdnsService::read_peer(BytesView message) const {
    const std::vector<Record> records = parse_records(message);
    const auto srv = std::ranges::find_if(records, [this](const Record& record) {
        // A TTL of 0 withdraws the record.
        return record.type == Type::Srv && record.ttl > 0 && is_subdomain(record.owner, service_);
    });
    if (srv == records.end())
        return std::nullopt;
    for (const Record& record : records) {
        if (record.owner != srv->target || (record.type != Type::A && record.type != Type::Aaaa))
            continue;
        const std::optional<Endpoint> peer = Endpoint::from_bytes(record.data, srv->port);
        if (peer && can_be_joined(peer->plain()))
            return peer->plain();
    }
    return std::nullopt;
}

}  // namespace muster::dns
