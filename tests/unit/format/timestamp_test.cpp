#include "agent/platform/format/timestamp.h"

#include <catch2/catch.hpp>

TEST_CASE("to_rfc3339: formats UTC with milliseconds") {
    CHECK(muster::format::to_rfc3339(0) == "1970-01-01T00:00:00.000Z");
    CHECK(muster::format::to_rfc3339(1769829127120000000) == "2026-01-31T03:12:07.120Z");
    CHECK(muster::format::to_rfc3339(1769829127999999999) == "2026-01-31T03:12:07.999Z");
    CHECK(muster::format::to_rfc3339(-1) == "1969-12-31T23:59:59.999Z");
    CHECK(muster::format::to_rfc3339(951782400000000000) == "2000-02-29T00:00:00.000Z");
}
