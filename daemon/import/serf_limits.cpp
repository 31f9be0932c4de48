#include "daemon/import/serf_limits.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/core/election/gossip_hints.h"
#include "agent/features/services/roster.h"
#include "agent/frontends/dns/mdns.h"
#include "agent/platform/net/host_port.h"
#include "agent/platform/net/seed.h"
#include "daemon/config/event_handler.h"
#include "daemon/config/options.h"
#include "swim/base/ascii.h"
#include "swim/wire/message.h"

namespace muster {

namespace {

class SerfFitter {
public:
    explicit SerfFitter(SerfConfig& config) : config_(config) {}

    void run() {
        fit_name();
        fit_gossip_addresses();
        fit_rpc_address();
        fit_seeds("start_join");
        fit_seeds("retry_join");
        fit_discover();
        fit_handlers();
        fit_tags();
        fit_key();
        fit_durations();
        fit_numbers();
    }

private:
    template <class T>
    T* find(std::string_view key) {
        const auto found = config_.values.find(key);
        return found == config_.values.end() ? nullptr : std::get_if<T>(&found->second);
    }

    void note(const std::string& key, const std::string& text) {
        config_.notes.push_back(key + ": " + text);
    }

    void drop(const std::string& key, const std::string& reason) {
        note(key, "not imported: " + reason);
        config_.values.erase(key);
    }

    void fit_name() {
        const auto* const name = find<std::string>("node_name");
        if (name != nullptr && name->size() > swim::max_name) {
            drop("node_name", "it is longer than " + std::to_string(swim::max_name) +
                                  " bytes, so musterd uses the host name");
        }
    }

    // Rewrites the address `key` from Go's syntax to musterd's, and returns it. Go also allows an
    // IPv6 zone, brackets around any host, and a port that is empty, signed or a service name.
    std::optional<net::HostPort> fit_address(const std::string& key, std::uint16_t usual_port) {
        auto* const text = find<std::string>(key);
        if (text == nullptr)
            return std::nullopt;
        if (Result<net::HostPort> address = net::parse_host_port(*text, usual_port))
            return *std::move(address);
        const std::size_t colon = text->ends_with(']') ? std::string::npos : text->rfind(':');
        std::string host = text->substr(0, colon);
        if (host.starts_with('[') && host.ends_with(']'))
            host = host.substr(1, std::min(host.find('%'), host.size() - 1) - 1);
        std::string port =
            colon == std::string::npos ? std::to_string(usual_port) : text->substr(colon + 1);
        if (port.empty() || port.front() == '+')
            port.replace(0, 1, "0");
        if (ascii::is_letter(port.front())) {
            note(key, fmt::format("changed the port to {}, because musterd does not look up "
                                  "service names: set the number of '{}'",
                                  usual_port, port));
            port = std::to_string(usual_port);
        }
        const bool needs_brackets = host.contains(':');
        Result<net::HostPort> address = net::parse_host_port(
            (needs_brackets ? "[" + host + "]" : host) + ":" + port, usual_port);
        if (!address)
            return std::nullopt;
        *text = address->to_string();
        return *std::move(address);
    }

    void fit_gossip_addresses() {
        const std::optional<net::HostPort> bind = fit_address("bind", default_port);
        const std::optional<net::HostPort> advertise = fit_address("advertise", default_port);
        if (bind && is_specific(*bind)) {
            // Serf only checks that the interface has this address.
            config_.values.erase("interface");
        } else if (bind && (config_.values.contains("interface") || is_ipv6(advertise))) {
            // Go's 0.0.0.0 includes IPv6, which musterd writes as :PORT.
            config_.values["bind"] = ":" + std::to_string(bind->endpoint.port());
        }
        if (!advertise)
            return;
        if (!is_specific(*advertise))
            return drop("advertise", "other members cannot connect to a wildcard address");
        if (bind && is_specific(*bind) && bind->name.empty() && advertise->name.empty() &&
            is_ipv6(bind) != is_ipv6(advertise)) {
            return drop("advertise", "it and bind must both be IPv4 or both be IPv6");
        }
        // Without a port, Serf advertises 7946 and musterd advertises the port of bind.
        if (bind && bind->endpoint.port() != default_port)
            config_.values["advertise"] = advertise->to_string();
    }

    static bool is_specific(const net::HostPort& address) {
        return !address.name.empty() ||
               (!address.endpoint.is_unspecified() && !address.endpoint.is_wildcard());
    }

    static bool is_ipv6(const std::optional<net::HostPort>& address) {
        return address && !address->endpoint.is_unspecified() && !address->endpoint.is_ipv4();
    }

