// A member offers an instance by setting a tag (docs/internals/services.md, "Wire format"):
//
//     svc.NAME[.ID] = PORT/STATE[/WEIGHT[/ADDRESS]]
//
// A tag that does not parse is an ordinary tag. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/cluster/tags/tags.h"
#include "swim/base/endpoint.h"
#include "swim/base/result.h"

namespace muster::cluster {

inline constexpr std::size_t max_service_name_size = 32;
inline constexpr std::uint32_t max_service_weight = 100;
// Counts a member's announcements, so that its tags differ after up, down and up again.
inline constexpr BytesView service_counter_tag_name = "muster.svc";

// Returns true for 1 to 32 characters of a-z, 0-9 and inner '-'. IDs have the same form.
bool is_service_name(BytesView text);
// Fails for an invalid name, with an error that quotes `text` and states the form. `what` is
// "service name" or "instance ID".
Result<void> validate_service_name(BytesView text, std::string_view what = "service name");

// Identifies an instance among those of one member.
struct InstanceName {
    Bytes service = {};
    Bytes id = {};  // may be empty

    // Parses NAME or NAME.ID.
    static Result<InstanceName> parse(BytesView text);
    std::string to_string() const;  // NAME or NAME.ID
    Bytes tag_name() const;         // svc.NAME or svc.NAME.ID

    bool operator==(const InstanceName&) const = default;
    bool operator<(const InstanceName& other) const {
        return service != other.service ? service < other.service : id < other.id;
    }
};

struct ServiceTag {
    InstanceName name = {};
    std::uint16_t port = 0;  // not 0
    bool up = false;
    std::uint32_t weight = 1;
    Endpoint address = {};  // its port is 0; unspecified selects the member's address

    // Returns the tag's value in its shortest form.
    Bytes value() const;
    // Returns the instance's address and port, given the address of its member.
    Endpoint endpoint(const Endpoint& member) const;

    bool operator==(const ServiceTag&) const = default;
};

// Parses an IP address without brackets, port or zone. Returns nullopt for anything else, and for
// a wildcard address.
std::optional<Endpoint> parse_service_address(BytesView text);
// Returns nullopt if the tag is an ordinary one.
std::optional<ServiceTag> parse_service_tag(BytesView key, BytesView value);
// Returns the service tags among `tags`, sorted by name.
std::vector<ServiceTag> service_tags(const Tags& tags);
// Returns false if encoded tags have no service tag. It is much cheaper than decoding them.
bool may_have_service_tags(BytesView meta);
// Returns true if `tags` have an instance of `service` that is up.
bool offers_service(const Tags& tags, BytesView service);

}  // namespace muster::cluster
