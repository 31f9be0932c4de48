#include "agent/frontends/dns/config.h"

#include <catch2/catch.hpp>

using namespace muster;

TEST_CASE("parse_domain: folds the case and removes a trailing dot") {
    CHECK(*dns::parse_domain("DC-1.Example.") == "dc-1.example");
    CHECK(*dns::parse_domain("muster") == "muster");
}

TEST_CASE("parse_domain: rejects what is not a host name") {
    const std::string text =
        GENERATE(as<std::string>(), "", ".", ".a", "a..b", "a..", "-a", "a-.b", "a b", "a\\.b",
                 "*.a", std::string("a\0b", 3), std::string(64, 'a'));
    CAPTURE(text);
    const Result<std::string> domain = dns::parse_domain(text);
    REQUIRE_FALSE(domain);
    CHECK_THAT(domain.error().text, Catch::Matchers::Contains("such as muster.internal"));
}

TEST_CASE("parse_domain: allows at most 200 characters") {
    const std::string label = std::string(49, 'a') + ".";
    const std::string longest = label + label + label + std::string(50, 'a');
    CHECK(dns::parse_domain(longest));
    CHECK(dns::parse_domain(longest + "a").error().text ==
          "must have at most 200 characters, got 201");
}

TEST_CASE("parse_datacenter: accepts one label that has no other meaning") {
    CHECK(*dns::parse_datacenter("EU_west-1") == "eu_west-1");
    CHECK(dns::parse_datacenter(std::string(63, 'a')));
    CHECK_FALSE(dns::parse_datacenter(GENERATE(as<std::string>(), "", "eu.west", "a b", "Service",
                                               "node", "addr", std::string(64, 'a'))));
}
