// The terminal layer of `muster top`: escape sequences out, key presses in.
#include <catch2/catch.hpp>

#include "cli/commands/top/keyboard.h"
#include "cli/commands/top/screen.h"

using namespace muster::cli;

namespace {

Line text(const char* words, Style style = Style::Plain) {
    return {{0, words, style}};
}

std::vector<KeyPress> presses(std::string bytes) {
    std::vector<KeyPress> all;
    while (const auto press = take_key_press(bytes))
        all.push_back(*press);
    return all;
}

}  // namespace

TEST_CASE("diff_frames: writes only the lines that differ") {
    const Frame before{text("one"), text("two"), text("three")};
    CHECK(diff_frames(before, before, true).empty());
    CHECK(diff_frames(before, {text("one"), text("2"), text("three")}, true) ==
          "\x1b[2;1H\x1b[2K2");
    CHECK(diff_frames(before, {text("one"), text("two")}, true) == "\x1b[3;1H\x1b[2K");
    CHECK(diff_frames(before, {text("one"), text("two", Style::Bad), text("three")}, true) ==
          "\x1b[2;1H\x1b[2K\x1b[1;31mtwo\x1b[0m");
}

TEST_CASE("diff_frames: redraws an unknown screen completely") {
    CHECK(diff_frames({}, {text("a"), {}, text("b")}, true) ==
          "\x1b[0m\x1b[H\x1b[2J\x1b[1;1H\x1b[2Ka\x1b[3;1H\x1b[2Kb");
}

TEST_CASE("diff_frames: a span keeps its column after wide characters") {
    const Line line{{0, "\xe4\xbd\xa0\xe5\xa5\xbd"}, {4, "b"}, {6, "c"}};
    CHECK(diff_frames({text("")}, {line}, true) ==
          "\x1b[1;1H\x1b[2K\xe4\xbd\xa0\xe5\xa5\xbd\x1b[5Gb\x1b[7Gc");
    const Line plain{{0, "ab"}, {2, "c"}};
    CHECK(diff_frames({text("")}, {plain}, true) == "\x1b[1;1H\x1b[2Kabc");
}

TEST_CASE("diff_frames: without colours, the Bad style is bold") {
    for (const Style style : {Style::Good, Style::Warning, Style::Muted})
        CHECK(diff_frames({text("")}, {text("x", style)}, false) == "\x1b[1;1H\x1b[2Kx");
    CHECK(diff_frames({text("")}, {text("x", Style::Bad)}, false) ==
          "\x1b[1;1H\x1b[2K\x1b[1mx\x1b[0m");
}

TEST_CASE("frame_to_text: has no escape sequences or trailing spaces") {
    const Frame some{{{0, "a"}, {3, "b", Style::Bad}, {5, " "}}, {}, text("c", Style::Title)};
    CHECK(frame_to_text(some, false) == "a  b\n\nc\n");
    CHECK(frame_to_text(some, true) == "a  \x1b[1;31mb\x1b[0m\n\n\x1b[7mc\x1b[0m\n");
}

TEST_CASE("clip_to_width: cuts between characters and marks the cut") {
    CHECK(clip_to_width("four", 4) == "four");
    CHECK(clip_to_width("fives", 4) == "fiv~");
    CHECK(clip_to_width("\xc3\xa4\xc3\xa4\xc3\xa4", 2) == "\xc3\xa4~");
    CHECK(clip_to_width("ab", 1) == "~");
    CHECK(clip_to_width("ab", 0).empty());
}

TEST_CASE("wrap_to_width: breaks at spaces, and within a word only if it is too long") {
    using Lines = std::vector<std::string>;
    CHECK(wrap_to_width("", 5).empty());
    CHECK(wrap_to_width("ab cd", 5) == Lines{"ab cd"});
    CHECK(wrap_to_width("ab cd ef ghi", 5) == Lines{"ab cd", "ef", "ghi"});
    CHECK(wrap_to_width("a bcdefghi", 5) == Lines{"a", "bcdef", "ghi"});
    CHECK(wrap_to_width("日本語", 5) == Lines{"日本", "語"});
    CHECK(wrap_to_width("日本", 1) == Lines{"日", "本"});
}

TEST_CASE("take_key_press: decodes the sequences of common terminals") {
    const auto [bytes, key] = GENERATE(table<std::string, Key>({
        {"\r", Key::Enter},
        {"\x7f", Key::Backspace},
        {"\b", Key::Backspace},
        {"\x0c", Key::Redraw},
        {"\x1b", Key::Escape},
        {"\x1b[A", Key::Up},
        {"\x1bOA", Key::Up},
        {"\x1b[B", Key::Down},
        {"\x1b[5~", Key::PageUp},
        {"\x1b[6~", Key::PageDown},
        {"\x1b[H", Key::Home},
        {"\x1b[1~", Key::Home},
        {"\x1b[F", Key::End},
        {"\x1b[15~", Key::Unknown},
        {"\x01", Key::Unknown},
        {"\x1b[1;5C", Key::Unknown},
        {"\xff", Key::Unknown},
    }));
    const std::vector<KeyPress> all = presses(bytes + "q");
    REQUIRE(all.size() == 2);
    CHECK(all[0].key == key);
    CHECK(all[1].text == "q");
}

TEST_CASE("take_key_press: waits for the rest of an incomplete sequence") {
    std::string bytes = "\x1b[";
    CHECK_FALSE(take_key_press(bytes));
    bytes += "B\xc3";
    CHECK(take_key_press(bytes)->key == Key::Down);
    CHECK_FALSE(take_key_press(bytes));
    bytes += '\xa4';
    CHECK(take_key_press(bytes)->text == "\xc3\xa4");
    CHECK_FALSE(take_key_press(bytes));
}
