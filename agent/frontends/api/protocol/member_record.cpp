#include "agent/frontends/api/protocol/member_record.h"

#include <vector>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/core/cluster/tags/tags.h"
#include "agent/frontends/api/protocol/members.h"

namespace muster::api {

void write_member(format::Encoder& encoder, const MemberRecord& member) {
    const auto time_field = [&](std::string_view key, const std::optional<std::int64_t>& time) {
        encoder.key(key);
        time ? encoder.integer(*time) : encoder.nil();
    };
    const swim::Versions& versions = member.versions;
    const bool extended = encoder.extended();
    const cluster::Tags tags = cluster::decode_tags(member.tags);
    encoder.begin_map(extended ? 17 : 11);
    encoder.key("Addr");
    encoder.address(member.endpoint);
    encoder.uint_field("DelegateCur", versions.delegate_current);
    encoder.uint_field("DelegateMax", versions.delegate_max);
    encoder.uint_field("DelegateMin", versions.delegate_min);
    if (extended) {
        encoder.boolean_field("Drained", cluster::is_drained(tags));
        time_field("HeldOut", member.held_until_ns);
        encoder.uint_field("Incarnation", member.incarnation);
    }
    encoder.text_field("Name", member.name);
    encoder.uint_field("Port", member.endpoint.port());
    encoder.uint_field("ProtocolCur", versions.protocol_current);
    encoder.uint_field("ProtocolMax", versions.protocol_max);
    encoder.uint_field("ProtocolMin", versions.protocol_min);
    if (extended) {
        encoder.boolean_field("Self", member.self);
        time_field("Since", member.since_ns);
    }
    encoder.text_field("Status", cluster::to_string(member.status));
    if (extended)
        encoder.boolean_field("Suspect", member.suspect);
    const std::vector<format::TextPair> pairs(tags.begin(), tags.end());
    encoder.key("Tags");
    encoder.text_map(pairs);
    encoder.end_map();
}

void write_members(format::Encoder& encoder, std::span<const MemberRecord> members,
                   std::uint64_t index) {
    write_past_members(encoder, members, index, {});
}

void write_past_members(format::Encoder& encoder, std::span<const MemberRecord> members,
                        std::uint64_t seq, const PastInfo& past) {
    const auto optional_field = [&](std::string_view key, const auto& value) {
        if (value) {
            encoder.key(key);
            write_value({.encoder = encoder}, *value);
        }
    };
    encoder.begin_body((encoder.extended() ? 2U : 1U) + (past.downtime ? 1U : 0U) +
                       (past.leader ? 1U : 0U) + (past.starting ? 1U : 0U));
    optional_field("Downtime", past.downtime);
    if (encoder.extended())
        encoder.uint_field("Index", seq);
    optional_field("Leader", past.leader);
    encoder.key("Members");
    encoder.begin_list(members.size());
    for (const MemberRecord& member : members)
        write_member(encoder, member);
    encoder.end_list();
    optional_field("Starting", past.starting);
    encoder.end_body();
}

}  // namespace muster::api
