// Parses Consul's service definitions, in the spelling of both its API and its files. It checks
// types only; mapping.h checks the values. Pure.
#pragma once

#include <string>
#include <vector>

#include "agent/frontends/api/protocol/registrations.h"

namespace muster::registry {

inline constexpr std::size_t max_body_size = std::size_t{128} * 1024;

// What a definition asks for and muster does not do. Each entry names the key.
struct Remarks {
    std::vector<std::string> unsupported = {};  // the service would behave differently
    std::vector<std::string> ignored = {};      // harmless
};

struct CheckDefinition {
    api::RegisteredCheck check = {};
    std::vector<Bytes> command = {};  // of a script check, which only a file may have
    Bytes service_id = {};
    bool has_other_kind = false;  // such as gRPC; `check.tcp` then has its target, if any
};

struct Definition {
    api::Registration service = {};  // without its checks
    std::vector<CheckDefinition> checks = {};
    bool is_proxy = false;  // part of Consul's service mesh
    Remarks remarks = {};
};

Result<Definition> read_definition(const api::Value& object);
Result<CheckDefinition> read_check_definition(const api::Value& object, Remarks& remarks);

// Parses the body of a registration. Fails if it has a script check or anything unsupported.
Result<api::Registration> parse_registration(BytesView body);
// Parses the body of agent/check/register, under the same rules. The check must name a service.
Result<api::CheckRegisterRequest> parse_check_registration(BytesView body);
// Parses the body of agent/check/update. The result has no ID.
Result<api::CheckUpdateRequest> parse_check_update(BytesView body);

}  // namespace muster::registry
