#include "agent/frontends/consul/server/catalog_feed.h"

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
constexpr timeval idle_interval{.tv_sec = 30, .tv_usec = 0};

}  // namespace

CatalogFeed::CatalogFeed(const http::SiteContext& context,
                         std::shared_ptr<http::Wakeup> view_changes,
                         std::function<void()> on_refresh)
    : clock_(context.clock),
      view_changes_(std::move(view_changes)),
      on_refresh_(std::move(on_refresh)),
      pause_timer_(event_new(
          context.base, -1, 0,
          [](evutil_socket_t, std::int16_t, void* feed) {
              static_cast<CatalogFeed*>(feed)->wait_for_change();
          },
          this)),
      change_(event_new(
          context.base, view_changes_->descriptor(), EV_READ,
          [](evutil_socket_t, std::int16_t, void* feed) {
              static_cast<CatalogFeed*>(feed)->refresh();
          },
          this)),
      tables_(context.base, context.tables) {
    refresh();
}

void CatalogFeed::wait_for_change() {
    view_changes_->arm();
    if (must_poll() || view_changes_->changes() != seen_changes_)
        return refresh();
    event_add(change_.get(), &idle_interval);
}

void CatalogFeed::refresh() {
    seen_changes_ = view_changes_->changes();
    refresh_began_ = clock_.now();
    tables_.fetch(std::bind_front(&CatalogFeed::update, this));
}

// Clients keep their last list after an error, so they get none until the table is complete.
void CatalogFeed::update(const http::SharedTable& table) {
    last_error_ = table ? table->wait_reason : "the agent does not respond";
    if (table) {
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
