#include "agent/features/hooks/open_query.h"

#include <catch2/catch.hpp>
#include <string>
#include <utility>
#include <vector>

namespace muster::hooks {
namespace {

using Outputs = std::vector<std::string>;

OpenQuery query_with_hooks(int count, bool wants_all_hooks) {
    cluster::IncomingQuery incoming;
    incoming.wants_all_hooks = wants_all_hooks;
    OpenQuery open(std::move(incoming), /*has_client=*/false);
    for (int i = 0; i < count; ++i)
        open.on_started();
    return open;
}

// Returns "HOOK=OUTPUT" for each run that is due once this one has ended.
Outputs end_hook(OpenQuery& open, const char* hook, bool ok, const char* output) {
    Outputs due;
    for (const OpenQuery::Run& run : open.on_ended({hook, {.ok = ok, .output = output}}))
        due.push_back(run.hook + "=" + run.result.output);
    return due;
}

TEST_CASE("OpenQuery: a plain query gets the first output while other hooks run") {
    OpenQuery open = query_with_hooks(2, /*wants_all_hooks=*/false);
    CHECK(end_hook(open, "log", true, "logged") == Outputs{"log=logged"});
    CHECK(open.is_running());
    CHECK(end_hook(open, "deploy", false, "") == Outputs{"deploy="});
    CHECK_FALSE(open.is_running());
}

TEST_CASE("OpenQuery: if all hooks must succeed, the first output waits for the last hook") {
    OpenQuery open = query_with_hooks(3, /*wants_all_hooks=*/true);
    CHECK(end_hook(open, "quiet", true, "") == Outputs{"quiet="});
    CHECK(end_hook(open, "log", true, "logged").empty());
    CHECK(end_hook(open, "deploy", true, "done") == Outputs{"log=logged", "deploy="});
}

TEST_CASE("OpenQuery: if all hooks must succeed, a failure withholds the response in any order") {
    OpenQuery open = query_with_hooks(2, /*wants_all_hooks=*/true);
    SECTION("the failure comes last") {
        CHECK(end_hook(open, "log", true, "logged").empty());
        CHECK(end_hook(open, "deploy", false, "oops") == Outputs{"deploy=oops", "log="});
    }
    SECTION("the failure comes first") {
        CHECK(end_hook(open, "deploy", false, "oops") == Outputs{"deploy=oops"});
        CHECK(end_hook(open, "log", true, "logged") == Outputs{"log="});
    }
}

TEST_CASE("OpenQuery: if all hooks must succeed, no success hides a hook that did not run") {
    const OpenQuery::Kind kind = GENERATE(OpenQuery::Kind::Skipped, OpenQuery::Kind::Failed);
    OpenQuery open = query_with_hooks(1, /*wants_all_hooks=*/true);
    open.note(kind, "deploy", "why");
    CHECK(end_hook(open, "log", true, "logged") == Outputs{"log="});
    open.note(OpenQuery::Kind::NoOutput, "log", "succeeded without output");
    CHECK(open.outcome().kind == kind);
    CHECK(open.outcome().detail == "hook deploy: why");
}

TEST_CASE("OpenQuery: a plain query reports a silent success before a skipped hook") {
    OpenQuery open = query_with_hooks(1, /*wants_all_hooks=*/false);
    CHECK(open.outcome().kind == OpenQuery::Kind::NoHook);
    open.note(OpenQuery::Kind::Skipped, "deploy", "why");
    open.note(OpenQuery::Kind::NoOutput, "log", "succeeded without output");
    CHECK(open.outcome().kind == OpenQuery::Kind::NoOutput);
}

}  // namespace
}  // namespace muster::hooks
