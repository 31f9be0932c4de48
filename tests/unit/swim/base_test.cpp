// The helpers for text and bytes in swim/base.
#include <catch2/catch.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "swim/base/ascii.h"

namespace muster {
namespace {

TEST_CASE("ascii: a byte beside or above the letters has no class and keeps its case") {
    CHECK(ascii::lowercase("@AZ[`az{\xc4") == "@az[`az{\xc4");
    CHECK(ascii::uppercase("@AZ[`az{\xe4") == "@AZ[`AZ{\xe4");
    CHECK(ascii::has_only("azAZ09-", ascii::is_alphanumeric, "-"));
    for (const char c : std::string_view("/:@[`{\xe4\0", 8))
        CHECK_FALSE(ascii::has_only({&c, 1}, ascii::is_alphanumeric, "-"));
}

}  // namespace
}  // namespace muster
