#include <catch2/catch.hpp>

#include "agent/features/locks/jobs.h"

TEST_CASE("judge_claim: a daily job runs once a day while its hosts change their offsets") {
    using namespace muster::locks;
    constexpr std::uint64_t hour = 3600;
    constexpr std::uint64_t day = 24 * hour;
    for (std::uint64_t shift = hour; shift < day; shift += hour) {
        for (std::uint64_t fires = 0; fires < day; fires += hour / 2) {
            std::vector<Job> jobs;
            Id id = 0;
            std::uint64_t now = 20000 * day + fires;
            const auto claims = [&](std::uint64_t offset, std::uint64_t period) {
                const Job job = make_job({"job", ++id, now - (now - offset) % period, period});
                const bool is_free = judge_claim(jobs, job, {{now - 2}, 1}) == JobVerdict::Free;
                if (is_free)
                    jobs = {job};
                return is_free;
            };
            for (const bool first_is_shifted : {false, true, true, false}) {
                now += day;
                REQUIRE(claims(first_is_shifted ? shift : 0, day));
                REQUIRE_FALSE(claims(first_is_shifted ? 0 : shift, day));
            }
            now += hour;
            REQUIRE(claims(60, hour));  // a shorter period takes effect at once
        }
    }
}
