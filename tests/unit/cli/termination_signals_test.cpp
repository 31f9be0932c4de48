#include "cli/termination_signals.h"

#include <catch2/catch.hpp>

using muster::cli::TerminationSignals;

TEST_CASE("TerminationSignals: an ignored signal, as under nohup, is not reported") {
    const auto before = std::signal(SIGHUP, SIG_IGN);
    {
        const TerminationSignals signals;
        std::raise(SIGHUP);
        CHECK(signals.take() == 0);
        std::raise(SIGTERM);
        CHECK(signals.take() == SIGTERM);
    }
    std::signal(SIGHUP, before);
}
