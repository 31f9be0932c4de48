#include "daemon/config/validate.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/core/election/gossip_hints.h"
#include "agent/core/election/record.h"
#include "agent/features/services/roster.h"
#include "agent/platform/format/duration.h"
#include "agent/platform/net/host_port.h"
#include "swim/base/assert.h"

namespace muster {

namespace {

class Validator {
public:
    Validator(const DaemonConfig& config, const Origins& origins,
              const std::vector<Option>& options)
        : config_(config), origins_(origins), options_(options) {}

    std::vector<std::string> run() {
        check_addresses();
        check_consul_writes();
        check_tags();
        check_storage();
        check_keys();
        check_swim();
        check_cluster();
        check_election();
        require_positive("journal.keep", config_.agent.retention.keep);
        return std::move(errors_);
    }

private:
    const Origin& origin_of(std::string_view full_key) const {
        static const Origin default_origin;
        const auto found = origins_.find(full_key);
        return found == origins_.end() ? default_origin : found->second;
    }

    const Option& option_of(std::string_view full_key) const {
        const std::size_t dot = full_key.find('.');
        const Option* const option =
            dot == std::string_view::npos
                ? find_option(options_, "", full_key)
                : find_option(options_, full_key.substr(0, dot), full_key.substr(dot + 1));
        MUSTER_ASSERT(option != nullptr);
        return *option;
    }

    // Returns the option's name as the operator wrote it: key, variable or flag.
    std::string name(std::string_view full_key) const {
        return origin_of(full_key).name_of(option_of(full_key));
    }

    // Reports a conflict between two options at the origin of higher precedence.
    void fail(std::string_view key, std::string_view other, const std::string& text) {
        const bool other_wins = !other.empty() && origin_of(other).source > origin_of(key).source;
        const std::string_view blamed = other_wins ? other : key;
        errors_.push_back(origin_of(blamed).error_prefix(option_of(blamed)) + ": " + text);
    }
    void fail(std::string_view key, const std::string& text) { fail(key, {}, text); }

    void require_positive(std::string_view key, Duration value) {
        if (value <= Duration::zero())
            fail(key, "must be greater than 0");
    }

    void check_addresses() {
        const DaemonConfig& config = config_;
        if (!config.agent.http_socket.empty() && config.agent.http_socket == config.agent.api.path)
            fail("http_socket", "api", "http_socket and api must be different paths");
        // Names are not resolved yet, and localhost is the only one that is certain to be loopback.
        if (config.agent.api.rpc && !config.agent.api.rpc->is_loopback() &&
            config.names.rpc != "localhost" && config.agent.api.auth_key.empty()) {
            fail("rpc_addr",
                 net::HostPort{*config.agent.api.rpc, config.names.rpc}.to_string() +
                     " is not a loopback address, so it requires a token (set rpc_auth)");
        }
        if (!config.agent.api.auth_key.empty() && !config.agent.api.rpc)
            fail("rpc_auth", "has no effect without rpc_addr");
        const bool is_dual_stack = config.agent.bind.is_wildcard() && !config.agent.bind.is_ipv4();
        const bool are_both_ips = config.agent.advertise &&
                                  !config.agent.advertise->is_unspecified() &&
                                  !config.agent.bind.is_unspecified();
        if (are_both_ips && config.agent.advertise->is_ipv4() != config.agent.bind.is_ipv4() &&
            !is_dual_stack) {
            fail("advertise", "bind",
                 fmt::format("the advertise address {} and the bind address {} must both be IPv4 "
                             "or both be IPv6",
                             config.agent.advertise->to_string(), config.agent.bind.to_string()));
        }
    }

    void check_consul_writes() {
        const DaemonConfig& config = config_;
        const registry::Config& writes = config.agent.registration;
        const char* const token_key =
            writes.token_file.empty() ? "consul_token" : "consul_token_file";
        const char* const key = writes.without_token ? "consul_writes_without_token" : token_key;
        if (config.agent.consul.kv != consul::KvMode::Off && !config.serves_consul)
            fail("consul_kv", "has no effect without consul_addr");
        else if (config.agent.consul.kv == consul::KvMode::Write && !writes.enabled())
            fail("consul_kv", "needs consul_token for writes (or set it to read)");
        if (writes.enabled() && !config.serves_consul) {
            fail(key, "has no effect without consul_addr");
        } else if (writes.without_token && !writes.token.empty()) {
            fail(key, "cannot be combined with " + name(token_key));
        } else if (writes.without_token && !config.agent.consul.listen.is_loopback() &&
                   config.names.consul != "localhost") {
            fail(key, "requires a loopback address in consul_addr (set consul_token instead)");
        }
    }

