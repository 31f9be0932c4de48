// What HTTP answers for an agent that does not.
#include "agent/http/routes.h"

#include <event2/event.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <catch2/catch.hpp>
#include <memory>

using namespace muster;
using namespace muster::http;

namespace {

// It takes every question, and has closed its side.
class SilentAgent {
public:
    SilentAgent(event_base* base, os::Clock& clock) {
        std::array<int, 2> ends{};
        REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) ==
                0);
        other_end_ = ends[1];
        REQUIRE(::shutdown(other_end_, SHUT_WR) == 0);
        asked = std::make_unique<ApiClient>(base, clock, ends[0]);
    }
    ~SilentAgent() {
        asked.reset();
        ::close(other_end_);
    }
    SilentAgent(const SilentAgent&) = delete;
    SilentAgent& operator=(const SilentAgent&) = delete;

    std::unique_ptr<ApiClient> asked;

private:
    int other_end_ = -1;
};

}  // namespace

TEST_CASE("what a silent agent is asked for is unavailable, and not absent") {
    const std::string path =
        GENERATE("/v1/members", "/v1/leader", "/v1/ring", "/v1/ring/status", "/v1/history");
    INFO(path);
    const std::unique_ptr<event_base, void (*)(event_base*)> base(event_base_new(),
                                                                  &event_base_free);
    os::Clock clock;
    const SilentAgent questions(base.get(), clock);
    const SilentAgent past(base.get(), clock);
    const SilentAgent waits(base.get(), clock);
    const SilentAgent rings(base.get(), clock);
    const SilentAgent inquiries(base.get(), clock);
    const SilentAgent changes(base.get(), clock);
    Routes site(clock,
                {*questions.asked, *past.asked, *waits.asked, *rings.asked, *inquiries.asked,
                 *changes.asked},
                [] {});
    int status = 0;
    REQUIRE(site.handle(path, {}, [&](const Response& answer) { status = answer.status; }));
    while (status == 0)
        REQUIRE(event_base_loop(base.get(), EVLOOP_ONCE) == 0);
    CHECK(status == unavailable);
}
