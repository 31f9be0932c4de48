#include "daemon/config/flag_hints.h"

#include <map>

namespace muster {

std::string_view foreign_flag_hint(std::string_view name) {
    constexpr std::string_view config =
        "use --config with a TOML file; `musterd import-serf` converts Serf's files";
    constexpr std::string_view mdns = "--discover follows --interface and --bind";
    constexpr std::string_view retries = "musterd retries --join until it succeeds";
    constexpr std::string_view one_cluster = "there is no WAN pool: use --join and --profile wan";
    const std::map<std::string_view, std::string_view> hints{
        // Serf
        {"broadcast-timeout",
         "set cluster.broadcast_timeout in the file, or MUSTER_CLUSTER_BROADCAST_TIMEOUT"},
        {"config-dir", config},
        {"config-file", config},
        {"disable-compression", "set swim.compression = false in the file"},
        {"encrypt", "use --keyring, or set encrypt_key in the file, or MUSTER_ENCRYPT_KEY"},
        {"iface", "use --interface"},
        {"keyring-file", "use --keyring"},
        {"mdns-disable-ipv4", mdns},
        {"mdns-disable-ipv6", mdns},
        {"mdns-iface", mdns},
        {"protocol", "musterd always uses Serf's default protocol version, so omit it"},
        {"rejoin", "set cluster.rejoin_after_leave = true in the file"},
        {"replay", "only a manual join replays events: `muster join --replay`"},
        {"retry-interval", "set cluster.seed_retry_max in the file"},
        {"retry-join", "use --join, which retries until it succeeds"},
        {"retry-max", retries},
        {"role", "use --tag role=NAME"},
        {"snapshot", "use --data-dir"},
        {"syslog", "musterd logs to standard error or the systemd journal"},
        {"tags-file", "use --tag; tags that are set at runtime are stored in --data-dir"},
        // Consul
        {"bootstrap", "use --voter --expect 1"},
        {"bootstrap-expect", "use --voter --expect N"},
        {"client", "use --http-addr or --rpc-addr"},
        {"datacenter", "use --label to keep clusters apart, or set datacenter in the file"},
        {"dev", "use --ephemeral"},
        {"http-port", "use --http-addr"},
        {"join-wan", one_cluster},
        {"log-file", "musterd logs to standard error or the systemd journal"},
        {"log-json", "use --log-format json"},
        {"node-id", "a member is identified by its name: use --node"},
        {"node-meta", "use --tag KEY=VALUE"},
        {"retry-join-wan", one_cluster},
        {"serf-lan-bind", "use --bind"},
        {"serf-lan-port", "use --bind ADDR:PORT"},
        {"server", "use --voter"},
        {"ui", "use --http-addr"},
    };
    const auto found = hints.find(name);
    return found == hints.end() ? std::string_view() : found->second;
}

}  // namespace muster