    void check_tags() {
        const Bytes muster_tag = election::longest_candidate_tag(config_.election().candidate);
        if (auto result = services::check_room(config_.agent.node.tags, {}, muster_tag); !result)
            fail("tag", result.error().text);
    }

    void check_storage() {
        if (config_.ephemeral && !config_.agent.data_dir.empty()) {
            fail("ephemeral", "data_dir",
                 fmt::format("{} and {} cannot be combined", name("ephemeral"), name("data_dir")));
        }
    }

    void check_keys() {
        if (!config_.agent.keyring_file.empty() && !config_.uses_encrypt_key &&
            origin_of("encrypt_key").source != Source::Default) {
            fail("encrypt_key", "keyring",
                 fmt::format("{} and {} cannot be combined", name("encrypt_key"), name("keyring")));
        }
    }

    void check_swim() {
        const swim::Config& c = config_.agent.node.swim;
        if (c.probe_interval > Duration::zero() && c.probe_timeout >= c.probe_interval) {
            fail("swim.probe_timeout", "swim.probe_interval",
                 fmt::format("probe_timeout ({}) must be shorter than probe_interval ({}) to leave "
                             "time for indirect probes",
                             format::duration_to_string(c.probe_timeout),
                             format::duration_to_string(c.probe_interval)));
        }
        require_positive("swim.probe_timeout", c.probe_timeout);
        require_positive("swim.tcp_timeout", c.tcp_timeout);
        require_positive("swim.gossip_to_the_dead_time", c.gossip_to_the_dead_time);
    }

    void check_cluster() {
        const cluster::Config& c = config_.agent.node.cluster;
        constexpr Duration min_broadcast_timeout = std::chrono::seconds(1);
        if (c.broadcast_timeout < min_broadcast_timeout) {
            fail("cluster.broadcast_timeout", "broadcast_timeout (" +
                                                  format::duration_to_string(c.broadcast_timeout) +
                                                  ") must be at least 1s");
        }
        if (c.retry_first > c.retry_max) {
            fail("cluster.retry_first", "cluster.retry_max",
                 fmt::format("retry_first ({}) must not be longer than retry_max ({})",
                             format::duration_to_string(c.retry_first),
                             format::duration_to_string(c.retry_max)));
        }
        require_positive("cluster.reap_interval", c.reap_interval);
        require_positive("cluster.retry_first", c.retry_first);
        require_positive("cluster.seed_retry_max", c.seed_retry_max);
    }

    bool is_set(std::string_view key) const { return origin_of(key).source != Source::Default; }

    void check_election() {
        const election::Config& e = config_.election();
        if (e.candidate && (config_.ephemeral || config_.agent.data_dir.empty())) {
            fail("voter", is_set("ephemeral") ? "ephemeral" : "",
                 "a voter requires a data directory to store its votes (set --data-dir, or remove "
                 "--voter)");
        }
        if (e.candidate && (e.mode == election::Mode::View || e.mode == election::Mode::Off)) {
            fail("voter", "election.mode",
                 "voter cannot be combined with election.mode = \"" +
                     std::string(e.mode == election::Mode::View ? "view" : "off") + "\"");
        }
        if (e.candidate && config_.agent.node.swim.name.size() > election::max_name) {
            fail(
                "voter", "node",
                fmt::format("a voter's name must be at most {} bytes, but '{}' has {} (see --node)",
                            election::max_name, config_.agent.node.swim.name,
                            config_.agent.node.swim.name.size()));
        }
        if (e.expect != 0 && !e.list.empty())
            fail("expect", "election.voters", "expect and election.voters cannot be combined");
        for (const std::string_view key :
             {std::string_view("expect"), std::string_view("election.voters")}) {
            if (is_set(key) && !e.candidate)
                fail(key, "applies only to voters (set --voter)");
        }
        if (e.replace_after)
            require_positive("election.replace_after", *e.replace_after);
        std::vector<Bytes> names = e.list;
        std::ranges::sort(names);
        const auto duplicate = std::ranges::adjacent_find(names);
        if (duplicate != names.end())
            fail("election.voters", "\"" + *duplicate + "\" is listed twice");
    }

    const DaemonConfig& config_;
    const Origins& origins_;
    const std::vector<Option>& options_;
    std::vector<std::string> errors_;
};

}  // namespace

std::vector<std::string> validate_config(const DaemonConfig& config, const Origins& origins,
                                         const std::vector<Option>& options) {
    return Validator(config, origins, options).run();
}

}  // namespace muster