    void fit_rpc_address() {
        const std::optional<net::HostPort> rpc = fit_address("rpc_addr", default_rpc_port);
        if (!rpc || rpc->endpoint.is_loopback() || rpc->name == "localhost" ||
            config_.values.contains("rpc_auth")) {
            return;
        }
        const std::string loopback = "127.0.0.1:" + std::to_string(rpc->endpoint.port());
        note("rpc_addr", fmt::format("changed to {}, because musterd requires a token on {}: set "
                                     "rpc_auth to serve other hosts",
                                     loopback, rpc->to_string()));
        config_.values["rpc_addr"] = loopback;
    }

    // Serf starts with a malformed seed and only logs it.
    void fit_seeds(const std::string& key) {
        auto* const seeds = find<std::vector<std::string>>(key);
        if (seeds == nullptr)
            return;
        std::erase_if(*seeds, [&](const std::string& text) {
            const Result<net::Seed> seed = net::parse_seed(text, default_port);
            if (!seed)
                note(key, "not imported: " + seed.error().text);
            return !seed;
        });
    }

    void fit_discover() {
        const auto* const name = find<std::string>("discover");
        if (name == nullptr)
            return;
        if (const Result<void> result = dns::check_mdns_cluster(*name); !result) {
            note("discover", "not imported: " + result.error().text);
            config_.values.erase("discover");
        }
    }

    void fit_handlers() {
        auto* const handlers = find<std::vector<std::string>>("event_handlers");
        if (handlers == nullptr)
            return;
        std::erase_if(*handlers, [&](const std::string& text) {
            const std::size_t equals = text.find('=');
            const bool has_filter = equals != std::string::npos;
            const Result<std::vector<hooks::Spec>> command =
                parse_event_handlers({"*=" + text.substr(has_filter ? equals + 1 : 0)});
            const bool has_too_many =
                has_filter && hooks::EventSet::split(text.substr(0, equals)).size() >
                                  hooks::EventSet::max_filters;
            if (command && !has_too_many)
                return false;
            note("event_handlers", "not imported: " + parse_event_handlers({text}).error().text);
            return true;
        });
        if (handlers->empty())
            config_.values.erase("event_handlers");
    }

    void fit_tags() {
        cluster::Tags tags;
        if (auto* const given = find<cluster::Tags>("tags"))
            tags = std::move(*given);
        if (const auto* const role = find<std::string>("role"))
            tags["role"] = *role;
        std::erase_if(tags, [&](const auto& tag) {
            const bool is_reserved = tag.first == cluster::muster_tag_name;
            if (!is_reserved && !tag.first.empty() && !tag.first.contains('='))
                return false;
            note("tags", fmt::format("'{}' was not imported: {}", tag.first,
                                     is_reserved ? "the name is reserved for musterd itself"
                                                 : "a name must not be empty or contain '='"));
            return true;
        });
        const Bytes muster_tag = election::longest_candidate_tag(/*candidate=*/false);
        while (cluster::encode_tags(tags) && !services::check_room(tags, {}, muster_tag)) {
            const auto largest = std::ranges::max_element(tags, [](const auto& a, const auto& b) {
                return a.first.size() + a.second.size() < b.first.size() + b.second.size();
            });
            note("tags", "'" + largest->first +
                             "' was not imported: the tags leave no room for musterd's own, so "
                             "shorten this one and add it again");
            tags.erase(largest);
        }
        config_.values["tags"] = std::move(tags);
    }

    // Go's base64 decoder skips line breaks.
    void fit_key() {
        if (auto* const key = find<std::string>("encrypt_key"))
            std::erase_if(*key, [](char c) { return c == '\r' || c == '\n'; });
    }

    void fit_durations() {
        // Serf raises these two to its minimum.
        for (const char* const key : {"retry_interval", "broadcast_timeout"})
            if (auto* const duration = find<Duration>(key))
                *duration = std::max<Duration>(*duration, std::chrono::seconds(1));
        for (const char* const key : {"reconnect_timeout", "tombstone_timeout"}) {
            if (const auto* const duration = find<Duration>(key);
                duration != nullptr && *duration < Duration::zero()) {
                drop(key, "it is negative");
            }
        }
    }

    void fit_numbers() {
        for (const Option& option : all_options()) {
            const std::string key(option.key);
            auto* const number = option.section == "cluster" ? find<std::int64_t>(key) : nullptr;
            if (number == nullptr)
                continue;
            const std::int64_t fitted =
                std::clamp(*number, static_cast<std::int64_t>(option.value.min),
                           static_cast<std::int64_t>(option.value.max));
            if (fitted != *number) {
                note(key,
                     fmt::format("changed from {} to {}, the nearest value that musterd allows",
                                 *number, fitted));
            }
            *number = fitted;
        }
    }

    SerfConfig& config_;
};

}  // namespace

void fit_to_musterd(SerfConfig& config) {
    SerfFitter(config).run();
}

}  // namespace muster
