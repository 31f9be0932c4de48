#include "agent/features/hooks/runner/result_file.h"

#include <catch2/catch.hpp>

#include "tests/support/temp_dir.h"

namespace muster::hooks {
namespace {

// Each call stands for another runner.
ResultFile locked_results(const TempDir& dir) {
    Result<std::optional<ResultFile>> file = ResultFile::lock(dir / "hook");
    REQUIRE((file && *file));
    return **std::move(file);
}

std::optional<RunReport> earlier_result(const TempDir& dir, const std::string& key,
                                        unsigned attempt) {
    return locked_results(dir).take(key, attempt).value();
}

TEST_CASE("ResultFile: one runner holds it at a time") {
    const TempDir dir;
    {
        const ResultFile first = locked_results(dir);
        CHECK_FALSE(ResultFile::lock(dir / "hook").value());
    }
    CHECK(ResultFile::lock(dir / "hook").value());
    CHECK_FALSE(ResultFile::lock(dir / "missing/hook"));
}

TEST_CASE("ResultFile: a success answers every later attempt at its delivery, and no other") {
    const TempDir dir;
    REQUIRE(locked_results(dir).add({"j:h:1", 1, {}}));
    CHECK(earlier_result(dir, "j:h:1", 2) == RunReport());
    CHECK(earlier_result(dir, "j:h:1", 3) == RunReport());
    CHECK_FALSE(earlier_result(dir, "j:h:2", 2));
}

TEST_CASE("ResultFile: a replay runs, and so does its retry") {
    const TempDir dir;
    REQUIRE(locked_results(dir).add({"j:h:1", 1, {}}));
    CHECK_FALSE(earlier_result(dir, "j:h:1", 1));
    CHECK_FALSE(earlier_result(dir, "j:h:1", 2));
}

TEST_CASE("ResultFile: a failure is reported once, and then retried") {
    const TempDir dir;
    const RunReport failure{.status = 3, .output = "no route"};
    REQUIRE(locked_results(dir).add({"j:h:1", 1, failure}));
    CHECK(earlier_result(dir, "j:h:1", 2) == failure);
    CHECK_FALSE(earlier_result(dir, "j:h:1", 3));
}

TEST_CASE("ResultFile: it keeps only the latest results, and the complete ones of a torn file") {
    const TempDir dir;
    for (int seq = 0; seq < 300; ++seq)
        REQUIRE(locked_results(dir).add({std::to_string(seq), 1, {}}));
    const std::string content = file_content(dir / "hook");
    dir.put("hook", content.substr(0, content.size() - 1));
    CHECK_FALSE(earlier_result(dir, "0", 2));
    CHECK(earlier_result(dir, std::to_string(300 - max_concurrency), 2));
    CHECK_FALSE(earlier_result(dir, "299", 2));
}

}  // namespace
}  // namespace muster::hooks
