#include "cli/commands/trace.h"

#include <catch2/catch.hpp>

#include <algorithm>

using namespace muster;
using namespace muster::cli;
using namespace std::chrono_literals;

namespace {

api::TraceReply trace() {
    api::TraceReply trace;
    trace.members = {
        {.name = "n1", .after = 0ns},
        {.name = "n2", .from = "n1", .after = 1200us, .depth = 1},
        {.name = "n\x1b", .from = "n2", .after = 2ms, .depth = 2},
        {.name = "n4", .from = "s1", .by_serf = true, .after = 203ms, .depth = 1},
        {.name = "n5", .from = "10.0.0.9:7946", .after = 3ms, .depth = 1, .sending = 2},
        {.name = "n6", .depth = 1},
    };
    return trace;
}

}  // namespace

TEST_CASE("trace: the text is a tree with escaped names") {
    CHECK(trace_text(trace()) ==
          "n1  origin\n"
          "  n2  1.2 ms\n"
          "    n\\x1b  2.0 ms\n"
          "  n4  203.0 ms, via Serf agent s1\n"
          "  n5  3.0 ms, from 10.0.0.9:7946, on attempt 2\n"
          "  n6  no response\n"
          "5 of 6 musterd agents responded; the message reached them within 203.0 ms\n");
}

TEST_CASE("trace: the JSON has one line per agent") {
    const std::string json = api::to_json_lines(trace().members);
    CHECK(std::ranges::count(json, '\n') == 6);
    CHECK(json.starts_with("{\"member\":\"n1\",\"from\":null,\"by_serf\":false,\"after_ms\":0"));
    CHECK(
        json.contains("{\"member\":\"n2\",\"from\":\"n1\",\"by_serf\":false,\"after_ms\":1.2,"
                      "\"depth\":1,\"sending\":1}\n"));
    CHECK(
        json.ends_with("{\"member\":\"n6\",\"from\":null,\"by_serf\":false,\"after_ms\":null,"
                       "\"depth\":1,\"sending\":1}\n"));
}
