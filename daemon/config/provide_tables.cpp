#include "daemon/config/provide_tables.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "agent/core/election/gossip_hints.h"
#include "agent/features/services/foreign_name.h"
#include "agent/features/services/host_address.h"
#include "agent/features/services/roster.h"
#include "agent/frontends/registry/check_target.h"
#include "daemon/config/check_tables.h"
#include "daemon/config/table_reader.h"
#include "daemon/config/toml_file.h"
#include "swim/base/ascii.h"

namespace muster {

namespace {

// Parses one [[provide]] table.
class ProvideTableReader : public TableReader {
public:
    ProvideTableReader(const ConfigTable& table, const Environment& environment)
        : TableReader(table, "provide"), provide_(table), environment_(environment) {}

    // Returns the instance, or nullopt if the table has errors. Those of its checks are appended
    // to `errors`, and append_errors() returns the rest.
    std::optional<services::Spec> read(const std::vector<std::uint16_t>& untested_ports,
                                       std::vector<std::string>& errors) {
        read_instance();
        std::optional<std::vector<services::CheckSpec>> checks =
            parse_checks(provide_, spec_.port, untested_ports, errors);
        read_description();
        read_consul_names();
        read_user();
        if (checks && spec_.port == 0 && !has_errors())
            check_without_port(*checks);
        if (has_errors() || !checks)
            return std::nullopt;
        spec_.checks = *std::move(checks);
        return spec_;
    }

private:
    void read_instance() {
        if (const Values* const name = find("name"))
            spec_.name.service = name->front();
        if (find("name") == nullptr)
            fail("name", "is required");
        else if (auto result = cluster::validate_service_name(spec_.name.service); !result)
            fail("name", result.error().text);
        if (const Values* const id = find("id")) {
            spec_.name.id = id->front();
            if (auto result = cluster::validate_service_name(spec_.name.id, "instance ID"); !result)
                fail("id", result.error().text);
        }
        if (find("port") == nullptr)
            fail("port", "is required");
        read_number("port", spec_.port, 0, 65535);
        read_number("weight", spec_.weight, 0, cluster::max_service_weight);
        if (const Values* const address = find("address"))
            read_address(address->front());
    }

    void read_address(const std::string& text) {
        if (const std::optional<Endpoint> ip = cluster::parse_service_address(text)) {
            spec_.address = *ip;
        } else if (registry::is_dns_name(text)) {
            spec_.description.host = text;
            spec_.address = services::unresolved_address();
        } else {
            fail("address",
                 "must be an IP address that clients can connect to, or a host name, without a "
                 "port, got '" +
                     text + "'");
        }
    }

    void check_without_port(const std::vector<services::CheckSpec>& checks) {
        using enum services::CheckKind;
        for (const services::CheckSpec& check : checks) {
            if (check.kind == Attached ||
                ((check.kind == Tcp || check.kind == Http) && check.port == 0)) {
                return fail(
                    "port",
                    fmt::format("must be from 1 to 65535 for check = \"{}\"{}", check.kind_name(),
                                check.kind == Attached ? "" : ", unless it has a check_port"));
            }
        }
    }

    void read_consul_names() {
        services::Description& description = spec_.description;
        if (const Values* const name = find("consul_name"); name != nullptr && !has_errors()) {
            description.name = name->front();
            // Consul's API and DNS find the service by this conversion.
            if (const Bytes converted = services::service_name_for(description.name);
                converted != spec_.name.service) {
                fail("consul_name", "belongs to another service: set name = \"" + converted + "\"");
            } else if (auto result = services::validate(description); !result) {
                fail("consul_name", result.error().text);
            }
        }
        if (const Values* const id = find("consul_id"); id != nullptr && !has_errors()) {
            description.id = id->front();
            if (auto result = services::validate(description); !result)
                fail("consul_id", result.error().text);
        }
    }

    void read_description() {
        if (const Values* const tags = find("tags"))
            spec_.description.tags = *tags;
        if (auto result = services::validate(spec_.description); !result)
            return fail("tags", result.error().text);
        for (const auto& [key, value] : pairs("meta", R"({ version = "2" })"))
            spec_.description.meta.emplace(key, value);
        if (auto result = services::validate(spec_.description); !result)
            fail("meta", result.error().text);
    }

    void read_user() {
        const Values* const user = find("user");
        if (user == nullptr)
            return;
        const std::string& name = user->front();
        if (!name.empty() && ascii::has_only(name, ascii::is_digit))
            return read_number("user", spec_.uid.emplace(), 0, UINT32_MAX - 1);
        if (environment_.find_user && !has_nul(name))
            spec_.uid = environment_.find_user(name);
        if (!spec_.uid)
            fail("user", "this host has no user named '" + name + "'");
    }

