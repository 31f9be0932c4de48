#include "daemon/config/help.h"

#include <algorithm>
#include <utility>

namespace muster {

namespace {

std::string help_line(const Option& option) {
    constexpr std::size_t text_column = 32;
    std::string line = "  " + option.flag() + " " + std::string(option.help.argument);
    line.resize(std::max(text_column, line.size() + 2), ' ');
    return line.append(option.help.text).append("\n");
}

}  // namespace

std::string main_help(const std::vector<Option>& options) {
    std::string text = R"(Run the muster agent, which joins a cluster and tracks its members.

Usage: musterd [OPTIONS]
       musterd COMMAND [OPTIONS]

Options:
  --config FILE                 read this TOML file, then conf.d/*.toml next to it
  --validate                    check the configuration and exit
  --version                     print the version and exit
  -h,--help                     print this help and exit
)";
    for (const auto& [group, title] :
         {std::pair(FlagGroup::Cluster, "Cluster"), std::pair(FlagGroup::Security, "Security"),
          std::pair(FlagGroup::Election, "Election"), std::pair(FlagGroup::Storage, "Storage"),
          std::pair(FlagGroup::Clients, "Client"), std::pair(FlagGroup::Logging, "Logging")}) {
        text.append("\n").append(title).append(" options:\n");
        for (const Option& option : options)
            if (option.has_flag() && option.help.group == group)
                text += help_line(option);
    }
    return text + R"(
Subcommands:
  rehearse                      simulate a cluster with this configuration under faults
  restore                       recreate the data directory from a file of `muster backup`
  import-serf                   convert a Serf agent's configuration to TOML
  import-consul                 convert Consul's service definitions to TOML

Examples:
  musterd --keyring /root/keyring --tag role=db
  musterd --keyring /root/keyring --tag role=web --join 10.0.0.1
  musterd --config /etc/muster/musterd.toml --validate

Each setting is also a key in the file (--rpc-addr is rpc_addr) and an environment variable
(MUSTER_RPC_ADDR). Flags override variables, which override the file.
See musterd(8) and muster.toml(5).
)";
}

std::string rehearse_help() {
    return R"(Simulate a cluster with this configuration under faults, and report how it behaves.

Usage: musterd rehearse --scenario NAME [OPTIONS]

Options:
  --scenario NAME               rolling-restart, partition, lossy, overload or mass-crash
  --nodes N                     cluster size, 3 to 2000 (default: 500)
  --seed N                      random seed; the same seed repeats a run (default: 1)
  --format text|json            report format (default: text)

Examples:
  musterd rehearse --scenario mass-crash --nodes 50
  musterd rehearse --scenario partition --config /etc/muster/musterd.toml --format json

The options of musterd itself set the configuration to simulate. See musterd(8).
)";
}

std::string restore_help() {
    return R"(Recreate the data directory from a file of `muster backup`, and print what may be lost.

Usage: musterd restore FILE [OPTIONS]

Positionals:
  file FILE                     the archive

Examples:
  musterd restore /root/muster.backup
  musterd restore /root/muster.backup --data-dir /srv/muster

The options of musterd itself select the directory. Stop its agent first. See musterd(8).
)";
}

std::string import_serf_help() {
    return R"(Convert a Serf agent's configuration to TOML, and print it.

Usage: musterd import-serf [PATH...] [-- SERF_FLAG...]

Positionals:
  paths PATH...                 JSON files or directories, in Serf's order; - is standard input
  flags SERF_FLAG...            the flags of `serf agent`, which override the files

Examples:
  musterd import-serf /etc/serf > musterd.toml
  musterd import-serf -- -node=web-1 -iface=eth1 -config-dir=/etc/serf > musterd.toml

Settings that have no equivalent are reported on standard error. See musterd(8).
)";
}

std::string import_consul_help() {
    return R"(Convert Consul's service definitions to [[provide]] tables, and print them.

Usage: musterd import-consul PATH...

Positionals:
  paths PATH...                 JSON files or directories; - is standard input

Examples:
  musterd import-consul /etc/consul.d > /etc/muster/conf.d/services.toml

Settings that have no equivalent are reported on standard error. See musterd(8).
)";
}

}  // namespace muster
