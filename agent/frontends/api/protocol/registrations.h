// Commands that add instances at run time, for Consul's clients (docs/consul.md).
// Names and IDs are Consul's. The commands fail unless the configuration turns registration on.
//
// A change takes effect before its reply, but is stored and announced later. `service-sync` waits
// for that, so one disk write can serve many changes.
#pragma once

#include "agent/frontends/api/protocol/command.h"

namespace muster::api {

// Exactly one of `http`, `tcp` and `ttl` is set. There is deliberately no field for a command.
struct RegisteredCheck {
    Bytes id = {};  // empty selects service:ID, or service:ID:N for one of several
    Bytes name = {};
    Bytes notes = {};
    Bytes http = {};  // a URL
    Bytes tcp = {};   // HOST:PORT
    Duration ttl = {};
    Duration interval = {};
    Duration timeout = {};  // zero selects 10 s
    bool starts_passing = false;
    Bytes method = {};
    format::TextMap headers = {};
    bool skip_verify = false;
    Bytes server_name = {};
    std::uint64_t rise = 0;  // 0 selects 1, as for `fall`
    std::uint64_t fall = 0;
    Duration deregister_after = {};  // zero means never
    bool disable_redirects = false;

    Fields fields() {
        return {{"ID", id},
                {"Name", name},
                {"Notes", notes},
                {"HTTP", http},
                {"TCP", tcp},
                {"TTL", ttl},
                {"Interval", interval},
                {"Timeout", timeout},
                {"StartsPassing", starts_passing},
                {"Method", method},
                {"Headers", headers},
                {"TLSSkipVerify", skip_verify},
                {"TLSServerName", server_name},
                {"Rise", rise},
                {"Fall", fall},
                {"DeregisterAfter", deregister_after},
                {"DisableRedirects", disable_redirects, Field::OmitIfEmpty}};
    }
    bool operator==(const RegisteredCheck&) const = default;
};

// Replaces the registration with the same ID. The data directory holds it in the same form.
struct Registration {
    Bytes name = {};
    Bytes id = {};             // empty selects `name`
    Bytes address = {};        // an IP address or a host name; empty selects the member's address
    std::uint64_t port = 0;    // 0 means none
    std::uint64_t weight = 0;  // 0 selects 1
    std::vector<Bytes> tags = {};
    format::TextMap meta = {};
    std::vector<RegisteredCheck> checks = {};
    bool keep_checks = false;  // keeps the earlier checks whose IDs are not in `checks`

    Fields fields() {
        return {
            {"Name", name}, {"ID", id},         {"Address", address},
            {"Port", port}, {"Weight", weight}, {"InstanceTags", tags},
            {"Meta", meta}, {"Checks", checks}, {"KeepChecks", keep_checks, Field::OmitIfEmpty}};
    }
    const Bytes& effective_id() const { return id.empty() ? name : id; }
    bool operator==(const Registration&) const = default;
};

struct DeregisterRequest {
    Bytes id = {};

    Fields fields() { return {{"ID", id}}; }
};

struct MaintenanceRequest {
    Bytes id = {};
    bool enable = false;

    Fields fields() { return {{"ID", id}, {"Enable", enable}}; }
};

// Adds a check to a registered instance, or replaces the one with the same ID.
struct CheckRegisterRequest {
    Bytes id = {};               // of the instance
    RegisteredCheck check = {};  // it needs an ID

    Fields fields() { return {{"ID", id}, {"Check", check}}; }
};

struct CheckDeregisterRequest {
    Bytes id = {};  // of the check

    Fields fields() { return {{"ID", id}}; }
};

// Reports a result for a registered TTL check.
struct CheckUpdateRequest {
    Bytes id = {};  // of the check
    bool up = false;
    Bytes note = {};

    Fields fields() { return {{"ID", id}, {"Up", up}, {"Note", note}}; }
};

struct RegistrationReply {
    bool found = false;    // false if nothing is registered with the request's ID
    bool changed = false;  // false if the request only repeated or renewed an earlier one

    Fields fields() { return {{"Found", "found", found}, {"Changed", "changed", changed}}; }
};

namespace commands {
inline constexpr Command<Registration, RegistrationReply> service_register{"service-register",
                                                                           Register};
inline constexpr Command<DeregisterRequest, RegistrationReply> service_deregister{
    "service-deregister", Register};
inline constexpr Command<MaintenanceRequest, RegistrationReply> service_maintenance{
    "service-maintenance", Register};
inline constexpr Command<CheckUpdateRequest, RegistrationReply> check_update{"check-update",
                                                                             Register};
inline constexpr Command<CheckRegisterRequest, RegistrationReply> check_register{"check-register",
                                                                                 Register};
inline constexpr Command<CheckDeregisterRequest, RegistrationReply> check_deregister{
    "check-deregister", Register};
inline constexpr Command<NoBody, NoBody> service_sync{"service-sync", Register};
}  // namespace commands

}  // namespace muster::api
