// To add an option, add a field to the configuration struct of the component that uses it, and a
// row to all_options() at the end of this file.
#include "daemon/config/options.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <type_traits>
#include <utility>

#include "agent/api/protocol/socket_path.h"
#include "agent/cluster/tags/muster_tag.h"
#include "agent/election/record.h"
#include "agent/format/duration.h"
#include "agent/format/escape.h"
#include "agent/format/input.h"
#include "agent/net/host_port.h"
#include "agent/net/seed.h"
#include "daemon/config/event_handler.h"
#include "swim/wire/message.h"

namespace muster {

namespace {

using Values = std::vector<std::string>;

// Parsers for one field. Each leaves `out` unchanged on error.

Result<void> parse_string(const std::string& text, std::string& out) {
    out = text;
    return {};
}

template <std::size_t Max>
Result<void> parse_short_string(const std::string& text, std::string& out) {
    if (text.size() > Max)
        return Error{fmt::format("must be at most {} bytes, got {}", Max, text.size())};
    return parse_string(text, out);
}

Result<void> parse_strings(const Values& values, Values& out) {
    out = values;
    return {};
}

// The TOML reader or normalize() has already made sure that `text` is "true" or "false".
Result<void> parse_bool(const std::string& text, bool& out) {
    out = text == "true";
    return {};
}

// T is Endpoint or std::optional<Endpoint>.
template <class T>
Result<void> parse_address(const std::string& text, std::uint16_t fallback_port, T& out,
                           std::string& name) {
    const Result<net::HostPort> address = net::parse_host_port(text, fallback_port);
    if (!address)
        return address.error();
    out = address->endpoint;
    name = address->name;
    return {};
}

Result<void> parse_dns_domain(const std::string& text, std::string& out) {
    const Result<std::string> domain = dns::parse_domain(text);
    if (!domain)
        return domain.error();
    out = *domain;
    return {};
}

Result<void> parse_node_name(const std::string& text, Bytes& out) {
    if (text.empty())
        return Error{"must not be empty (omit it to use the host name)"};
    return parse_short_string<swim::max_name>(text, out);
}

Result<void> parse_interface(const std::string& text, std::string& out) {
    constexpr std::size_t max_interface = 15;  // IFNAMSIZ, without the NUL
    if (Endpoint::parse(text, 0)) {
        return Error{"must be an interface name such as eth0, got the address '" + text +
                     "' (use bind)"};
    }
    return parse_short_string<max_interface>(text, out);
}

Result<void> parse_seeds(const Values& values, Values& out) {
    for (const std::string& value : values)
        if (const Result<net::Seed> seed = net::parse_seed(value, default_port); !seed)
            return seed.error();
    out = values;
    return {};
}

Result<void> parse_socket_path(const std::string& text, std::string& out) {
    constexpr std::size_t max_path = 107;  // sun_path has 108 bytes, including the NUL
    if (text.empty())
        return Error{"must not be empty (omit it to use the default socket)"};
    return parse_short_string<max_path>(text, out);
}

Result<void> parse_label(const std::string& text, Bytes& out) {
    constexpr std::size_t max_label = 255;  // the length is one byte on the wire
    return parse_short_string<max_label>(text, out);
}

// Errors must not quote `text`, because it is a secret.
Result<void> parse_encrypt_key(const std::string& text, swim::Keyring& out) {
    const Result<swim::Key> key = swim::Key::from_base64(text);
    if (!key)
        return key.error();
    swim::Keyring keyring;
    if (auto result = keyring.install(*key); !result)
        return result.error();
    out = std::move(keyring);
    return {};
}

Result<void> parse_level(const std::string& text, LogLevel& out) {
    const std::optional<LogLevel> level = parse_log_level(text);
    if (!level)
        return Error{"must be trace, debug, info, warn or error, got '" + text + "'"};
    out = *level;
    return {};
}

Result<void> parse_log_format(const std::string& text, LogFormat& out) {
    const std::string word = format::keyword(text);
    if (word != "text" && word != "json")
        return Error{"must be text or json, got '" + text + "'"};
    out = word == "json" ? LogFormat::Json : LogFormat::Text;
    return {};
}

Result<void> parse_election_mode(const std::string& text, election::Mode& out) {
    const std::string word = format::keyword(text);
    if (word == "quorum")
        out = election::Mode::Quorum;
    else if (word == "view")
        out = election::Mode::View;
    else if (word == "off")
        out = election::Mode::Off;
    else
        return Error{"must be quorum, view or off, got '" + text + "'"};
    return {};
}

Result<void> parse_election_timing(const std::string& text, election::Timing& out) {
    const std::string word = format::keyword(text);
    if (word == "standard")
        out = election::standard_timing;
    else if (word == "steady")
        out = election::steady_timing;
    else if (word == "fast")
        out = election::fast_timing;
    else
        return Error{"must be standard, steady or fast, got '" + text + "'"};
    return {};
}

Result<void> parse_voters(const Values& values, Values& out) {
    if (values.size() > election::max_voters) {
        return Error{fmt::format("must list at most {} voters, got {}", election::max_voters,
                                 values.size())};
    }
    out = values;
    return {};
}

Result<void> parse_cluster_id(const std::string& text, std::optional<election::ClusterId>& out) {
    constexpr std::size_t digits = 16;
    std::uint64_t id = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id, 16);
    if (error != std::errc{} || end != text.data() + text.size() || text.size() != digits ||
        id == 0) {
        return Error{"must be a cluster id of 16 hex digits (see `muster leader`), got '" + text +
                     "'"};
    }
    out = election::ClusterId{id};
    return {};
}

// Formatters for `muster config`, one per field type.

std::string show_value(const std::string& value) {
    return value;
}

std::string show_value(const Values& values) {
    return quote_list(values);
}

template <class T, std::enable_if_t<std::is_integral_v<T>, int> = 0>
std::string show_value(T value) {
    if constexpr (std::is_same_v<T, bool>)
        return value ? "true" : "false";
    else
        return std::to_string(value);
}

std::string show_value(Duration value) {
    return format::duration_to_string(value);
}

std::string show_address(const std::optional<Endpoint>& endpoint, const std::string& name) {
    return endpoint ? net::HostPort{*endpoint, name}.to_string() : "";
}

std::string show_value(LogLevel value) {
    return to_string(value);
}

std::string show_value(LogFormat value) {
    return value == LogFormat::Json ? "json" : "text";
}

std::string show_value(swim::Profile value) {
    switch (value) {
        case swim::Profile::Lan:
            return "lan";
        case swim::Profile::Wan:
            return "wan";
        case swim::Profile::Fast:
            return "fast";
        case swim::Profile::Local:
            return "local";
    }
    return "";
}

std::string show_value(election::Mode value) {
    switch (value) {
        case election::Mode::Quorum:
            return "quorum";
        case election::Mode::View:
            return "view";
        case election::Mode::Off:
            return "off";
        case election::Mode::Auto:
            break;
    }
    return "";
}

std::string show_value(const election::Timing& value) {
    if (value.lease_ms == election::steady_timing.lease_ms)
        return "steady";
    return value.lease_ms == election::fast_timing.lease_ms ? "fast" : "standard";
}

std::string show_value(election::ClusterId value) {
    return hex16(static_cast<std::uint64_t>(value));
}

template <class T>
std::string show_value(const std::optional<T>& value) {
    return value ? show_value(*value) : "";
}

// Bindings from a member pointer, such as &swim::Config::probe_interval, to an OptionValue.

// Returns the field of `s` that `member` names. S is Settings or const Settings.
template <class S, class Owner, class T>
auto& field_in(S& s, T Owner::* member) {
    if constexpr (std::is_same_v<Owner, AgentConfig>)
        return s.agent.*member;
    else if constexpr (std::is_same_v<Owner, NodeConfig>)
        return s.agent.node.*member;
    else if constexpr (std::is_same_v<Owner, swim::Config>)
        return s.agent.node.swim.*member;
    else if constexpr (std::is_same_v<Owner, cluster::Config>)
        return s.agent.node.cluster.*member;
    else if constexpr (std::is_same_v<Owner, election::Config>)
        return s.election().*member;
    else if constexpr (std::is_same_v<Owner, swim::Verify>)
        return s.agent.verify.*member;
    else if constexpr (std::is_same_v<Owner, api::ServerConfig>)
        return s.agent.api.*member;
    else if constexpr (std::is_same_v<Owner, history::Retention>)
        return s.agent.retention.*member;
    else if constexpr (std::is_same_v<Owner, TokenBucket::Limits>)
        return s.agent.event_limits.*member;
    else if constexpr (std::is_same_v<Owner, http::Config>)
        return s.http.*member;
    else if constexpr (std::is_same_v<Owner, dns::Config>)
        return s.agent.dns.*member;
    else if constexpr (std::is_same_v<Owner, LogConfig>)
        return s.log.*member;
    else if constexpr (std::is_same_v<Owner, ServiceSettings>)
        return s.service.*member;
    else if constexpr (std::is_same_v<Owner, AddressNames>)
        return s.names.*member;
    else
        return s.*member;  // a compile error here means that Owner needs a branch above
}

template <auto Member, auto Parser>
Result<void> parse_scalar(const Option& /*option*/, Settings& settings, const Values& values) {
    return Parser(values.front(), field_in(settings, Member));
}

template <auto Member, auto Parser>
Result<void> parse_list(const Option& /*option*/, Settings& settings, const Values& values) {
    return Parser(values, field_in(settings, Member));
}

template <auto Member, bool IsSize = false>
Result<void> parse_number(const Option& option, Settings& settings, const Values& values) {
    const std::string& text = values.front();
    const std::optional<std::uint64_t> number =
        IsSize ? format::parse_size(text) : format::parse_uint(text);
    if (!number || *number < option.value.min || *number > option.value.max) {
        return Error{fmt::format("must be an integer from {} to {}{}, got '{}'{}", option.value.min,
                                 option.value.max, IsSize ? " (bytes)" : "", text,
                                 IsSize && !number ? " (the units are KB, MB, GB and TB)" : "")};
    }
    auto& field = field_in(settings, Member);
    field = static_cast<std::remove_reference_t<decltype(field)>>(*number);
    return {};
}

template <auto Member>
Result<void> parse_time(const Option& /*option*/, Settings& settings, const Values& values) {
    const Result<Duration> duration = format::parse_duration(values.front());
    if (!duration)
        return duration.error();
    field_in(settings, Member) = *duration;
    return {};
}

template <auto Member>
std::string show_field(const Settings& settings) {
    return show_value(field_in(settings, Member));
}

template <auto Member, auto Parser = parse_string>
OptionValue text_field(OptionValue::Show show = show_field<Member>) {
    return {ValueKind::Text, parse_scalar<Member, Parser>, show};
}

template <auto Member, auto Parser = parse_strings>
OptionValue list_field() {
    return {ValueKind::List, parse_list<Member, Parser>, show_field<Member>};
}

template <auto Member>
OptionValue bool_field() {
    return {ValueKind::Switch, parse_scalar<Member, parse_bool>, show_field<Member>};
}

template <auto Member>
OptionValue duration_field() {
    return {ValueKind::Time, parse_time<Member>, show_field<Member>};
}

// REQUIRES: `max` fits in the field.
template <auto Member>
OptionValue number_field(std::uint64_t min, std::uint64_t max,
                         OptionValue::Show show = show_field<Member>) {
    return {ValueKind::Number, parse_number<Member>, show, min, max};
}

// A number of bytes, which may have a unit.
template <auto Member>
OptionValue size_field(std::uint64_t min, std::uint64_t max) {
    return {ValueKind::Number, parse_number<Member, true>, show_field<Member>, min, max};
}

OptionValue with_default(OptionValue::SetDefault set_default, OptionValue value) {
    value.set_default = set_default;
    return value;
}

FlagHelp with_flag(FlagGroup group, const char* argument, const char* text) {
    return {group, argument, text};
}

// Computed defaults.

void default_node_name(Settings& settings, const Environment& environment) {
    settings.agent.node.swim.name = environment.host_name;
}

void default_bind(Settings& settings, const Environment& /*environment*/) {
    settings.agent.bind = Endpoint().with_port(default_port);
}

void default_socket_path(Settings& settings, const Environment& environment) {
    settings.agent.api.path =
        api::default_socket({environment.variable("MUSTER_API"),
                             environment.variable("XDG_RUNTIME_DIR"), environment.is_root});
}

// Options that are not shown as the plain value of their field.

std::string show_node_name(const Settings& settings) {
    return format::printable(settings.agent.node.swim.name);
}

std::string show_label(const Settings& settings) {
    return format::printable(settings.agent.label);
}

std::string show_rpc_auth(const Settings& settings) {
    return settings.agent.api.auth_key.empty() ? "" : secret_text;
}

std::string show_encrypt_key(const Settings& settings) {
    const bool is_set = settings.uses_encrypt_key ||
                        (settings.agent.keyring_file.empty() && !settings.agent.keyring.empty());
    return is_set ? secret_text : "";
}

std::string show_expect(const Settings& settings) {
    return settings.election().expect == 0 ? "" : show_value(settings.election().expect);
}

// Options with a binding of their own.

// Tags are merged across sources: a flag overrides one tag of the file and keeps the others.
OptionValue tags_value() {
    const auto parse = [](const Option&, Settings& settings, const Values& values) -> Result<void> {
        for (const std::string& value : values) {
            const std::size_t equals = value.find('=');
            if (equals == std::string::npos || equals == 0)
                return Error{"must be KEY=VALUE, got '" + value + "'"};
            if (std::string_view(value).substr(0, equals) == cluster::muster_tag_name)
                return Error{"the tag 'muster' is reserved for musterd itself"};
            settings.agent.node.tags[value.substr(0, equals)] = value.substr(equals + 1);
        }
        return {};
    };
    return {ValueKind::Pairs, parse};
}

// `Name` receives the host name, if the address is given as one.
template <auto Member, auto Name, std::uint16_t DefaultPort>
OptionValue address_value() {
    const auto parse = [](const Option&, Settings& settings, const Values& values) -> Result<void> {
        return parse_address(values.front(), DefaultPort, field_in(settings, Member),
                             field_in(settings, Name));
    };
    const auto show = [](const Settings& settings) -> std::string {
        return show_address(field_in(settings, Member), field_in(settings, Name));
    };
    return {ValueKind::Text, parse, show};
}

OptionValue advertise_value() {
    OptionValue value = address_value<&AgentConfig::advertise, &AddressNames::advertise, 0>();
    value.parse = [](const Option&, Settings& settings, const Values& values) -> Result<void> {
        if (const Result<Endpoint> ip = Endpoint::parse(values.front(), 0);
            ip && ip->is_wildcard()) {
            return Error{
                "'" + values.front() +
                "' is a wildcard address, which other members cannot connect to (use an address "
                "of this host, or omit it)"};
        }
        return parse_address(values.front(), 0, settings.agent.advertise, settings.names.advertise);
    };
    return value;
}

// Setting the address enables the HTTP server.
OptionValue http_addr_value() {
    const auto parse = [](const Option&, Settings& settings, const Values& values) -> Result<void> {
        settings.serves_http = true;
        return parse_address(values.front(), default_http_port, settings.http.listen,
                             settings.names.http);
    };
    const auto show = [](const Settings& settings) -> std::string {
        return settings.serves_http ? show_address(settings.http.listen, settings.names.http) : "";
    };
    return {ValueKind::Text, parse, show};
}

// Setting the address enables the DNS responder.
OptionValue dns_addr_value() {
    const auto parse = [](const Option&, Settings& settings, const Values& values) -> Result<void> {
        settings.serves_dns = true;
        return parse_address(values.front(), dns::default_port, settings.agent.dns.listen,
                             settings.names.dns);
    };
    const auto show = [](const Settings& settings) -> std::string {
        return settings.serves_dns ? show_address(settings.agent.dns.listen, settings.names.dns)
                                   : "";
    };
    return {ValueKind::Text, parse, show};
}

// A profile resets every field of swim::Config except the name. The fields' initializers are the
// lan profile.
OptionValue profile_value() {
    const auto parse = [](const Option&, Settings& settings, const Values& values) -> Result<void> {
        using swim::Profile;
        for (const Profile profile : {Profile::Lan, Profile::Wan, Profile::Local, Profile::Fast}) {
            if (format::keyword(values.front()) != show_value(profile))
                continue;
            swim::Config config = swim::profile_config(profile);
            config.name = std::move(settings.agent.node.swim.name);
            settings.agent.node.swim = std::move(config);
            settings.profile = profile;
            return {};
        }
        return Error{"must be lan, wan, local or fast, got '" + values.front() + "'"};
    };
    return {ValueKind::Text, parse, show_field<&Settings::profile>};
}

// Serf's event handlers share AgentConfig::hooks with the [[hook]] tables, which are added later.
OptionValue event_handlers_value() {
    const auto parse = [](const Option&, Settings& settings, const Values& values) -> Result<void> {
        Result<std::vector<hooks::Spec>> specs = parse_event_handlers(values);
        if (!specs)
            return specs.error();
        settings.agent.hooks = *std::move(specs);
        return {};
    };
    const auto show = [](const Settings& settings) {
        Values handlers;
        for (const hooks::Spec& spec : settings.agent.hooks)
            if (spec.serf)
                handlers.push_back(spec.on_text + "=" + spec.arguments.back());
        return quote_list(handlers);
    };
    return {.kind = ValueKind::List, .parse = parse, .show = show, .keeps_commas = true};
}

std::string to_upper(std::string_view text) {
    std::string out(text);
    for (char& c : out)
        if (c >= 'a' && c <= 'z')
            c = static_cast<char>(c - 'a' + 'A');
    return out;
}

}  // namespace

