#include "daemon/lifecycle/shutdown_mode.h"

#include <catch2/catch.hpp>

using namespace muster;

namespace {

constexpr auto end = EndingWish::End;
constexpr auto restart = EndingWish::Restart;

}  // namespace

TEST_CASE("signals: what a process that is asked to end does, by what it does already") {
    const auto [before, wish, leaves, after] = GENERATE(table<Ending, EndingWish, bool, Ending>({
        {Ending::None, end, true, Ending::Leave},
        {Ending::None, end, false, Ending::HandOver},
        {Ending::None, restart, true, Ending::HandOver},
        {Ending::None, restart, false, Ending::HandOver},
        {Ending::HandOver, end, true, Ending::Leave},
        {Ending::HandOver, end, false, Ending::Now},
        {Ending::HandOver, restart, true, Ending::HandOver},
        {Ending::HandOver, restart, false, Ending::HandOver},
        {Ending::Leave, end, true, Ending::Now},
        {Ending::Leave, end, false, Ending::Now},
        {Ending::Leave, restart, true, Ending::Leave},
        {Ending::Leave, restart, false, Ending::Leave},
        {Ending::Now, end, true, Ending::Now},
        {Ending::Now, restart, false, Ending::Now},
    }));
    CAPTURE(static_cast<int>(before), static_cast<int>(wish), leaves);
    CHECK(ending_after(before, wish, leaves) == after);
}
