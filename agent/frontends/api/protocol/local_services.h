// Commands that change this host's instances (docs/services.md). They work before the agent has
// joined.
#pragma once

#include "agent/features/services/attach_terms.h"
#include "agent/frontends/api/protocol/command.h"

namespace muster::api {

// Checks the name and the optional ID of an instance.
Result<void> check_instance_name(const Bytes& name, const Bytes& id);
Result<void> check_port_or_weight(std::uint64_t port, std::uint64_t weight);

// Keeps an instance up until this connection closes. A declared instance must have the check
// `attached`, and the other fields must then be absent or as declared. Otherwise `port` is
// required and creates an instance that vanishes with the connection. Fails with
// ErrorCode::AlreadyAttached while another connection is attached to the instance.
struct ServiceAttachRequest {
    Bytes name = {};
    Bytes id = {};
    std::uint64_t port = 0;
    std::optional<std::uint64_t> weight = {};  // 1 if absent
    std::vector<Bytes> instance_tags = {};
    format::TextMap meta = {};

    Fields fields() {
        return {{"Name", name},
                {"ID", id},
                {"Port", port, Field::OmitIfEmpty},
                {"Weight", weight, Field::OmitIfEmpty},
                {"InstanceTags", instance_tags, Field::OmitIfEmpty},
                {"Meta", meta, Field::OmitIfEmpty}};
    }
    Result<void> validate() const;
    // REQUIRES: validate() returns no error.
    services::AttachTerms terms() const;
};

inline constexpr std::size_t max_note_size = 1024;

// Reports a result for a declared instance with the check `ttl`.
struct ServiceReportRequest {
    Bytes name = {};
    Bytes id = {};
    std::optional<bool> up = {};  // required
    Bytes note = {};              // becomes the check's output
    Bytes check = {};             // the check's ID; needed if the instance has several TTL checks

    Fields fields() {
        return {{"Name", name},
                {"ID", id},
                {"Up", up},
                {"Note", note},
                {"Check", check, Field::OmitIfEmpty}};
    }
    Result<void> validate() const;
};

// Announces an instance as down whatever its checks say, or ends that.
struct ServiceDrainRequest {
    Bytes name = {};
    Bytes id = {};
    bool undo = false;
    Duration time = {};  // zero drains until further notice

    Fields fields() {
        return {{"Name", name},
                {"ID", id},
                {"Undo", undo, Field::OmitIfEmpty},
                {"For", time, Field::OmitIfEmpty}};
    }
    Result<void> validate() const;
};

// Changes an instance's tags in one step. Without a change, it only returns them.
struct ServiceTagsRequest {
    Bytes name = {};
    Bytes id = {};
    std::vector<Bytes> add = {};
    std::vector<Bytes> remove = {};
    bool reset = false;  // first return to the declared tags

    Fields fields() {
        return {{"Name", name}, {"ID", id}, {"Add", add}, {"Remove", remove}, {"Reset", reset}};
    }
    Result<void> validate() const;
};

struct ServiceTagsReply {
    std::vector<Bytes> instance_tags = {};

    Fields fields() { return {{"InstanceTags", "instance_tags", instance_tags}}; }
};

namespace commands {
// These need the right to make changes, or the instance's declared `user`. The handler checks that.
inline constexpr Command<ServiceAttachRequest, NoBody> service_attach{"service-attach", Read,
                                                                      PerConnection};
inline constexpr Command<ServiceReportRequest, NoBody> service_report{"service-report", Read};
inline constexpr Command<ServiceDrainRequest, NoBody> service_drain{"service-drain", Read};
// Ends this connection's attachments as a planned stop, which does not count towards damping.
inline constexpr Command<NoBody, NoBody> service_detach{"service-detach", Read, PerConnection};

inline constexpr Command<ServiceTagsRequest, ServiceTagsReply> service_tags{"service-tags", Write};
}  // namespace commands

}  // namespace muster::api
