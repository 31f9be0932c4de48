#include "agent/core/node/leader_requests.h"

#include <catch2/catch.hpp>

using namespace muster;

// The hashes are stored in election.state. If they changed, a job could run twice after an upgrade.
TEST_CASE("LeaderRequests: a --once key is identified by its XXH3-64 hash") {
    // hash/1_bytes and hash/8_bytes in tests/vectors/ring.json.
    CHECK(hash_once_key("\x01") == 0xe12ef9d2eb86ceebU);
    CHECK(hash_once_key("\x08\x8b\x0e\x91\x14\x97\x1a\x9d") == 0x3b3de57025bcabe0U);
    // Computed with plain_xxh3() in agent/client/muster.py.
    CHECK(hash_once_key("backup") == 0x10d66c68868a4646U);
    CHECK(hash_once_key("migrate-2026-01-31T03:00") == 0xd156a03e0ade7f47U);
}
