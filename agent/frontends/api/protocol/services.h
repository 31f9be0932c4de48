// Commands that list services and pick instances (docs/services.md).
//
// To wait for a change, send `services` with the header's MinIndex set to the last reply's Index
// plus one, as for `members`. The index is the view's, so the instances may be unchanged.
//
// Until the agent has joined, `services` and `pick` fail with ErrorCode::NotJoined. The Local form
// of `services` works from the start.
#pragma once

#include "agent/features/services/instance.h"
#include "agent/frontends/api/protocol/check_info.h"
#include "agent/frontends/api/protocol/command.h"

namespace muster::api {

struct InstanceInfo {
    Bytes service = {};
    Bytes id = {};
    Bytes member = {};
    Bytes addr = {};  // an IP address as text, without brackets
    std::uint64_t port = 0;
    std::uint64_t weight = 0;
    bool healthy = false;
    Keyword<services::Health> reason = {};  // empty if healthy
    bool suspect = false;                   // see services::keep_targets()
    // The member's tags, without those of its services. The reply to `pick` has none.
    std::optional<format::TextMap> tags = {};
    std::optional<CheckInfo> check = {};  // only in the Local form
    // The fields of services::Description.
    std::vector<Bytes> instance_tags = {};
    format::TextMap meta = {};
    Bytes registered_name = {};
    Bytes registered_id = {};
    Bytes host = {};
    std::uint64_t listed_weight = 0;
    bool no_port = false;      // `port` is a placeholder, because 0 is not a valid port
    bool extra = false;        // it has no `svc.*` tag, so rings and picks by key ignore it
    bool undescribed = false;  // its description has not arrived, so those fields are empty
    bool backup = false;       // it is healthy, but `prefer_tag` selects other instances
    bool reserve = false;      // it counts as healthy only if no other instance matches
    bool drained = false;      // by `service-drain`, not with the whole host

    Fields fields() {
        return {{"Service", "service", service},
                {"ID", "id", id},
                {"Member", "member", member},
                {"Addr", "addr", addr},
                {"Port", "port", port},
                {"Weight", "weight", weight},
                {"Healthy", "healthy", healthy},
                {"Reason", "reason", reason, Field::JsonNullIfEmpty},
                {"Suspect", "suspect", suspect},
                {"Tags", "tags", tags, Field::OmitIfEmpty},
                {"Check", "check", check, Field::OmitIfEmpty},
                {"InstanceTags", "instance_tags", instance_tags, Field::OmitIfEmpty},
                {"Meta", "meta", meta, Field::OmitIfEmpty},
                {"RegisteredName", registered_name, Field::OmitIfEmpty},
                {"RegisteredID", registered_id, Field::OmitIfEmpty},
                {"Host", host, Field::OmitIfEmpty},
                {"ListedWeight", listed_weight, Field::OmitIfEmpty},
                {"NoPort", no_port, Field::OmitIfEmpty},
                {"Extra", "extra", extra, Field::OmitIfEmpty},
                {"Undescribed", "undescribed", undescribed, Field::OmitIfEmpty},
                {"Backup", "backup", backup, Field::OmitIfEmpty},
                {"Reserve", "reserve", reserve, Field::OmitIfEmpty},
                {"Drained", "drained", drained, Field::OmitIfEmpty | Field::JsonOmitIfEmpty}};
    }
    // Checks the names, the address and the numbers. In a decoded reply they are therefore safe to
    // write into a configuration file. The member's name, its tags and the description are not.
    Result<void> validate() const;
    // Returns the record of an instance, without `tags`, `check` and `drained`.
    static InstanceInfo of(const services::Instance& instance);
    void set_description(services::Description description);
    services::Tier tier() const;
    // Returns false if the address or the port is a placeholder.
    bool has_endpoint() const;
    // REQUIRES: validate() returns no error.
    Endpoint endpoint() const {
        const Endpoint address = cluster::parse_service_address(addr).value_or(Endpoint());
        return address.with_port(static_cast<std::uint16_t>(port));
    }
};

// Updates `healthy`, `reason` and `backup` after a client has filtered the agent's list.
void apply_tiers(std::vector<InstanceInfo>& instances);

inline constexpr std::size_t max_tag_filters = 32;

struct ServicesRequest {
    Bytes name = {};            // empty selects all services; an unknown one has no instances
    bool healthy = false;       // only healthy instances
    format::TextMap tags = {};  // exact values of the member's tags; a missing tag counts as empty
    bool local = false;         // only the instances that this agent checks, with their checks
    std::vector<Bytes> instance_tags = {};  // the instance must have all of these
    format::TextMap meta = {};  // exact values of the instance's meta, compared like `tags`
    bool described = false;     // omits undescribed instances, as the last two filters do

