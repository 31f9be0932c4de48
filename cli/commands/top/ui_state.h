// The user's display choices in `muster top`, and how key presses change them. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "cli/commands/top/keyboard.h"

namespace muster::cli {

// The sort column. Unless reversed, the table starts with the most severe status, the nearest
// member, the most failures or the newest change. Names and addresses are ascending.
enum class SortOrder : std::uint8_t { Status, Name, RoundTrip, Failures, Since, Address };
inline constexpr std::size_t sort_order_count = 6;

struct UiState {
    enum class Page : std::uint8_t { Members, Map, Help };
    Page page = Page::Members;
    SortOrder order = SortOrder::Status;
    bool reversed = false;
    std::string filter;           // space-separated words that must all match
    bool editing_filter = false;  // the user is typing the filter
    std::size_t first_row = 0;    // index of the first visible row; clamped by rendering
    std::size_t page_size = 1;    // rows that fitted in the last frame

    enum class Action : std::uint8_t { Continue, Redraw, Quit };
    Action handle_key(const KeyPress& press);

private:
    void edit_filter(const KeyPress& press);
    void handle_command(char letter);
    void scroll(Key key);
};

}  // namespace muster::cli
