#include "agent/features/diagnostics/service_findings.h"

#include "agent/features/services/spec.h"
#include "swim/base/lists.h"

namespace muster::diagnostics {
namespace {

std::string advice_for_check(const ServiceFacts& facts, const api::CheckInfo& check,
                             const std::string& name) {
    if (check.kind == to_string(services::CheckKind::Attached))
        return "start it with muster service run " + name;
    if (check.kind == to_string(services::CheckKind::Ttl))
        return "have it run muster service pass " + name + " before its ttl expires";
    std::string advice =
        "start or repair the service, or correct its [[provide]] table or registration";
    if (facts.is_sandboxed && check.kind == to_string(services::CheckKind::Command)) {
        advice +=
            "; if the command works in your shell, the unit's sandbox is the likely cause: it "
            "allows no sudo, home directories, shared /tmp or view of other users' processes (see "
            "systemctl cat musterd, or report from outside it with check = \"ttl\")";
    }
    return advice;
}

void note_drained_instances(const ServiceFacts& facts, Report& out) {
    if (facts.drained.empty())
        return;
    constexpr std::size_t max_named = 10;
    const auto describe = [](const services::Instance& each) {
        return each.name.to_string() + " on " + each.member;
    };
    out.notes.push_back(
        "drained instances: " + join_first(facts.drained, max_named, describe) +
        "; they get no traffic (run muster service drain off NAME there to end that)");
}

}  // namespace

void diagnose(const ServiceFacts& facts, Report& out) {
    note_drained_instances(facts, out);
    for (const api::InstanceInfo& instance : facts.instances) {
        if (!instance.check)
            continue;
        const api::CheckInfo& check = *instance.check;
        const std::string name = cluster::InstanceName{instance.service, instance.id}.to_string();
        if (instance.endpoint().is_loopback() && !facts.advertises_loopback) {
            out.add(
                {"service " + name + " has a loopback address",
                 "clients on other hosts are sent to " + instance.endpoint().to_string() +
                     ", which is their own host",
                 "remove its `address`; to run only the check on loopback, use `check_address`"});
        }
        if (instance.reason == services::Health::Unresolved) {
            out.add({"service " + name + " has no address",
                     "its host name " + instance.host +
                         " does not resolve, so DNS, picks and proxies leave it out",
                     "correct the name, or add it to DNS or /etc/hosts on this host"});
        }
        if (check.drained) {
            out.add({"service " + name + " is drained", "it gets no traffic",
                     "when it is ready, run muster service drain off " + name});
        } else if (check.up_in) {
            out.add({"service " + name + " is still announced as down",
                     "its check passes again, but failed recently; it is announced as up in " +
                         rounded(*check.up_in),
                     "if this recurs, find out why the check fails (see the agent's log)"});
        } else if (!check.passing) {
            const std::string last = check.output.empty() ? "failed" : check.output;
            out.add({"service " + name + " is down on this host",
                     check.kind + " check: " + (check.checked_ns ? last : "no result yet"),
                     advice_for_check(facts, check, name)});
        }
    }
}

}  // namespace muster::diagnostics
