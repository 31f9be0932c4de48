// Tests when ProcessPool reports a timeout. The processes are real, and the clock is not.
#include "agent/platform/process/process_pool.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <catch2/catch.hpp>
#include <csignal>
#include <string>

namespace muster::process {

TEST_CASE("ProcessPool: a timeout waits for a step in another group, up to the grace period") {
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    ProcessPool pool;
    REQUIRE(pool.open());
    const Duration timeout = std::chrono::seconds(1);
    const TimePoint expiry = TimePoint() + timeout;
    Command command;
    command.arguments = {"sh", "-c", "setsid sh -c 'trap \"\" TERM; echo $$; exec sleep 100'; :"};
    pid_t step = 0;
    bool timed_out = false;
    const auto on_done = [&](const ProcessPool::Completion& run) { timed_out = run.timed_out; };
    const auto read_pid = [&](BytesView output) {
        step = std::stoi(Bytes(output));
        return false;
    };
    const auto take_event = [&] {
        pollfd ready{pool.descriptor(), POLLIN, 0};
        REQUIRE(poll(&ready, 1, 60'000) == 1);
        pool.on_readable(expiry);
    };
    const auto end_step = [&] {
        kill(step, SIGKILL);
        waitpid(step, nullptr, 0);
    };
    REQUIRE(pool.start(command, TimePoint(), timeout, on_done, read_pid));
    take_event();
    REQUIRE(step > 0);
    pool.tick(expiry);
    take_event();  // the shell's exit
    CHECK_FALSE(timed_out);
    CHECK(pool.next_deadline() == expiry + ProcessPool::recheck_delay);
    pool.tick(pool.next_deadline());
    CHECK_FALSE(timed_out);

    SECTION("the step exits during the grace period") {
        end_step();
        CHECK(pool.next_deadline() == expiry + 2 * ProcessPool::recheck_delay);
        pool.tick(pool.next_deadline());
        CHECK(timed_out);
    }
    SECTION("the step keeps running") {
        pool.tick(expiry + ProcessPool::grace_period - Duration(1));
        CHECK_FALSE(timed_out);
        pool.tick(expiry + ProcessPool::grace_period);
        CHECK(timed_out);
        end_step();
    }
}

}  // namespace muster::process
