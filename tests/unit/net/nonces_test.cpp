#include "agent/platform/net/nonces.h"

#include <catch2/catch.hpp>
#include <set>

#include "tests/support/keys.h"

using namespace muster;

TEST_CASE("nonce_for: returns unique nonces, or zero without encryption") {
    swim::Seal seal;
    CHECK(net::nonce_for(seal) == swim::Nonce{});
    seal.set_keys(test::ring_of("a"));
    std::set<swim::Nonce> all;
    for (int i = 0; i < 10000; ++i)
        all.insert(net::nonce_for(seal));
    CHECK(all.size() == 10000);
    CHECK(!all.contains(swim::Nonce{}));

    swim::Seal lax({}, {.outgoing = false});
    lax.set_keys(test::ring_of("a"));
    CHECK(net::nonce_for(lax) == swim::Nonce{});
}
