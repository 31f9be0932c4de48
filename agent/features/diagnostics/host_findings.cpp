#include "agent/features/diagnostics/host_findings.h"

#include "agent/features/events/log_lines.h"
#include "swim/base/lists.h"
#include "swim/base/shell_words.h"

namespace muster::diagnostics {

namespace {

template <class Predicate>
std::vector<Bytes> select_hosts(const api::HostsReply& reply, const Predicate& matches) {
    std::vector<Bytes> names;
    for (const api::HostInfo& host : reply.hosts)
        if (matches(host))
            names.push_back(host.name);
    return names;
}

void check_own_listing(const HostFacts& facts, Report& out) {
    if (facts.unlisted_at && (facts.is_alone || facts.hosts.key.empty())) {
        out.add_first(
            {"this host is not in the cluster's host list",
             "the list at " + facts.unlisted_at->to_string() +
                 " does not open with this host's identity: this host was evicted, or one of "
                 "the two was enrolled in another cluster",
             "to admit it, run muster invite " + shell_argument(facts.hosts.self) +
                 " on a member, pass the result to muster enrol --force here, and restart musterd "
                 "(for an evicted host, follow \"Readmit a host\" in docs/security.md); if that "
                 "host is the one that has moved, "
                 "evict it here; otherwise stop this agent"});
    } else if (facts.hosts.key.empty()) {
        out.add({"this agent has an identity, but no host list",
                 "no member or seed has sent one, and no usable one is stored",
                 "check that an enrolled member is running, and that this host reaches its gossip "
                 "port over TCP; if every host has lost the list, restore a backup and repeat the "
                 "evictions since; without a backup, run muster init --force"});
    }
}

}  // namespace

std::vector<Bytes> unlisted_members(const api::HostsReply& reply) {
    return select_hosts(reply, [](const api::HostInfo& host) {
        return host.state == hosts::HostState::Unlisted &&
               host.status == to_string(cluster::Status::Alive);
    });
}

std::vector<Bytes> hosts_without_key(const api::HostsReply& reply) {
    return select_hosts(reply, [&](const api::HostInfo& host) {
        return host.state == hosts::HostState::Behind && host.key != reply.key &&
               host.status != to_string(cluster::Status::Alive);
    });
}

std::string host_names(const std::vector<Bytes>& names) {
    constexpr std::size_t max_shown = 10;
    return join_first(names, max_shown, events::quote_name);
}

void diagnose(const HostFacts& facts, Report& out) {
    check_own_listing(facts, out);
    const std::vector<Bytes> conflicts = select_hosts(facts.hosts, [](const api::HostInfo& host) {
        return host.state == hosts::HostState::Conflict;
    });
    if (!conflicts.empty()) {
        out.add({"the host list conflicts with that of " + host_names(conflicts),
                 "each list has an eviction that the other lacks, so the hosts use different keys",
                 "run muster keys rotate, which merges the lists"});
    }
    if (const std::vector<Bytes> names = unlisted_members(facts.hosts); !names.empty()) {
        out.add({"members are not in the host list: " + host_names(names),
                 "they have only the shared key, so the next key change cuts them off",
                 "enrol each with muster invite " + shell_argument_for(names) +
                     " and muster enrol; if one does not belong "
                     "here, run muster keys rotate"});
    }
    if (const std::vector<Bytes> names = hosts_without_key(facts.hosts); !names.empty()) {
        out.add({"hosts lack the current key: " + host_names(names),
                 "they have been unreachable since the key was changed, and accept the old one",
                 "they catch up when they return; remove one that will not with muster evict " +
                     shell_argument_for(names)});
    }
    if (!facts.store_error.empty()) {
        out.add({"this agent cannot store the host list", facts.store_error,
                 "check the disk of the data directory; the write is retried"});
    }
}

}  // namespace muster::diagnostics
