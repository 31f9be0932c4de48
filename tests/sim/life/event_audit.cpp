#include "tests/sim/life/event_audit.h"

#include <algorithm>
#include <string>
#include <utility>

namespace muster::sim {

namespace {

constexpr BytesView audited_event = "deploy";

}  // namespace

EventAudit::EventAudit(Sim& sim, std::vector<const Fleet*> fleets, Credentials credentials)
    : sim_(sim), fleets_(std::move(fleets)), credentials_(credentials) {
    // A new leader announces itself with a user event, which also advances the clock.
    for (const Fleet* fleet : fleets_) {
        for (const HostId host : fleet->hosts())
            for (const cluster::IncomingEvent& event : sim.host(host).journal.user_events())
                note_time(host, event);
    }
    sim.watch([this](HostId host, const Effects& effects) {
        for (const cluster::IncomingEvent& event : effects.user_events) {
            if (event.name == audited_event)
                check(host, event);
            note_time(host, event);
        }
    });
}

Bytes EventAudit::send(HostId host) {
    const Sent sent{sent_.size(), host, fleet_of(host)};
    Bytes payload = "event " + std::to_string(sent.number) + " of " + sim_.name(host);
    sent_[payload] = sent;
    if (!sim_.user_event(host, audited_event, payload))
        FAIL("the agent rejected " << payload);
    return payload;
}

std::vector<Bytes> EventAudit::exchange(const Fleet& fleet) {
    // The newest member always sends. The other two change from one exchange to the next.
    const Hosts& hosts = fleet.hosts();
    const std::set<HostId> senders{hosts.back(), hosts[sent_.size() % hosts.size()],
                                   hosts[(sent_.size() + 1) % hosts.size()]};
    std::vector<Bytes> payloads;
    payloads.reserve(senders.size());
    for (const HostId sender : senders)
        payloads.push_back(send(sender));
    for (const HostId host : hosts)
        await(host, payloads);
    return payloads;
}

void EventAudit::await(HostId host, const std::vector<Bytes>& payloads) {
    for (const Bytes& payload : payloads)
        if (!sim_.run_until([&] { return delivered_[host].contains(payload); }, repair))
            FAIL(sim_.name(host) << " never delivered " << payload);
}

const Fleet* EventAudit::fleet_of(HostId host) const {
    const auto found = std::ranges::find_if(fleets_, [host](const Fleet* fleet) {
        return std::ranges::contains(fleet->hosts(), host);
    });
    return found == fleets_.end() ? nullptr : *found;
}

void EventAudit::check(HostId host, const cluster::IncomingEvent& event) {
    const Sent& sent = sent_.at(event.payload);
    INFO(sim_.name(host) << " delivered " << event.payload << " at " << sim_.elapsed() / 1s
                         << " s");
    if (!delivered_[host].insert(event.payload).second)
        FAIL("it had delivered that event before");
    if (sent.fleet == nullptr ? sent.sender != host : sent.fleet != fleet_of(host))
        FAIL("the event was not sent in its cluster");
    if (sent.number < first_allowed_[host])
        FAIL("the event was sent before its enrolment");
    // The sender delivers an event first, so a cluster's Lamport times have no gaps.
    if (credentials_ == Credentials::Invitations && sent.fleet != nullptr &&
        event.ltime > latest_time_[sent.fleet] + 1) {
        FAIL("the cluster's clock jumped from " << latest_time_[sent.fleet] << " to "
                                                << event.ltime);
    }
}

void EventAudit::note_time(HostId host, const cluster::IncomingEvent& event) {
    cluster::LamportTime& latest = latest_time_[fleet_of(host)];
    latest = std::max(latest, event.ltime);
}

}  // namespace muster::sim
