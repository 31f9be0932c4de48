#include "agent/runtime/address_watch.h"

#include <algorithm>

#include "agent/platform/net/address_notifications.h"

namespace muster {

namespace {

constexpr Duration address_look_interval = std::chrono::seconds(1);
constexpr unsigned looks_per_address_change = 5;

}  // namespace

void AddressWatch::start() {
    notifications_ = net::open_address_notifications();
    if (notifications_)
        loop_.watch(notifications_.get(), [this] { on_notification(); });
}

void AddressWatch::on_notification() {
    net::discard_address_notifications(notifications_);
    looks_left_ = looks_per_address_change;
    next_look_ =
        is_urgent_() ? TimePoint{} : std::min(next_look_, loop_.now() + address_look_interval);
}

bool AddressWatch::take_due(TimePoint now) {
    if (now < next_look_)
        return false;
    next_look_ = --looks_left_ > 0 ? now + address_look_interval : never;
    return true;
}

}  // namespace muster