    const ConfigTable& provide_;
    const Environment& environment_;
    services::Spec spec_;
};

Result<void> check_specs_fit(const std::vector<services::Spec>& specs, const services::Room& room,
                             const services::Spec* added = nullptr) {
    std::vector<services::Offer> offers;
    offers.reserve(specs.size() + 1);
    const auto add = [&offers](services::Spec spec) {
        if (!spec.description.host.empty())  // leave room for the longest IPv4 address
            spec.address = *Endpoint::parse("255.255.255.254", 0);
        offers.push_back(spec.offer(/*up=*/false));
    };
    std::ranges::for_each(specs, add);
    if (added != nullptr)
        add(*added);
    const services::Roster roster = services::Roster().with(std::move(offers), room);
    return roster.check_all(room);
}

Bytes consul_id_of(const services::Spec& spec) {
    return spec.description.id.empty() ? spec.name.to_string() : spec.description.id;
}

// With `room`, it also reports each table that does not fit, which takes quadratic time.
// It therefore stops once the file has too many instances or errors.
std::vector<services::Spec> read_provide_tables(const std::vector<ConfigTable>& tables,
                                                const std::optional<services::Room>& room,
                                                const std::vector<std::uint16_t>& untested_ports,
                                                const Environment& environment,
                                                std::vector<std::string>& errors) {
    std::vector<services::Spec> specs;
    std::vector<const ConfigTable*> accepted;
    const std::size_t max_errors = errors.size() + max_file_errors;
    for (const ConfigTable& table : tables) {
        if (specs.size() > services::max_instances || errors.size() >= max_errors)
            break;
        ProvideTableReader reader(table, environment);
        if (const std::optional<services::Spec> spec = reader.read(untested_ports, errors)) {
            const auto other = std::ranges::find_if(specs, [&](const auto& each) {
                return each.name == spec->name || consul_id_of(each) == consul_id_of(*spec);
            });
            const Result<void> result = room && other == specs.end()
                                            ? check_specs_fit(specs, *room, &*spec)
                                            : Result<void>();
            if (other != specs.end()) {
                const ConfigTable& first =
                    *accepted[static_cast<std::size_t>(other - specs.begin())];
                reader.fail("name", "duplicate instance (first declared at " +
                                        first.origin.relative_to(table.origin) +
                                        "; give each a different " +
                                        (other->name == spec->name ? "id)" : "consul_id)"));
            } else if (result) {
                specs.push_back(*spec);
                accepted.push_back(&table);
            } else {
                reader.fail("name", result.error().text);
            }
        }
        reader.append_errors(errors);
    }
    return specs;
}

}  // namespace

const std::vector<Option>& provide_options() {
    using enum ValueKind;
    static const std::vector<Option> options = with_check_options(
        "provide",
        {
            {"provide",
             "name",
             {Text},
             "Required. The service's name: 1 to 32 lower-case letters, digits or hyphens, with no "
             "hyphen at either end."},
            {"provide",
             "id",
             {Text},
             "Distinguishes several instances of one service on this host. It has the same form as "
             "a "
             "name."},
            {"provide",
             "port",
             {Number},
             "Required. From 1 to 65535, or 0 for an instance without a port, which is never "
             "picked."},
            {"provide",
             "address",
             {Text},
             "The instance's IP address, or a host name, which the agent looks up every 30 s. A "
             "name should have one IP address, and not be `localhost`. Defaults to the advertised "
             "address."},
            {"provide",
             "weight",
             {Number},
             "The instance's share of the traffic; 0 gets none. From 0 to 100. Default: `1`."},
            {"provide",
             "tags",
             {.kind = List, .keeps_commas = true},
             "The instance's own tags, as a list of strings."},
            {"provide", "meta", {Pairs}, "A table of strings that describes the instance."},
            {"provide",
             "consul_name",
             {Text},
             "Another spelling of `name` for Consul's API, such as `node_exporter` for "
             "`node-exporter`. Defaults to `name`."},
            {"provide",
             "consul_id",
             {Text},
             "The instance's ID in Consul's API, of at most 255 bytes. Defaults to NAME or "
             "NAME.ID."},
            {"provide",
             "user",
             {Text},
             "A user, by name or uid, who may report this instance's health, attach to it or drain "
             "it without full access. Add the user to the group `muster` too, so that it can open "
             "the socket."},
        });
    return options;
}

std::vector<services::Spec> parse_provide_tables(const std::vector<ConfigTable>& tables,
                                                 const DaemonConfig& config,
                                                 const Environment& environment,
                                                 std::vector<std::string>& errors) {
    const NodeConfig& node = config.agent.node;
    const services::Room room{node.tags,
                              election::longest_candidate_tag(config.election().candidate),
                              node.extra_instances};
    const std::vector<std::uint16_t>& untested_ports = config.agent.routing.untested_ports;
    const std::size_t earlier_errors = errors.size();
    std::vector<services::Spec> specs =
        read_provide_tables(tables, std::nullopt, untested_ports, environment, errors);
    const Result<void> fit = check_specs_fit(specs, room);
    if (fit || specs.empty())  // validate_config() checks the tags alone
        return specs;
    if (check_specs_fit(specs, {{}, room.muster_tag, room.extra_instances})) {
        errors.push_back("tag: " + fit.error().text);
        return specs;
    }
    errors.resize(earlier_errors);
    return read_provide_tables(tables, room, untested_ports, environment, errors);
}

}  // namespace muster
