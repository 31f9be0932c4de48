#include "agent/storage/store/section_log.h"

#include <catch2/catch.hpp>

namespace muster::store::section_log_test {

struct ThreeFrames {
    SectionLog log{"magic", "first\n"};
    const Bytes first = log.add("first\n");
    const Bytes two = first + log.add("second");
    const Bytes all = two + log.add("third");
};

TEST_CASE("SectionLog: an interrupted append loses only its own section") {
    const ThreeFrames frames;
    CHECK(SectionLog::read("magic", frames.all) == "first\nsecondthird");
    for (std::size_t size = frames.two.size(); size < frames.all.size(); ++size) {
        Bytes content = frames.all.substr(0, size);
        CHECK(SectionLog::read("magic", content) == "first\nsecond");
        content.resize(frames.all.size());  // the new size has reached the disk, but not the data
        CHECK(SectionLog::read("magic", content) == "first\nsecond");
    }
}

TEST_CASE("SectionLog: a changed byte before the last frame is damage") {
    const ThreeFrames frames;
    for (std::size_t at = 0; at < frames.two.size(); ++at)
        CHECK_FALSE(SectionLog::read("magic", Bytes(frames.all).replace(at, 1, "?")));
    for (std::size_t size = 0; size < frames.first.size(); ++size)
        CHECK_FALSE(SectionLog::read("magic", frames.all.substr(0, size)));
}

TEST_CASE("SectionLog: ignores an interrupted append whose section contains another log") {
    const ThreeFrames other;
    SectionLog log("magic", "own");
    Bytes content = log.add("own");
    content += log.add(other.all);
    content.pop_back();
    CHECK(SectionLog::read("magic", content) == "own");
}

TEST_CASE("SectionLog: has room for about its first size again, within the file's limit") {
    const Bytes first(200'000, 'x');
    SectionLog log("magic", first);
    log.add(first);
    CHECK(log.has_room(first, 1'000'000));
    CHECK_FALSE(log.has_room(first, 400'000));
    log.add(first);
    CHECK_FALSE(log.has_room(first, 1'000'000));
}

}  // namespace muster::store::section_log_test
