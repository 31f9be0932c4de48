#include "agent/features/hooks/leader/survey.h"

#include <catch2/catch.hpp>

namespace muster::hooks {
namespace {

using namespace std::chrono_literals;

// Returns the names of the hosts that are asked. Those in `lacking` answer that they lack the hook.
std::string surveyed(Survey& survey, Duration time, const Line& line, BytesView lacking = "") {
    std::string hosts;
    for (const Question& question : survey.tick(TimePoint(time), line)) {
        hosts += question.member;
        survey.note(TimePoint(time), question.member, lacking.find(question.member) == Bytes::npos);
    }
    return hosts;
}

TEST_CASE("Survey: asks a host when it enters the line, and then seldom") {
    Survey survey("h");
    CHECK(surveyed(survey, 0s, {"a", {"a"}, true}) == "a");
    const Line line{"a", {"a", "b"}, true};
    CHECK(surveyed(survey, 1s, line) == "b");
    CHECK(surveyed(survey, 59s, line).empty());
    CHECK(survey.hosts_without_hook().empty());
    CHECK(surveyed(survey, 2min, line, "a") == "a");
    CHECK(survey.hosts_without_hook() == std::vector<Bytes>{"a"});
    CHECK(surveyed(survey, 11min, line) == "ab");
    CHECK(survey.hosts_without_hook().empty());
}

TEST_CASE("Survey: reports a host once, and not while it is silent or gone") {
    Survey survey("h");
    const Line line{"a", {"a"}, true};
    CHECK(survey.tick(TimePoint(0s), line).size() == 1);
    CHECK(survey.tick(TimePoint(1s), line).empty());
    CHECK(survey.tick(TimePoint(Survey::timeout), line).size() == 1);
    CHECK(survey.hosts_without_hook().empty());
    CHECK(survey.note(TimePoint(11s), "a", /*has_hook=*/false));
    CHECK_FALSE(survey.note(TimePoint(12s), "a", /*has_hook=*/false));
    CHECK(surveyed(survey, 13s, {"self", {}, true}).empty());
    CHECK(survey.hosts_without_hook().empty());
}

TEST_CASE("Survey: a host's own message overtakes only the question that it crosses") {
    Survey survey("h");
    const Line line{"a", {"a", "b"}, true};
    std::vector<Question> questions = survey.tick(TimePoint(0s), line);
    survey.note(TimePoint(1s), "a", /*has_hook=*/true);
    CHECK(survey.is_overtaken(questions.at(0)));
    CHECK_FALSE(survey.is_overtaken(questions.at(1)));
    questions[0].id = 1;  // a question before a call
    CHECK_FALSE(survey.is_overtaken(questions[0]));
    CHECK_FALSE(survey.is_overtaken(survey.tick(TimePoint(2min), line).at(0)));
}

TEST_CASE("Survey: a host outside the line asks only the leader") {
    Survey survey("h");
    const Line line{"b", {"a", "b", "c"}, false};
    CHECK(surveyed(survey, 0s, line) == "b");
    CHECK(surveyed(survey, 9min, line).empty());
}

}  // namespace
}  // namespace muster::hooks