    Fields fields() {
        return {{"Name", name},
                {"Healthy", healthy},
                {"Tags", tags},
                {"Local", local},
                {"InstanceTags", instance_tags, Field::OmitIfEmpty},
                {"Meta", meta, Field::OmitIfEmpty},
                {"Described", described, Field::OmitIfEmpty}};
    }
    bool needs_descriptions() const { return described || !instance_tags.empty() || !meta.empty(); }
    Result<void> validate() const;
};

struct ServicesReply {
    std::uint64_t index = 0;
    std::vector<InstanceInfo> instances = {};  // sorted by service, member and ID
    // The live members, sorted, whose instances may be absent because their data has not arrived.
    std::vector<Bytes> incomplete = {};
    bool loading = false;  // the agent has just started, and still expects some member's data
    // The suspected and failed members, sorted, that may only be cut off from this agent.
    std::vector<Bytes> doubted = {};

    Fields fields() {
        return {{"Index", "index", index},
                {"Instances", "instances", instances},
                {"Incomplete", "incomplete", incomplete, Field::OmitIfEmpty},
                {"Loading", loading, Field::OmitIfEmpty},
                {"Doubted", "doubted", doubted, Field::OmitIfEmpty}};
    }
};

// Returns ErrorCode::NotJoined if `reply` is `loading` and incomplete, and either needs
// descriptions or is for one service that has no healthy instance yet.
Result<void> check_list_ready(const ServicesRequest& request, const ServicesReply& reply,
                              bool has_healthy);
// Returns the reply to `request`, given an unfiltered one, or the error of check_list_ready().
Result<ServicesReply> select_instances(const ServicesReply& all, const ServicesRequest& request);
// Returns the error for a request that must wait for the data of `member`.
Error still_loading_error(BytesView member);

inline constexpr std::uint64_t max_picks = 65535;

// Fails with ErrorCode::NoInstance if no healthy instance matches.
struct PickRequest {
    Bytes name = {};
    Bytes by = {};                  // round-robin, random or nearest; empty selects round-robin
    std::optional<Bytes> key = {};  // picks by rendezvous hashing; excludes `by`
    std::uint64_t count = 0;        // at most this many distinct instances; 0 selects 1
    format::TextMap tags = {};      // this and the next two are as in ServicesRequest
    std::vector<Bytes> instance_tags = {};
    format::TextMap meta = {};

    Fields fields() {
        return {{"Name", name},
                {"By", by, Field::OmitIfEmpty},
                {"Key", key, Field::OmitIfEmpty},
                {"N", count, Field::OmitIfEmpty},
                {"Tags", tags, Field::OmitIfEmpty},
                {"InstanceTags", instance_tags, Field::OmitIfEmpty},
                {"Meta", meta, Field::OmitIfEmpty}};
    }
    Result<void> validate() const;
};

struct PickReply {
    std::vector<InstanceInfo> instances = {};  // the best first; never empty on success
    std::uint64_t ignored_extras =
        0;                    // healthy extra instances that a pick by key did not consider
    bool incomplete = false;  // there may be other candidates; see ServicesReply

    Fields fields() {
        return {{"Instances", "instances", instances},
                {"IgnoredExtras", "ignored_extras", ignored_extras, Field::OmitIfEmpty},
                {"Incomplete", "incomplete", incomplete, Field::OmitIfEmpty}};
    }
};

namespace commands {
inline constexpr Command<ServicesRequest, ServicesReply> services{"services", Read, WaitsForIndex};
inline constexpr Command<PickRequest, PickReply> pick{"pick", Read, WaitsForIndex};
}  // namespace commands

}  // namespace muster::api
