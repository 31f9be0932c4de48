#include "agent/runtime/listeners/consul_feed.h"

#include <utility>

#include "agent/features/kv/driver/kv_driver.h"
#include "agent/frontends/consul/server/kv_mailbox.h"

namespace muster {

consul::Feeds ConsulFeed::open(bool has_settings) {
    feeds_.view = std::make_shared<http::Wakeup>();
    if (!has_settings)
        return feeds_;
    feeds_.settings = std::make_shared<consul::KvMailbox>();
    std::vector<Bytes> keys;
    for (const auto& [hash, record] : driver_.node().feature<KvDriver>().map().records())
        if (record.entry)
            keys.push_back(record.entry->key);
    post_settings(keys);
    return feeds_;
}

void ConsulFeed::publish(const std::vector<Bytes>& changed_keys) {
    if (!feeds_.view)
        return;
    // A change of the settings raises the index too, but leaves the catalog as it is.
    const std::uint64_t expected = index_ + (changed_keys.empty() ? 0 : 1);
    index_ = driver_.node().index();
    if (index_ != expected)
        feeds_.view->notify(/*is_change=*/true);
    if (feeds_.settings)
        post_settings(changed_keys);
}

void ConsulFeed::post_settings(const std::vector<Bytes>& keys) {
    const auto& settings = driver_.node().feature<KvDriver>();
    consul::KvMailbox::Update update{
        settings.version(), settings.is_ready() ? "" : backend_.get({}).error().text, {}};
    if (std::exchange(posted_error_, update.error) == update.error && keys.empty())
        return;
    for (const Bytes& key : keys) {
        std::optional<api::KvEntry>& entry = update.changes[key];
        if (const kv::Record* record = settings.map().find(key); record != nullptr && record->entry)
            entry = {.key = key, .value = record->entry->value, .version = record->index};
    }
    feeds_.settings->post(std::move(update));
}

}  // namespace muster
