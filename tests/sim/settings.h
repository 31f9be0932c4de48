// Settings plays the part of the agent around KvDriver: it writes, and stores each host's map. It
// also checks that no stored value goes back.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "agent/features/kv/driver/kv_driver.h"
#include "agent/features/kv/messages.h"
#include "agent/sim/world.h"

namespace muster::sim {

class Settings {
public:
    // REQUIRES: `world` does not run after this object is destroyed.
    explicit Settings(World& world) : world_(world), random_(world.seed() ^ 0x6B76U) {}
    Settings(const Settings&) = delete;
    Settings& operator=(const Settings&) = delete;

    const KvDriver& driver(HostId host) const { return world_.node(host).feature<KvDriver>(); }
    // Returns "-" if the key is not set, and "?" if the host is not ready.
    Bytes get(HostId host, BytesView key) const {
        const kv::Record* record = driver(host).map().find(key);
        if (!driver(host).is_ready())
            return "?";
        return record != nullptr && record->entry ? record->entry->value : "-";
    }
    // Deletes the key if there is no value. `clock_error` is added to the host's wall clock.
    Result<void> write(HostId host, BytesView key, const std::optional<Bytes>& value,
                       std::chrono::milliseconds clock_error = {}) {
        const auto wall =
            std::chrono::floor<std::chrono::milliseconds>(world_.wall_time(host)) + clock_error;
        const Result<kv::Record> record = driver(host).map().prepare(
            key, value, world_.name(host),
            {static_cast<std::uint64_t>(std::max<std::int64_t>(wall.count(), 0)), random_.next()});
        if (!record)
            return record.error();
        world_.call(host, &KvDriver::commit, std::vector{*record});
        store(host);
        return {};
    }
    void store(HostId host) {
        const kv::Map& map = driver(host).map();
        for (const auto& [hash, record] : stored_[host].records()) {
            const auto found = map.records().find(hash);
            has_gone_back_ |= found == map.records().end() || found->second.stamp < record.stamp;
        }
        if (map.root() != stored_[host].root()) {
            stored_[host] = map;
            world_.config(host).kv = kv::encode_stored("", map);
        }
    }
    bool has_gone_back() const { return has_gone_back_; }
    // Returns true if all running hosts have the same records.
    bool agree() const {
        std::set<std::uint64_t> roots;
        for (HostId host = 0; host < world_.size(); ++host)
            if (world_.running(host))
                roots.insert(driver(host).map().root());
        return roots.size() <= 1;
    }

    // For a third of the seeds, writes on random hosts until stop().
    void write_in_background() {
        if (random_.below(3) == 0)
            schedule();
    }
    void stop() { is_stopped_ = true; }

private:
    void schedule() {
        world_.after(random_.below(Duration(std::chrono::seconds(6))), [this] {
            if (is_stopped_)
                return;
            for (HostId each = 0; each < world_.size(); ++each)
                if (world_.running(each))
                    store(each);
            const auto host = static_cast<HostId>(random_.below(world_.size()));
            const Bytes key = std::to_string(random_.below(5));
            const Bytes value = std::to_string(random_.next());
            if (world_.running(host) && driver(host).is_ready())
                (void)write(host, key, random_.chance(0.25) ? std::nullopt : std::optional(value));
            schedule();
        });
    }

    World& world_;
    Random random_;
    std::map<HostId, kv::Map> stored_;
    bool has_gone_back_ = false;
    bool is_stopped_ = false;
};

}  // namespace muster::sim
