#include "agent/frontends/api/protocol/members.h"

#include <algorithm>
#include <cmath>

#include "agent/core/cluster/coordinates/projection.h"
#include "agent/core/cluster/tags/muster_tag.h"
#include "swim/base/lookup.h"

namespace muster::api {

namespace {

constexpr char not_finite[] = "expected finite numbers";

void write_member_json(format::JsonEncoder& json, const MemberInfo& member) {
    json.begin_map(0);
    json.text_field("name", member.name);
    json.key("addr");
    json.address(member.endpoint);
    json.uint_field("port", member.endpoint.port());
    json.text_field("status", member.shown_status().text);
    json_field(json, "tags", member.tags);
    json_field(json, "incarnation", std::optional<std::uint64_t>(member.incarnation));
    json_field(json, "since", member.since_ns, Field::Timestamp);
    json.key("held_out");
    if (member.held_until_ns) {
        json.begin_map(0);
        json_field(json, "until", *member.held_until_ns, Field::Timestamp | Field::JsonNullIfEmpty);
        json.end_map();
    } else {
        json.nil();
    }
    json.boolean_field("drained", cluster::is_drained(member.tags));
    json.key("protocol");
    json.begin_map(0);
    json.uint_field("min", member.versions.delegate_min);
    json.uint_field("max", member.versions.delegate_max);
    json.uint_field("version", member.versions.delegate_current);
    json.end_map();
    json.end_map();
}

// Converts seconds to milliseconds with three decimals. Adding 0.0 turns -0 into 0.
double rounded_ms(double seconds) {
    return std::round(seconds * 1e6) / 1e3 + 0.0;
}

}  // namespace

void MemberInfo::read(RecordReader& reader) {
    Bytes ip;
    std::uint16_t port = 0;
    reader.read("Name", name);
    reader.read("Addr", ip);
    reader.read("Port", port);
    read_value(reader, "Status", status);
    reader.read("Tags", tags);
    reader.read("ProtocolMin", versions.protocol_min);
    reader.read("ProtocolMax", versions.protocol_max);
    reader.read("ProtocolCur", versions.protocol_current);
    reader.read("DelegateMin", versions.delegate_min);
    reader.read("DelegateMax", versions.delegate_max);
    reader.read("DelegateCur", versions.delegate_current);
    read_value(reader, "Incarnation", incarnation);
    read_value(reader, "Since", since_ns);
    read_value(reader, "Suspect", suspect);
    read_value(reader, "Self", self);
    read_value(reader, "HeldOut", held_until_ns);
    if (const auto parsed = Endpoint::from_bytes(ip, port))
        endpoint = *parsed;
}

const char* to_string(MemberStatus status) {
    return enum_name(status, {"none", "alive", "suspect", "leaving", "left", "failed", "gone"});
}

Keyword<MemberStatus> MemberInfo::shown_status() const {
    return status == MemberStatus::Alive && suspect.value_or(false) ? MemberStatus::Suspect
                                                                    : status;
}

void MembersReply::read(RecordReader& reader) {
    read_value(reader, "Index", index);
    read_value(reader, "Members", members);
    read_value(reader, "Leader", past.leader);
    read_value(reader, "Downtime", past.downtime);
    read_value(reader, "Starting", past.starting);
}

std::vector<const MemberInfo*> by_name(const std::vector<MemberInfo>& members) {
    std::vector<const MemberInfo*> order;
    order.reserve(members.size());
    for (const MemberInfo& member : members)
        order.push_back(&member);
    std::ranges::sort(order, {}, &MemberInfo::name);
    return order;
}

std::string to_json(const MembersReply& reply) {
    return json_object([&](format::JsonEncoder& json) {
        json_field(json, "index", reply.index);
        json.key("members");
        json.begin_list(reply.members.size());
        for (const MemberInfo* member : by_name(reply.members))
            write_member_json(json, *member);
        json.end_list();
        if (reply.past.leader)
            json_field(json, "leader", reply.past.leader);
        if (reply.past.downtime)
            json_field(json, "downtime", reply.past.downtime);
        if (reply.past.starting)
            json_field(json, "starting", reply.past.starting);
    });
}

CoordinateReply CoordinateReply::of(const std::optional<cluster::Coordinate>& coordinate) {
    if (!coordinate)
        return {};
    return {true, {coordinate->vec, coordinate->error, coordinate->adjustment, coordinate->height}};
}

std::optional<cluster::Coordinate> CoordinateReply::coordinate() const {
    if (!ok || !position.vec)
        return std::nullopt;
    cluster::Coordinate result;
    result.vec = *position.vec;
    result.error = position.error;
    result.adjustment = position.adjustment;
    result.height = position.height;
    return result;
}

Result<void> CoordinateReply::validate() const {
    const std::optional<cluster::Coordinate> value = coordinate();
    return ok && !(value && value->is_valid()) ? Error{not_finite} : Result<void>();
}

template <>
Fields fields_of(cluster::NamedCoordinate& record) {
    return {{"Name", record.name},
            {"Adjustment", record.coordinate.adjustment},
            {"Error", record.coordinate.error},
            {"Height", record.coordinate.height},
            {"Vec", record.coordinate.vec}};
}

Result<void> CoordinatesReply::validate() const {
    const auto is_valid = [](const auto& member) { return member.coordinate.is_valid(); };
    return std::ranges::all_of(all, is_valid) ? Result<void>() : Error{not_finite};
}

std::string to_json(const CoordinatesReply& reply) {
    const std::vector<std::optional<cluster::PlanePoint>> places =
        cluster::project_to_plane(reply.all);
    const auto self = std::ranges::find_if(
        reply.all, [&](const auto& member) { return member.name == reply.self; });
    return json_object([&](format::JsonEncoder& json) {
        json.text_field("node", reply.self);
        json.key("members");
        json.begin_list(reply.all.size());
        for (std::size_t i = 0; i < reply.all.size(); ++i) {
            const auto& [name, coordinate] = reply.all[i];
            std::optional<std::array<double, 2>> place;
            if (const std::optional<cluster::PlanePoint>& point = places[i])
                place = {rounded_ms(point->x), rounded_ms(point->y)};
            std::optional<Duration> rtt;
            if (self != reply.all.end()) {
                rtt = name == reply.self ? Duration::zero()
                                         : cluster::distance(self->coordinate, coordinate);
            }
            json.begin_map(0);
            json.text_field("name", name);
            json_field(json, "vec", coordinate.vec);
            json.float64_field("height", coordinate.height);
            json.float64_field("adjustment", coordinate.adjustment);
            json.float64_field("error", coordinate.error);
            json_field(json, "place_ms", place);
            json_field(json, "rtt_ms", rtt);
            json.end_map();
        }
        json.end_list();
    });
}

}  // namespace muster::api