Option::Option(const char* section_name, const char* key_name, const OptionValue& binding,
               const FlagHelp& flag_help, const char* alias_name)
    : section(section_name), key(key_name), value(binding), help(flag_help), alias(alias_name) {}

std::string Option::flag() const {
    std::string out = "--" + std::string(key);
    std::replace(out.begin(), out.end(), '_', '-');
    return out;
}

std::string Option::variable() const {
    return "MUSTER_" + (section.empty() ? "" : to_upper(section) + "_") + to_upper(key);
}

std::string Option::alias_variable() const {
    return alias.empty() ? "" : "MUSTER_" + to_upper(alias);
}

std::string Option::full_key() const {
    return (section.empty() ? "" : std::string(section) + ".") + std::string(key);
}

const Option* find_option(const std::vector<Option>& options, std::string_view section,
                          std::string_view key) {
    const auto found = std::find_if(options.begin(), options.end(), [&](const Option& option) {
        return option.section == section && (option.key == key || option.alias == key);
    });
    return found == options.end() ? nullptr : &*found;
}

std::string quote_value(const std::string& text) {
    std::string out = "\"";
    for (const char c : text) {
        if (c == '"' || c == '\\')
            out += '\\';
        out += c;
    }
    return out + "\"";
}

std::string quote_list(const std::vector<std::string>& values) {
    std::string text = "[";
    for (const std::string& value : values)
        text += (text.size() > 1 ? ", " : "") + quote_value(value);
    return text + "]";
}

