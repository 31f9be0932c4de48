#include "agent/frontends/registry/definition.h"

#include <fmt/format.h>

#include <initializer_list>
#include <utility>

#include "agent/frontends/registry/object_reader.h"
#include "agent/platform/format/input.h"

namespace muster::registry {
namespace {

struct Feature {
    const char* key;
    const char* name;  // in the plural
};

// Returns true if any of the features is used.
bool note_unsupported(ObjectReader& reader, std::initializer_list<Feature> features,
                      Remarks& remarks) {
    const std::size_t before = remarks.unsupported.size();
    for (const auto& [key, name] : features)
        if (reader.is_set(key))
            remarks.unsupported.push_back(fmt::format("{} are not supported ({})", name, key));
    return remarks.unsupported.size() > before;
}

// Call it after all other keys have been read.
void note_rest(ObjectReader& reader, std::initializer_list<const char*> harmless,
               Remarks& remarks) {
    for (const char* const key : harmless)
        if (reader.is_set(key))
            remarks.ignored.push_back(std::string(key) + " has no equivalent");
    for (std::string& phrase : reader.unknown_keys())
        remarks.unsupported.push_back(std::move(phrase));
}

// Returns true if Status means up. `status` is its default.
bool read_status(ObjectReader& reader, Bytes status) {
    reader.read("Status", status);
    const std::string word = format::keyword(status);
    if (word != "passing" && word != "warning" && word != "critical")
        reader.fail("Status must be passing, warning or critical, got " + excerpt(status));
    return word != "critical";
}

void read_other_kinds(ObjectReader& reader, CheckDefinition& out, Remarks& remarks) {
    reader.read("Args", out.command);
    reader.read("ScriptArgs", out.command);
    Bytes script;
    Bytes shell = "/bin/sh";
    reader.read("Script", script);
    reader.read("Shell", shell);
    if (!script.empty())
        out.command = {shell, "-c", script};

    out.has_other_kind = note_unsupported(reader,
                                          {{"DockerContainerID", "Docker checks"},
                                           {"GRPC", "gRPC checks"},
                                           {"H2PING", "HTTP/2 ping checks"},
                                           {"UDP", "UDP checks"},
                                           {"OSService", "OS service checks"},
                                           {"AliasService", "alias checks"},
                                           {"AliasNode", "alias checks"}},
                                          remarks);
    if (!out.has_other_kind)
        return;
    out.command.clear();  // a Docker check's command must not run on the host
    Bytes target;
    reader.read("GRPC", target);
    reader.read("H2PING", target);
    if (out.check.tcp.empty())
        out.check.tcp = target.substr(0, target.find('/'));
}

void read_weights(ObjectReader& reader, Definition& out) {
    for (const api::Value* const object : reader.elements("Weights")) {
        ObjectReader weights(*object, "Weights");
        weights.read("Passing", out.service.weight);
        note_rest(weights, {"Warning"}, out.remarks);
        if (!weights.result())
            reader.fail(weights.result().error().text);
    }
}

void read_checks(ObjectReader& reader, const char* key, Definition& out) {
    for (const api::Value* const object : reader.elements(key)) {
        Result<CheckDefinition> check = read_check_definition(*object, out.remarks);
        if (!check)
            return reader.fail(check.error().text);
        // Some clients send an empty check for none.
        if (check->check != api::RegisteredCheck() || !check->command.empty() ||
            check->has_other_kind) {
            out.checks.push_back(*std::move(check));
        }
    }
}

// Returns true if the key has another value than `usual`.
bool note_unless(ObjectReader& reader, const Feature& feature, BytesView usual, Remarks& remarks) {
    Bytes value;
    reader.read(feature.key, value);
    return value != usual && note_unsupported(reader, {feature}, remarks);
}

Result<api::Value> parse_body(BytesView body) {
    if (body.size() > max_body_size)
        return Error{"the body exceeds the limit of 128 KiB"};
    if (format::trim(body).empty())
        return Error{"the body is empty: send a JSON object"};
    return api::parse_json(body, {.values = 4096});
}

Error script_check_error() {
    return {
        "script checks are not supported, because no request may run a command: "
        "declare the service in a [[provide]] table"};
}

}  // namespace

Result<CheckDefinition> read_check_definition(const api::Value& object, Remarks& remarks) {
    ObjectReader reader(object, "a check");
    CheckDefinition out;
    api::RegisteredCheck& check = out.check;
    reader.read("ID", check.id);
    reader.read("CheckID", check.id);
    reader.read("Name", check.name);
    reader.read("Notes", check.notes);
    reader.read("ServiceID", out.service_id);
    reader.read("HTTP", check.http);
    reader.read("TCP", check.tcp);
    reader.read("TTL", check.ttl);
    reader.read("Interval", check.interval);
    reader.read("Timeout", check.timeout);
    reader.read("Method", check.method);
    reader.read("Header", check.headers);
    reader.read("TLSSkipVerify", check.skip_verify);
    reader.read("TLSServerName", check.server_name);
    reader.read("DisableRedirects", check.disable_redirects);
    reader.read("SuccessBeforePassing", check.rise);
    reader.read("FailuresBeforeCritical", check.fall);
    reader.read("DeregisterCriticalServiceAfter", check.deregister_after);
    check.starts_passing = read_status(reader, "critical");
    read_other_kinds(reader, out, remarks);
    if (!check.http.empty() && !std::exchange(check.tcp, {}).empty())
        remarks.ignored.emplace_back("as in Consul, a check that has HTTP ignores TCP");
    note_unless(reader, {"Namespace", "namespaces"}, "default", remarks);
    note_unless(reader, {"Partition", "admin partitions"}, "default", remarks);
    note_unsupported(reader,
                     {{"Body", "checks with a request body"}, {"TCPUseTLS", "TCP checks with TLS"}},
                     remarks);
    note_rest(reader,
              {"FailuresBeforeWarning", "OutputMaxSize", "GRPCUseTLS", "H2PingUseTLS", "Token"},
              remarks);
    if (!reader.result())
        return reader.result().error();
    return out;
}

Result<Definition> read_definition(const api::Value& object) {
    ObjectReader reader(object, "the service");
    Definition out;
    reader.read("Name", out.service.name);
    reader.read("ID", out.service.id);
    reader.read("Address", out.service.address);
    reader.read("Port", out.service.port);
    reader.read("Tags", out.service.tags);
    reader.read("Meta", out.service.meta);
    read_weights(reader, out);
    read_checks(reader, "Check", out);
    read_checks(reader, "Checks", out);
    out.is_proxy =
        note_unless(reader, {"Kind", "Connect proxies and gateways"}, "typical", out.remarks);
    note_unless(reader, {"Namespace", "namespaces"}, "default", out.remarks);
    note_unless(reader, {"Partition", "admin partitions"}, "default", out.remarks);
    note_unsupported(reader,
                     {{"Connect", "Connect services"},
                      {"Proxy", "Connect proxies"},
                      {"SocketPath", "services on Unix sockets"}},
                     out.remarks);
    note_rest(reader, {"EnableTagOverride", "TaggedAddresses", "Locality", "Token"}, out.remarks);
    if (!reader.result())
        return reader.result().error();
    return out;
}

Result<api::Registration> parse_registration(BytesView body) {
    const Result<api::Value> object = parse_body(body);
    if (!object)
        return object.error();
    if (object->find("service") != nullptr || object->find("services") != nullptr) {
        return Error{
            "this is a configuration file: send only the service's own object, or use `musterd "
            "import-consul`"};
    }
    Result<Definition> definition = read_definition(*object);
    if (!definition)
        return definition.error();
    if (!definition->remarks.unsupported.empty())
        return Error{definition->remarks.unsupported.front()};
    for (CheckDefinition& each : definition->checks) {
        if (!each.command.empty())
            return script_check_error();
        definition->service.checks.push_back(std::move(each.check));
    }
    return std::move(definition->service);
}

Result<api::CheckRegisterRequest> parse_check_registration(BytesView body) {
    const Result<api::Value> object = parse_body(body);
    Remarks remarks;
    Result<CheckDefinition> definition =
        object ? read_check_definition(*object, remarks) : object.error();
    if (!definition)
        return definition.error();
    if (!remarks.unsupported.empty())
        return Error{remarks.unsupported.front()};
    if (!definition->command.empty())
        return script_check_error();
    api::RegisteredCheck& check = definition->check;
    if (check.name.empty())
        return Error{"the check needs a Name"};
    if (definition->service_id.empty())
        return Error{"it needs a ServiceID, because muster has no checks of a whole node"};
    if (check.id.empty())
        check.id = check.name;
    return api::CheckRegisterRequest{std::move(definition->service_id), std::move(check)};
}

Result<api::CheckUpdateRequest> parse_check_update(BytesView body) {
    const Result<api::Value> object = parse_body(body);
    if (!object)
        return object.error();
    ObjectReader reader(*object, "the body");
    api::CheckUpdateRequest request{.up = read_status(reader, "")};
    reader.read("Output", request.note);
    if (!reader.result())
        return reader.result().error();
    return request;
}

}  // namespace muster::registry
