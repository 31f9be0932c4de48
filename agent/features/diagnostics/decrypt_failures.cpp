#include "agent/features/diagnostics/decrypt_failures.h"

#include <algorithm>

#include "agent/features/events/log_lines.h"

namespace muster::diagnostics {

void DecryptFailures::record_failure(TimePoint now, const Endpoint& from) {
    const auto found = std::ranges::find(senders_, from, &Sender::from);
    if (found != senders_.end()) {
        // Restart the count if the entry has expired.
        found->packets = now - found->last > decrypt_failure_ttl ? 1 : found->packets + 1;
        found->last = now;
        return;
    }
    if (senders_.size() < max_decrypt_failure_senders) {
        senders_.push_back({from, 1, now});
        return;
    }
    *std::ranges::min_element(senders_, {}, &Sender::last) = {from, 1, now};
}

void DecryptFailures::record_success(const Endpoint& from) {
    std::erase_if(senders_, [&](const Sender& sender) { return sender.from == from; });
}

std::vector<RecentSender> recent_senders(const DecryptFailures& failures, TimePoint now,
                                         std::span<const MemberView> members) {
    std::vector<RecentSender> all;
    for (const DecryptFailures::Sender& sender : failures.senders()) {
        if (now - sender.last > decrypt_failure_ttl)
            continue;
        const auto member = std::ranges::find_if(members, [&](const MemberView& view) {
            return view.endpoint.plain() == sender.from.plain();
        });
        const bool is_member = member != members.end();
        // The port of a connection does not identify the member.
        const auto has_joined_since = [&](const MemberView& view) {
            return (is_member
                        ? &view == &*member
                        : !view.self && view.endpoint.plain().same_host(sender.from.plain())) &&
                   view.status == cluster::Status::Alive && view.since > sender.last;
        };
        if (std::ranges::any_of(members, has_joined_since))
            continue;
        const std::string name = is_member ? " (" + events::quote_name(member->name) + ")" : "";
        const std::string description = sender.from.ip_text() + name;
        // A host's connections come from other ports than its datagrams.
        const auto same = std::ranges::find(all, description, &RecentSender::description);
        if (same != all.end())
            same->packets += sender.packets;
        else
            all.push_back({description, sender.packets, is_member});
    }
    return all;
}

}  // namespace muster::diagnostics
