// The user's display choices in `muster top`, and how key presses change them. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "cli/top/keyboard.h"

namespace muster::cli {

// The sort column. Unless reversed, the table starts with the most severe status, the nearest
// member, the most failures or the newest change. Names and addresses are ascending.
enum class Order : std::uint8_t { Status, Name, RoundTrip, Failures, Since, Address };
inline constexpr std::size_t orders = 6;

struct View {
    enum class Page : std::uint8_t { Members, Map, Help };
    Page page = Page::Members;
    Order order = Order::Status;
    bool turned = false;
    std::string filter;       // space-separated words that must all match
    bool finding = false;     // the user is typing the filter
    std::size_t first = 0;    // index of the first visible row; clamped by rendering
    std::size_t at_once = 1;  // rows that fitted in the last frame

    enum class Next : std::uint8_t { GoOn, Redraw, Quit };
    Next press(const Press& press);

private:
    void write(const Press& press);
    void command(char letter);
    void scroll(Key key);
};

}  // namespace muster::cli
