// Builds DNS queries, and reads responses with glibc's parser, which the responder does not use.
#pragma once

#include <arpa/inet.h>
#include <resolv.h>

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "agent/frontends/dns/message.h"

namespace muster::dns::test {

// Returns a query with the ID 0x1234 that asks for recursion, as stub resolvers do.
inline Bytes make_query(const std::string& name, Type type,
                        std::optional<std::uint16_t> udp_size = std::nullopt) {
    Bytes query;
    for (const unsigned field : {0x1234U, 0x0100U, 1U, 0U, 0U, udp_size ? 1U : 0U})
        append_uint16(query, field);
    query += encode_name(name);
    append_uint16(query, static_cast<std::size_t>(type));
    append_uint16(query, ns_c_in);
    if (udp_size) {
        query.push_back('\0');
        for (const unsigned field : {unsigned{ns_t_opt}, unsigned{*udp_size}, 0U, 0U, 0U})
            append_uint16(query, field);
    }
    return query;
}

// Each record is "OWNER TTL TYPE DATA". An OPT record is "OPT" and its TTL field.
struct ParsedResponse {
    int id = 0;
    int rcode = 0;
    bool authoritative = false;
    bool truncated = false;
    std::vector<std::string> questions;
    std::vector<std::string> answers;
    std::vector<std::string> authority;
    std::vector<std::string> additional;
};

inline std::optional<std::string> record_text(const ns_msg& message, const ns_rr& record) {
    if (record.type == ns_t_opt)
        return "OPT " + std::to_string(record.ttl);
    const std::string start = std::string(record.name) + " " + std::to_string(record.ttl);
    std::array<char, NS_MAXDNAME> text{};
    if (record.type == ns_t_a && record.rdlength == 4)
        return start + " A " + inet_ntop(AF_INET, record.rdata, text.data(), NS_MAXDNAME);
    if (record.type == ns_t_aaaa && record.rdlength == 16)
        return start + " AAAA " + inet_ntop(AF_INET6, record.rdata, text.data(), NS_MAXDNAME);
    const auto name_size = [&](int offset) {
        return dn_expand(ns_msg_base(message), ns_msg_end(message), record.rdata + offset,
                         text.data(), NS_MAXDNAME);
    };
    const auto number = [&](int offset) { return std::to_string(ns_get16(record.rdata + offset)); };
    if (record.type == ns_t_srv && 6 + name_size(6) == record.rdlength)
        return start + " SRV " + number(0) + " " + number(2) + " " + number(4) + " " + text.data();
    if (record.type == ns_t_soa && name_size(0) + name_size(name_size(0)) + 20 == record.rdlength)
        return start + " SOA minimum " + number(record.rdlength - 2);
    return std::nullopt;
}

// Returns nullopt if the message is malformed.
inline std::optional<ParsedResponse> parse_response(BytesView bytes) {
    ns_msg message{};
    if (ns_initparse(reinterpret_cast<const unsigned char*>(bytes.data()),
                     static_cast<int>(bytes.size()), &message) != 0 ||
        ns_msg_getflag(message, ns_f_qr) == 0) {
        return std::nullopt;
    }
    ParsedResponse parsed;
    parsed.id = ns_msg_id(message);
    parsed.rcode = ns_msg_getflag(message, ns_f_rcode);
    parsed.authoritative = ns_msg_getflag(message, ns_f_aa) != 0;
    parsed.truncated = ns_msg_getflag(message, ns_f_tc) != 0;
    for (const auto& [section, records] :
         {std::pair(ns_s_qd, &parsed.questions), std::pair(ns_s_an, &parsed.answers),
          std::pair(ns_s_ns, &parsed.authority), std::pair(ns_s_ar, &parsed.additional)}) {
        for (int i = 0; i < ns_msg_count(message, section); ++i) {
            ns_rr record{};
            if (ns_parserr(&message, section, i, &record) != 0)
                return std::nullopt;
            const std::optional<std::string> text =
                section == ns_s_qd ? std::string(record.name) : record_text(message, record);
            if (!text)
                return std::nullopt;
            records->push_back(*text);
        }
    }
    return parsed;
}

}  // namespace muster::dns::test
