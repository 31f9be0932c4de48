#include "agent/core/ring/member_set.h"

#include <algorithm>
#include <utility>

#include "agent/core/ring/hash.h"
#include "swim/base/byte_order.h"
#include "swim/base/hex.h"
#include "swim/base/integers.h"

namespace muster::ring {
namespace {

bool by_name(const Member& a, const Member& b) {
    return a.name < b.name;
}

void normalize(std::vector<Member>& members) {
    std::erase_if(members, [](const Member& member) {
        return member.name.size() > max_text_size || member.zone.size() > max_text_size;
    });
    if (!std::ranges::is_sorted(members, by_name))
        std::ranges::stable_sort(members, by_name);
    std::size_t kept = 0;
    for (std::size_t i = 0; i < members.size(); ++i) {
        if (i + 1 < members.size() && members[i + 1].name == members[i].name)
            continue;
        if (kept != i)
            members[kept] = std::move(members[i]);
        ++kept;
    }
    members.resize(kept);
}

std::uint64_t fingerprint_of(const Placement& placement, const std::vector<Member>& members) {
    Bytes input = "muster-ring-1\n";
    input.push_back(static_cast<char>(placement.algorithm));
    append_little_endian(placement.vnodes, 4, input);
    append_little_endian(members.size(), 4, input);
    for (const Member& member : members) {
        append_little_endian(member.name.size(), 2, input);
        input += member.name;
        append_little_endian(member.weight, 4, input);
        append_little_endian(member.zone.size(), 2, input);
        input += member.zone;
    }
    return xxh3_64(input);
}

}  // namespace

const char* to_string(Algorithm algorithm) {
    return algorithm == Algorithm::Vnodes ? "vnodes" : "rendezvous";
}

std::optional<std::uint32_t> parse_weight(BytesView text) {
    const auto weight = parse_integer<std::uint32_t>(text);
    return text.size() <= 3 && weight <= max_weight ? weight : std::nullopt;
}

Member member_of(BytesView name, const cluster::Tags& tags, const MemberTags& tag_names,
                 bool drained) {
    Member member;
    member.name = name;
    member.zone = cluster::tag_value(tags, tag_names.zone);
    if (const auto weight_tag = tags.find(tag_names.weight); weight_tag != tags.end()) {
        const auto weight = parse_weight(weight_tag->second);
        member.weight = weight.value_or(1);
        member.bad_weight = !weight.has_value();
    }
    if (drained)
        member.weight = 0;
    return member;
}

MemberSet::MemberSet(Placement placement, std::vector<Member> members)
    : placement_(placement), members_(std::move(members)) {
    if (placement_.algorithm == Algorithm::Rendezvous)
        placement_.vnodes = 0;
    normalize(members_);
    for (const Member& member : members_)
        total_weight_ += member.weight;
    fingerprint_ = fingerprint_of(placement_, members_);
}

std::uint32_t MemberSet::find(BytesView name) const {
    const auto at = std::ranges::lower_bound(members_, name, {}, &Member::name);
    return at != members_.end() && at->name == name
               ? static_cast<std::uint32_t>(at - members_.begin())
               : no_rank;
}

std::size_t MemberSet::memory() const {
    const std::size_t inline_capacity = Bytes().capacity();  // small-string capacity
    std::size_t bytes = sizeof(MemberSet) + members_.capacity() * sizeof(Member);
    for (const Member& member : members_)
        for (const Bytes* text : {&member.name, &member.zone})
            bytes += text->capacity() > inline_capacity ? text->capacity() + 1 : 0;
    return bytes;
}

std::string fingerprint_text(std::uint64_t fingerprint) {
    return hex16(fingerprint);
}

}  // namespace muster::ring
