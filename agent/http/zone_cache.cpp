#include "agent/http/zone_cache.h"

#include <utility>

#include "agent/http/services.h"

namespace muster::http {

ZoneCache::ZoneCache(os::Clock& clock, ApiClient& client)
    : clock_(clock), cache_([&client](const auto& done) {
          client.call(api::commands::services, {}, [done](const Result<api::ServicesReply>& reply) {
              done(reply ? std::optional(make_zone(*reply)) : std::nullopt);
          });
      }) {}

void ZoneCache::get(std::function<void(const dns::Zone*)> use) {
    cache_.get(clock_.now(), [callback = std::move(use)](const Result<Cache::Shared>& cached) {
        const std::optional<dns::Zone>& zone = **cached;
        callback(zone ? &*zone : nullptr);
    });
}

}  // namespace muster::http
