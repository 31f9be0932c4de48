#include "agent/frontends/http/service_counter.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::http;

namespace {

api::ServicesReply only_service(const Bytes& name) {
    return {.instances = {{.service = name, .healthy = true}}};
}

}  // namespace

TEST_CASE("ServiceCounter: a vanished service has zero instances until the retention ends") {
    ServiceCounter counter;
    counter.count(TimePoint(), only_service("web"));
    const TimePoint last_seen = TimePoint() + std::chrono::hours(5);
    CHECK(counter.count(last_seen, only_service("web")).at("web").healthy == 1);

    const TimePoint end = last_seen + ServiceCounter::retention;
    CHECK(counter.count(end - std::chrono::seconds(2), {}).at("web").healthy == 0);
    CHECK(counter.count(end - std::chrono::seconds(1), {}).at("web").unhealthy == 0);
    CHECK(counter.count(end, {}).empty());
}

TEST_CASE("ServiceCounter: beyond the limit, the service that vanished first is forgotten") {
    ServiceCounter counter;
    api::ServicesReply many;
    for (std::size_t i = 0; i < ServiceCounter::max_vanished; ++i)
        many.instances.push_back({.service = "job-" + std::to_string(i)});
    counter.count(TimePoint(), only_service("web"));
    CHECK(counter.count(TimePoint() + std::chrono::seconds(1), many).contains("web"));
    const ServiceCounts counts = counter.count(TimePoint() + std::chrono::seconds(2), {});
    CHECK(counts.size() == ServiceCounter::max_vanished);
    CHECK_FALSE(counts.contains("web"));
}

TEST_CASE("ServiceCounter: an instance that lacks only a port counts as healthy") {
    const muster::api::ServicesReply reply{
        .instances = {{.service = "worker", .reason = muster::services::Health::NoPort},
                      {.service = "worker", .reason = muster::services::Health::Unresolved}}};
    const auto counts = muster::http::ServiceCounter().count({}, reply);
    CHECK(counts.at("worker").healthy == 1);
    CHECK(counts.at("worker").unhealthy == 1);
}
