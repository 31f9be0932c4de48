#include "agent/features/services/catalog.h"

#include <catch2/catch.hpp>

#include "agent/core/ring/config.h"

using namespace muster;
using namespace muster::services;
using cluster::Status;

namespace {

Endpoint member_address() {
    return Endpoint::parse("10.0.0.1:7946", 0)->mapped();
}

}  // namespace

TEST_CASE("ServiceTag: a valid tag is parsed and written back unchanged") {
    const auto [key, value, endpoint] = GENERATE(table<Bytes, Bytes, std::string>({
        {"svc.web", "8080/up", "10.0.0.1:8080"},
        {"svc.web.b-2", "65535/down/0", "10.0.0.1:65535"},
        {"svc." + Bytes(32, 'a'), "1/up/100/10.1.1.1", "10.1.1.1:1"},
        {"svc.db", "5432/up/1/fd00::5", "[fd00::5]:5432"},
    }));
    const std::optional<ServiceTag> tag = cluster::parse_service_tag(key, value);
    REQUIRE(tag);
    CHECK(tag->name.tag_name() == key);
    CHECK(tag->value() == value);
    CHECK(tag->endpoint(member_address()).to_string() == endpoint);
}

TEST_CASE("ServiceTag: a tag that does not parse is an ordinary tag") {
    for (const char* key : {"svc", "svc.", "svc.Web", "svc.-a", "svc.a-", "svc.a.", "svc.a.b.c",
                            "svc.a b", "svc.a;", "svc.aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", "web"}) {
        CAPTURE(key);
        CHECK_FALSE(cluster::parse_service_tag(key, "80/up"));
    }
    for (const char* value :
         {"", "80", "80/", "0/up", "65536/up", "-1/up", "+80/up", "80/UP", "80/up/", "80/up/101",
          "80/up/1/", "80/up/1/host", "80/up/1/10.0.0.1:80", "80/up/1/[::1]", "80/up/1/0.0.0.0",
          "80/up/1/::", "80/up/1/10.0.0.1/x", "80/up/1/10.0.0.1;", "80/up\n"}) {
        CAPTURE(value);
        CHECK_FALSE(cluster::parse_service_tag("svc.web", value));
    }
}

TEST_CASE("Instance: health depends on the tag and on the member") {
    const auto reason = [](const char* value, const char* muster_tag, Status status, bool held) {
        const Bytes tags = *cluster::encode_tags({{"svc.web", value}, {"muster", muster_tag}});
        const auto all = instances_of({"n1", member_address(), tags, status, true, held});
        return all.empty() ? std::string("not listed") : to_string(all.front().health);
    };
    CHECK(reason("80/up", "1", Status::Alive, false).empty());
    CHECK(reason("80/down", "1", Status::Alive, false) == "down");
    CHECK(reason("80/up/0", "1", Status::Alive, false) == "zero-weight");
    CHECK(reason("80/up", "1d", Status::Alive, false) == "drained");
    CHECK(reason("80/up", "1", Status::Leaving, false) == "leaving");
    CHECK(reason("80/up", "1", Status::Failed, false) == "failed");
    CHECK(reason("80/up", "1", Status::Failed, true) == "held-out");
    CHECK(reason("80/up", "1", Status::Left, false) == "not listed");
}

TEST_CASE("Catalog: instances are sorted, and carry the member's other tags") {
    const Bytes first = *cluster::encode_tags(
        {{"svc.web.b", "81/up"}, {"svc.web", "80/up"}, {"muster.svc", "0a"}, {"svc.x", "text"}});
    const Bytes second = *cluster::encode_tags({{"svc.web", "80/up"}, {"svc.web-a", "90/up"}});
    const std::vector<Host> hosts{{"n2", member_address(), second},
                                  {"n1", member_address(), first}};
    const Catalog catalog(hosts);
    std::string order;
    for (const Instance& instance : catalog.all())
        order += instance.name.to_string() + "@" + instance.member + " ";
    CHECK(order == "web@n1 web.b@n1 web@n2 web-a@n2 ");
    CHECK(catalog.find("web").size() == 3);
    CHECK(catalog.find("we").empty());
    CHECK(*catalog.all().front().tags == cluster::Tags{{"svc.x", "text"}});
}

TEST_CASE("RingConfig: `service` admits only members with an instance that is up") {
    ring::RawRingConfig raw;
    raw.name = "cache";
    raw.service = "cache";
    const Result<ring::RingConfig> ring_config = ring::parse_config(raw);
    REQUIRE(ring_config);
    CHECK(ring_config->matches_filter({{"svc.cache", "1/down"}, {"svc.cache.b", "2/up"}}));
    CHECK_FALSE(ring_config->matches_filter({{"svc.cache", "1/down"}, {"svc.cache-2", "2/up"}}));
    CHECK_FALSE(ring_config->matches_filter({}));
    raw.service = "Cache";
    CHECK_FALSE(ring::parse_config(raw));
}

TEST_CASE("Catalog: held-out instances are healthy only if their service has no other") {
    const Bytes held = *cluster::encode_tags({{"svc.db", "1/up"},
                                              {"svc.web", "80/up"},
                                              {"svc.web.b", "81/down"},
                                              {"svc.web.c", "82/up/0"}});
    const Bytes drained = *cluster::encode_tags({{"svc.web", "80/up"}, {"muster", "1d"}});
    const Bytes other = *cluster::encode_tags({{"svc.db", "1/up"}, {"svc.web", "80/down"}});
    const std::vector<Host> hosts{
        {"held", member_address(), held, Status::Failed, false, true},
        {"drained", member_address(), drained, Status::Failed, false, true},
        {"failed", member_address(), held, Status::Failed},
        {"other", member_address(), other}};
    const Catalog catalog(hosts);
    std::string healthy;
    for (const Instance& instance : catalog.all()) {
        healthy +=
            instance.healthy() ? instance.name.to_string() + "@" + instance.member + " " : "";
    }
    CHECK(healthy == "db@other web@held ");
}
