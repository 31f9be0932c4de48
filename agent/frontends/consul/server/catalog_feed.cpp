#include "agent/frontends/consul/server/catalog_feed.h"

#include <event2/event.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/frontends/api/protocol/members.h"

namespace muster::consul {

namespace {

// Each refresh adds this many times its duration to the pause, so that a large catalog cannot
// occupy the agent. The first `pause_slack` is skipped, so that a short burst is followed at once.
constexpr int pause_factor = 4;
constexpr Duration pause_slack = std::chrono::milliseconds(50);
constexpr Duration max_pause = std::chrono::seconds(2);
constexpr Duration retry_pause = std::chrono::milliseconds(250);
// The longest time between refreshes.
constexpr Duration idle_interval = std::chrono::seconds(30);

}  // namespace

CatalogFeed::CatalogFeed(const http::SiteContext& context, http::ApiClient& client,
                         std::function<void()> on_refresh)
    : clock_(context.clock),
      client_(client),
      on_refresh_(std::move(on_refresh)),
      pause_timer_(event_new(
          context.base, -1, 0,
          [](evutil_socket_t, std::int16_t, void* feed) {
              static_cast<CatalogFeed*>(feed)->wait_for_change();
          },
          this)),
      tables_(context.base, context.tables) {
    refresh();
}

void CatalogFeed::wait_for_change() {
    if (must_poll())
        return refresh();
    // The reply is empty, and serves only as a signal. The request fails if the wait times out.
    client_.call(
        api::commands::members_filtered, {.status = "none"}, [this](const auto&) { refresh(); },
        view_index_ + 1, idle_interval);
}

void CatalogFeed::refresh() {
    refresh_began_ = clock_.now();
    tables_.fetch(std::bind_front(&CatalogFeed::update, this));
}

// Clients keep their last list after an error, so they get none until the table is complete.
void CatalogFeed::update(const http::SharedTable& table) {
    last_error_ = table ? table->wait_reason : "the agent does not respond";
    if (table) {
        view_index_ = table->index;
        table_ = table;
        for (const services::RoutingTable::Member& member : table->members)
            if (member.self)
                self_ = member;
    }
    if (last_error_.empty())
        catalog_.update(table);
    const TimePoint now = clock_.now();
    rested_at_ = std::min(std::max(rested_at_, now) + pause_factor * (now - refresh_began_),
                          now + max_pause);
    const Duration pause = std::max<Duration>(rested_at_ - now - pause_slack,
                                              must_poll() ? retry_pause : Duration::zero());
    const auto micros = std::chrono::ceil<std::chrono::microseconds>(pause).count();
    const timeval time{micros / std::micro::den, micros % std::micro::den};
    event_add(pause_timer_.get(), &time);
    on_refresh_();
}

}  // namespace muster::consul
