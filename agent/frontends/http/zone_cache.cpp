#include "agent/frontends/http/zone_cache.h"

#include <utility>

namespace muster::http {

ZoneCache::ZoneCache(event_base* base, os::Clock& clock, TableSource source)
    : clock_(clock),
      client_(base, std::move(source)),
      cache_(std::bind_front(&ZoneCache::fetch, this)) {}

void ZoneCache::get(std::function<void(const dns::Zone*)> use) {
    cache_.get(clock_.now(), [callback = std::move(use)](const Result<Cache::Shared>& cached) {
        callback((*cached)->get());
    });
}

void ZoneCache::fetch(const std::function<void(Result<SharedZone>)>& done) {
    client_.fetch([this, done](const SharedTable& table) {
        if (std::exchange(table_, table) != table)
            zone_ = table && table->has_joined ? std::make_shared<const dns::Zone>(table) : nullptr;
        done(zone_);
    });
}

}  // namespace muster::http
