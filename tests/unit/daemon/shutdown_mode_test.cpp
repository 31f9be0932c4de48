#include "daemon/lifecycle/shutdown_mode.h"

#include <catch2/catch.hpp>

using namespace muster;

namespace {

constexpr auto end = ShutdownRequest::Stop;
constexpr auto restart = ShutdownRequest::Restart;

}  // namespace

TEST_CASE("ShutdownMode: the next mode depends on the request and the current mode") {
    const auto [before, wish, leaves, after] =
        GENERATE(table<ShutdownMode, ShutdownRequest, bool, ShutdownMode>({
            {ShutdownMode::None, end, true, ShutdownMode::Leave},
            {ShutdownMode::None, end, false, ShutdownMode::StopForRestart},
            {ShutdownMode::None, restart, true, ShutdownMode::StopForRestart},
            {ShutdownMode::None, restart, false, ShutdownMode::StopForRestart},
            {ShutdownMode::StopForRestart, end, true, ShutdownMode::Leave},
            {ShutdownMode::StopForRestart, end, false, ShutdownMode::Immediate},
            {ShutdownMode::StopForRestart, restart, true, ShutdownMode::StopForRestart},
            {ShutdownMode::StopForRestart, restart, false, ShutdownMode::StopForRestart},
            {ShutdownMode::Leave, end, true, ShutdownMode::Immediate},
            {ShutdownMode::Leave, end, false, ShutdownMode::Immediate},
            {ShutdownMode::Leave, restart, true, ShutdownMode::Leave},
            {ShutdownMode::Leave, restart, false, ShutdownMode::Leave},
            {ShutdownMode::Immediate, end, true, ShutdownMode::Immediate},
            {ShutdownMode::Immediate, restart, false, ShutdownMode::Immediate},
        }));
    CAPTURE(static_cast<int>(before), static_cast<int>(wish), leaves);
    CHECK(next_shutdown_mode(before, wish, leaves) == after);
}
