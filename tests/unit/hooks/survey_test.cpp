#include "agent/features/hooks/leader/survey.h"

#include <catch2/catch.hpp>

#include "agent/features/hooks/leader/vacancy.h"

namespace muster::hooks {
namespace {

using namespace std::chrono_literals;

// Returns the names of the hosts that are asked. Those in `lacking` answer that they lack the hook.
std::string surveyed(Survey& survey, Duration time, const Line& line, BytesView lacking = "") {
    std::string hosts;
    for (const Question& question : survey.tick(TimePoint(time), line)) {
        hosts += question.member;
        survey.note(TimePoint(time), question.member, !lacking.contains(question.member));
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

TEST_CASE("Survey: finds out whether a leader without the hook leaves it to the standbys") {
    Survey survey("h");
    const Line line{"a", {"a"}, true};
    CHECK(surveyed(survey, 0s, line, "a") == "a");
    for (const Progress& answer : {undecided_progress, Progress()}) {
        CHECK(survey.tick(TimePoint(1s), line).at(0).body == "hook-progress h");
        survey.note_progress("a", encode(answer));
        CHECK_FALSE(survey.is_withheld());
    }
    CHECK(survey.tick(TimePoint(2s), line).empty());
    survey.note_progress("a", encode(presumed_progress));
    CHECK(survey.is_withheld());
    survey.note(TimePoint(3s), "a", /*has_hook=*/true);
    CHECK_FALSE(survey.is_withheld());
    // A host outside the line never runs the hook.
    CHECK(surveyed(survey, 1h, {"a", {"a"}, false}, "a") == "a");
    CHECK(survey.is_withheld());
}

TEST_CASE("Vacancies: a standby waits for the line's answers, but not for a silent host") {
    const auto [body, expected] = GENERATE(table<std::optional<Bytes>, Bytes>({
        {std::nullopt, encode(Progress())},
        {encode(undecided_progress), encode(Progress())},
        {encode(presumed_progress), encode(presumed_progress)},
    }));
    Vacancies vacancies;
    std::vector<Question> questions;
    const auto answer = [&](Duration time) {
        return encode(
            vacancies.answer(TimePoint(time), {"a", {"b", "c"}, true}, "b", "h", {}, questions));
    };
    CHECK(answer(0s) == encode(undecided_progress));
    CHECK(answer(1s) == encode(undecided_progress));
    REQUIRE(questions.size() == 1);
    CHECK(questions[0].member == "c");
    vacancies.on_reply(TimePoint(2s), questions[0], body);
    CHECK(answer(3s) == expected);
    CHECK(answer(2s + Vacancies::validity) == encode(undecided_progress));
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
