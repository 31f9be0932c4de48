#include "agent/frontends/http/services.h"

#include <catch2/catch.hpp>

#include "agent/frontends/http/metrics.h"

using namespace muster;
using namespace muster::http;
using Catch::Matchers::Contains;

namespace {

api::InstanceInfo instance_on(const Bytes& member, const Bytes& service, bool healthy,
                              format::TextMap tags = {}) {
    return {.service = service,
            .member = member,
            .addr = "10.0.0.1",
            .port = 80,
            .weight = 1,
            .healthy = healthy,
            .tags = std::move(tags)};
}

api::ServicesReply three_instances() {
    return {.index = 7,
            .instances = {instance_on("n1", "db", true),
                          instance_on("n2", "web", true, {{"zone", "a"}}),
                          instance_on("n3", "web", false, {{"zone", "b"}})}};
}

}  // namespace

TEST_CASE("filter_services: applies the query's filters and keeps the index") {
    const auto [parameters, expected] = GENERATE(table<QueryParams, std::string>({
        {QueryParams(), "n1n2n3"},
        {{{"name", "web"}}, "n2n3"},
        {{{"name", "web"}, {"healthy", "true"}}, "n2"},
        {{{"healthy", "false"}}, "n3"},
        {{{"tag.zone", "b"}}, "n3"},
        {{{"tag.zone", ""}}, "n1"},
        {{{"name", "cache"}}, ""},
    }));
    const auto filtered = *filter_services(three_instances(), *parse_services_query(parameters));
    std::string members;
    for (const api::InstanceInfo& each : filtered.instances)
        members += each.member;
    CHECK(members == expected);
    CHECK(filtered.index == 7);
}

TEST_CASE("parse_services_query: rejects filters that could never match") {
    CHECK_THAT(parse_services_query({{"name", "Web"}}).error().text, Contains("parameter 'name'"));
    CHECK_THAT(parse_services_query({{"healthy", "up"}}).error().text, Contains("expected true"));
    CHECK_THAT(parse_discovery_query({{"service", ""}}).error().text, Contains("'service'"));
    CHECK_THAT(parse_discovery_query({{"index", "1"}}).error().text, Contains("unknown parameter"));
}

TEST_CASE("target_groups: no instances give an empty list") {
    CHECK(target_groups({}) == "[]\n");
}

TEST_CASE("target_groups: any member name and tag gives valid labels") {
    api::InstanceInfo odd = instance_on(
        "n\"\xff", "web", false, {{"a-b", "1"}, {"a_b", "2"}, {"a~b", "3"}, {"\"\xff", "\n"}});
    odd.id = "b";
    odd.addr = "fd00::1";
    CHECK(target_groups({.instances = {odd}}) ==
          R"([{"targets":["[fd00::1]:80"],"labels":{"__meta_muster_healthy":"false",)"
          R"("__meta_muster_id":"b","__meta_muster_member":"n\")"
          "\xEF\xBF\xBD"
          R"(","__meta_muster_service":"web","__meta_muster_tag___":"\n",)"
          R"("__meta_muster_tag_a_b":"2"}}])"
          "\n");
}

TEST_CASE("metrics: services and DNS appear only where they are used") {
    MetricsInput input;
    CHECK_THAT(metrics(input), !Contains("muster_service_") && !Contains("muster_dns_"));

    input.services = ServiceCounter().count(TimePoint(), three_instances());
    input.local_instances = {instance_on("n1", "db", true)};
    input.local_instances[0].check = api::CheckInfo{.passing = true};
    input.dns_counters = dns::Counters{.responses = {{dns::Rcode::NxDomain, 3}}, .truncated = 2};
    const std::string text = metrics(input);
    for (const char* line : {R"(muster_service_instances{service="db",health="unhealthy"} 0)",
                             R"(muster_service_instances{service="web",health="healthy"} 1)",
                             R"(muster_service_instances{service="web",health="unhealthy"} 1)",
                             R"(muster_service_check_passing{service="db",id=""} 1)",
                             R"(muster_dns_responses_total{rcode="NOERROR"} 0)",
                             R"(muster_dns_responses_total{rcode="NXDOMAIN"} 3)",
                             "muster_dns_truncated_total 2", "muster_dns_dropped_total 0"}) {
        CHECK_THAT(text, Contains("\n" + std::string(line) + "\n"));
    }
}