// Each row is {section, key, value[, flag[, alias]]}. The default is the field's initializer unless
// the row has with_default(). docs/muster.toml.5 describes the keys. tests/lint/example.sh reads
// the section and key from the first line of each row.
std::vector<Option> all_options() {
    using ApiConfig = api::ServerConfig;
    using ClusterConfig = cluster::Config;
    using ElectionConfig = election::Config;
    using SwimConfig = swim::Config;
    return {
        {"", "node",
         with_default(default_node_name,
                      text_field<&SwimConfig::name, parse_node_name>(show_node_name)),
         with_flag(FlagGroup::Cluster, "NAME", "the name of this member (default: host name)")},
        {"", "bind",
         with_default(default_bind,
                      address_value<&AgentConfig::bind, &AddressNames::bind, default_port>()),
         with_flag(FlagGroup::Cluster, "ADDR[:PORT]",
                   "gossip address, UDP and TCP (default: :7946, all addresses)")},
        {"", "interface", text_field<&AddressNames::interface, parse_interface>(),
         with_flag(FlagGroup::Cluster, "NAME", "bind and advertise this interface's address")},
        {"", "advertise", advertise_value(),
         with_flag(FlagGroup::Cluster, "ADDR[:PORT]",
                   "address that other members connect to (default: automatic)")},
        {"", "join", list_field<&AgentConfig::seeds, parse_seeds>(),
         with_flag(FlagGroup::Cluster, "HOST[:PORT]",
                   "join the cluster through this seed (repeatable)")},
        {"", "tag", tags_value(),
         with_flag(FlagGroup::Cluster, "KEY=VALUE", "set a tag on this member (repeatable)"),
         "tags"},
        {"", "api",
         with_default(default_socket_path, text_field<&ApiConfig::path, parse_socket_path>()),
         with_flag(FlagGroup::Clients, "PATH", "Unix socket for muster and the client libraries")},
        {"", "rpc_addr", address_value<&ApiConfig::rpc, &AddressNames::rpc, default_rpc_port>(),
         with_flag(FlagGroup::Clients, "ADDR[:PORT]",
                   "also serve Serf's RPC over TCP (default port: 7373)")},
        {"", "rpc_auth", text_field<&ApiConfig::auth_key>(show_rpc_auth)},
        {"", "serf_stats", bool_field<&ApiConfig::serf_stats>()},
        {"", "http_addr", http_addr_value(),
         with_flag(FlagGroup::Clients, "ADDR[:PORT]",
                   "serve metrics, JSON and the web page (default port: 7374)")},
        {"", "http_names", list_field<&http::Config::names>()},
        {"", "http_files", text_field<&http::Config::files>()},
        {"", "dns_addr", dns_addr_value(),
         with_flag(FlagGroup::Clients, "ADDR[:PORT]",
                   "answer DNS queries for services (default port: 8600)")},
        {"", "dns_domain", text_field<&dns::Config::domain, parse_dns_domain>()},
        {"", "event_rate", number_field<&TokenBucket::Limits::rate>(0, 1'000'000)},
        {"", "event_burst", number_field<&TokenBucket::Limits::burst>(1, 1'000'000)},
        // The defaults of these two depend on each other, so load.cpp sets them.
        {"", "data_dir", text_field<&AgentConfig::data_dir>(),
         with_flag(FlagGroup::Storage, "DIR",
                   "data directory (default for root: /var/lib/muster)")},
        {"", "ephemeral", bool_field<&Settings::ephemeral>(),
         with_flag(FlagGroup::Storage, "", "keep no state across restarts")},
        // Must precede the [swim] rows, which override it.
        {"", "profile", profile_value(),
         with_flag(FlagGroup::Cluster, "lan|wan|local|fast",
                   "probe and gossip timing (default: lan)")},
        {"", "label", text_field<&AgentConfig::label, parse_label>(show_label),
         with_flag(FlagGroup::Security, "LABEL",
                   "accept only packets that carry this cluster label")},
        {"", "keyring", text_field<&AgentConfig::keyring_file>(),
         with_flag(FlagGroup::Security, "FILE", "encrypt gossip with the keys in this file"),
         "keyring_file"},
        {"", "encrypt_key", text_field<&AgentConfig::keyring, parse_encrypt_key>(show_encrypt_key)},
        {"", "allow_unencrypted", bool_field<&Settings::allow_unencrypted>()},
        {"", "event_handler", event_handlers_value(),
         with_flag(FlagGroup::Clients, "SPEC",
                   "run a shell command on events: [EVENTS=]COMMAND (repeatable)"),
         "event_handlers"},
        {"", "log_level", text_field<&LogConfig::level, parse_level>(),
         with_flag(FlagGroup::Logging, "LEVEL",
                   "trace, debug, info, warn or error (default: info)")},
        {"", "log_format", text_field<&LogConfig::format, parse_log_format>(),
         with_flag(FlagGroup::Logging, "text|json", "log format (default: text)")},

        // Leader election. See docs/internals/election.md.
        {"", "voter", bool_field<&ElectionConfig::candidate>(),
         with_flag(FlagGroup::Election, "",
                   "vote and run in leader elections; requires a data directory")},
        {"", "expect", number_field<&ElectionConfig::expect>(1, election::max_voters, show_expect),
         with_flag(FlagGroup::Election, "N", "bootstrap the voter set once N voters have joined")},
        {"election", "mode", text_field<&ElectionConfig::mode, parse_election_mode>()},
        {"election", "timing", text_field<&ElectionConfig::timing, parse_election_timing>()},
        {"election", "voters", list_field<&ElectionConfig::list, parse_voters>()},
        {"election", "priority", number_field<&ElectionConfig::priority>(0, UINT8_MAX)},
        {"election", "replace_after", duration_field<&ElectionConfig::replace_after>()},
        {"election", "cluster", text_field<&ElectionConfig::cluster, parse_cluster_id>()},

        {"journal", "keep", duration_field<&history::Retention::keep>()},
        // An empty journal already takes up most of the minimum size.
        {"journal", "max_size",
         size_field<&history::Retention::max_size>(std::uint64_t{64} << 10U,
                                                   std::uint64_t{1} << 40U)},

        {"service", "ready_timeout", duration_field<&ServiceSettings::ready_timeout>()},
        {"service", "leave_on_shutdown", bool_field<&ServiceSettings::leave_on_shutdown>()},

        // The fields are documented in swim/config.h and swim/wire/seal.h.
        {"swim", "tcp_timeout", duration_field<&SwimConfig::tcp_timeout>()},
        {"swim", "indirect_checks", number_field<&SwimConfig::indirect_checks>(0, 64)},
        {"swim", "retransmit_mult", number_field<&SwimConfig::retransmit_mult>(1, 64)},
        {"swim", "suspicion_mult", number_field<&SwimConfig::suspicion_mult>(1, 64)},
        {"swim", "suspicion_max_timeout_mult",
         number_field<&SwimConfig::suspicion_max_timeout_mult>(1, 64)},
        {"swim", "push_pull_interval", duration_field<&SwimConfig::push_pull_interval>()},
        {"swim", "probe_timeout", duration_field<&SwimConfig::probe_timeout>()},
        {"swim", "probe_interval", duration_field<&SwimConfig::probe_interval>()},
        {"swim", "stream_pings", bool_field<&SwimConfig::stream_pings>()},
        {"swim", "awareness_max", number_field<&SwimConfig::awareness_max>(1, 64)},
        {"swim", "gossip_nodes", number_field<&SwimConfig::gossip_nodes>(1, 64)},
        {"swim", "gossip_interval", duration_field<&SwimConfig::gossip_interval>()},
        {"swim", "gossip_to_the_dead_time", duration_field<&SwimConfig::gossip_to_the_dead_time>()},
        {"swim", "compression", bool_field<&SwimConfig::compression>()},
        // The minimum fits a member with maximal tags and a long name. UDP limits the maximum.
        {"swim", "packet_budget", size_field<&SwimConfig::packet_budget>(1024, 65000)},
        {"swim", "dead_node_reclaim_time", duration_field<&SwimConfig::dead_node_reclaim_time>()},
        {"swim", "max_members", number_field<&SwimConfig::max_members>(2, 1048576)},
        {"swim", "buddy_system", bool_field<&SwimConfig::buddy_system>()},
        {"swim", "confirm_suspicions", bool_field<&SwimConfig::confirm_suspicions>()},
        {"swim", "broadcast_at_once", bool_field<&SwimConfig::broadcast_at_once>()},
        {"swim", "exchange_floods", bool_field<&SwimConfig::exchange_floods>()},
        {"swim", "accuse_first", bool_field<&SwimConfig::accuse_first>()},
        {"swim", "second_opinion", bool_field<&SwimConfig::second_opinion>()},
        {"swim", "notice_own_stall", bool_field<&SwimConfig::notice_own_stall>()},
        {"swim", "correct_stale", bool_field<&SwimConfig::correct_stale>()},
        {"swim", "probe_slots", bool_field<&SwimConfig::probe_slots>()},
        {"swim", "measured_timeout", bool_field<&SwimConfig::measured_timeout>()},
        {"swim", "repair", bool_field<&SwimConfig::repair>()},
        {"swim", "verify_incoming", bool_field<&swim::Verify::incoming>()},
        {"swim", "verify_outgoing", bool_field<&swim::Verify::outgoing>()},

        // The fields are documented in agent/cluster/config.h.
        {"cluster", "broadcast_timeout", duration_field<&ClusterConfig::broadcast_timeout>()},
        {"cluster", "leave_propagate_delay",
         duration_field<&ClusterConfig::leave_propagate_delay>()},
        {"cluster", "reap_interval", duration_field<&ClusterConfig::reap_interval>()},
        {"cluster", "recent_intent_timeout",
         duration_field<&ClusterConfig::recent_intent_timeout>()},
        {"cluster", "reconnect_timeout", duration_field<&ClusterConfig::reconnect_timeout>()},
        {"cluster", "tombstone_timeout", duration_field<&ClusterConfig::tombstone_timeout>()},
        {"cluster", "leaving_timeout", duration_field<&ClusterConfig::leaving_timeout>()},
        {"cluster", "forget_after", duration_field<&ClusterConfig::forget_after>()},
        {"cluster", "rejoin_after_leave", bool_field<&ClusterConfig::rejoin_after_leave>()},
        {"cluster", "retry_first", duration_field<&ClusterConfig::retry_first>()},
        {"cluster", "retry_max", duration_field<&ClusterConfig::retry_max>()},
        {"cluster", "seed_retry_max", duration_field<&ClusterConfig::seed_retry_max>()},
        {"cluster", "event_buffer", number_field<&ClusterConfig::event_buffer>(1, 65536)},
        {"cluster", "query_buffer", number_field<&ClusterConfig::query_buffer>(1, 65536)},
        {"cluster", "queue_max", number_field<&ClusterConfig::queue_max>(16, 1048576)},
        {"cluster", "user_event_size_limit",
         size_field<&ClusterConfig::user_event_size_limit>(64, cluster::user_event_size_ceiling)},
        {"cluster", "user_coalesce_period", duration_field<&ClusterConfig::user_coalesce_period>()},
        {"cluster", "user_quiescent_period",
         duration_field<&ClusterConfig::user_quiescent_period>()},
        {"cluster", "query_size_limit", size_field<&ClusterConfig::query_size_limit>(128, 65000)},
        {"cluster", "query_response_size_limit",
         size_field<&ClusterConfig::query_response_size_limit>(128, 65000)},
        {"cluster", "query_timeout_mult",
         number_field<&ClusterConfig::query_timeout_mult>(1, 1024)},
        {"cluster", "beacon_interval", duration_field<&ClusterConfig::beacon_interval>()},
        {"cluster", "name_conflict_resolution",
         bool_field<&ClusterConfig::name_conflict_resolution>()},
        {"cluster", "hold_out", bool_field<&ClusterConfig::hold_out>()},
        {"cluster", "hold_time", duration_field<&ClusterConfig::hold_time>()},
        {"cluster", "max_queries", number_field<&ClusterConfig::max_queries>(1, 1048576)},
        {"cluster", "max_members", number_field<&ClusterConfig::max_members>(2, 1048576)},
        {"cluster", "max_remembered", number_field<&ClusterConfig::max_remembered>(0, 1048576)},
        {"cluster", "max_intents_size",
         size_field<&ClusterConfig::max_intents_size>(1024, 1073741824)},
    };
}

}  // namespace muster
