#include "agent/consul/server/catalog_feed.h"

#include <event2/event.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster::consul {

namespace {

// Each refresh adds this many times its duration to the pause, so that a large catalog cannot
// occupy the agent. The first `pause_slack` is skipped, so that a short burst is followed at once.
constexpr int pause_factor = 4;
constexpr Duration pause_slack = std::chrono::milliseconds(50);
constexpr Duration max_pause = std::chrono::seconds(2);
constexpr Duration retry_pause = std::chrono::milliseconds(250);
// The longest time between refreshes.
constexpr Duration keeping_interval = std::chrono::seconds(1);
constexpr Duration idle_interval = std::chrono::seconds(30);

}  // namespace

CatalogFeed::CatalogFeed(event_base* base, os::Clock& clock, http::ApiClient& client,
                         std::function<void()> on_refresh)
    : clock_(clock),
      client_(client),
      on_refresh_(std::move(on_refresh)),
      pause_timer_(event_new(
          base, -1, 0,
          [](evutil_socket_t, std::int16_t, void* feed) {
              static_cast<CatalogFeed*>(feed)->wait_for_change();
          },
          this)),
      view_(clock.now()) {
    refresh();
}

void CatalogFeed::wait_for_change() {
    if (!last_error_.empty())
        return refresh();
    // The reply is empty, and serves only as a signal. The request fails if the wait times out.
    client_.call(
        api::commands::members_filtered, {.status = "none"}, [this](const auto&) { refresh(); },
        view_index_ + 1, view_.keeps_instances() ? keeping_interval : idle_interval);
}

// The members are read second, so that they explain every instance that is missing from the list.
void CatalogFeed::refresh() {
    refresh_began_ = clock_.now();
    client_.call(api::commands::services, {},
                 [this](Result<api::ServicesReply> reply) { services_ = std::move(reply); });
    client_.call(api::commands::members, {}, std::bind_front(&CatalogFeed::on_members, this));
}

void CatalogFeed::on_members(Result<api::MembersReply> reply) {
    if (!reply)
        return finish(reply.error());
    for (const api::MemberInfo& member : reply->members)
        if (member.self.value_or(false))
            self_ = member;
    if (!services_)
        return finish(services_.error());
    if (!view_.needs_connectivity(*services_))
        return update({.members = std::move(reply->members)});
    client_.call(api::commands::stats, {},
                 [this, members = std::move(reply->members)](const Result<api::StatsReply>& stats) {
                     stats ? update({members, api::connectivity_of(*stats)})
                           : finish(stats.error());
                 });
}

void CatalogFeed::update(const api::PeerContact& contact) {
    view_index_ = services_->index;
    const Result<void> outcome = view_.update(clock_.now(), *std::move(services_), contact);
    if (outcome)
        catalog_.update(view_index_, contact.members, view_.instances());
    finish(outcome);
}

void CatalogFeed::finish(const Result<void>& outcome) {
    last_error_ = outcome ? "" : outcome.error().text;
    const TimePoint now = clock_.now();
    rested_at_ = std::min(std::max(rested_at_, now) + pause_factor * (now - refresh_began_),
                          now + max_pause);
    const Duration pause = std::max<Duration>(rested_at_ - now - pause_slack,
                                              outcome ? Duration::zero() : retry_pause);
    const auto micros = std::chrono::ceil<std::chrono::microseconds>(pause).count();
    const timeval time{micros / std::micro::den, micros % std::micro::den};
    event_add(pause_timer_.get(), &time);
    on_refresh_();
}

}  // namespace muster::consul
