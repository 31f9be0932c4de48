// The user's display choices in `muster top`, and how key presses change them. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "cli/commands/top/keyboard.h"
#include "swim/base/bytes.h"

namespace muster::cli {

// The sort column. Unless reversed, the table starts with the most severe status, the nearest
// member, the most failures or the newest change. Names and addresses are ascending.
enum class SortOrder : std::uint8_t { Status, Name, RoundTrip, Failures, Since, Address };
inline constexpr std::size_t sort_order_count = 6;

struct UiState {
    enum class Page : std::uint8_t { Members, Explanation, Map, Help };
    Page page = Page::Members;
    SortOrder order = SortOrder::Status;
    bool reversed = false;
    std::string filter;           // space-separated words that must all match
    bool editing_filter = false;  // the user is typing the filter

    // Keys may move these positions out of range. Rendering clamps them.
    std::size_t first_row = 0;     // index of the first visible row
    std::size_t selected_row = 0;  // index of the selected row
    std::size_t first_line = 0;    // index of the explanation's first visible line

    // Rendering sets these.
    Bytes selected;             // the member in selected_row; empty if none, or if a key moved it
    std::size_t page_size = 1;  // rows or lines that fitted in the last frame

    // Returns the member whose explanation is open, or an empty name.
    BytesView explained() const { return page == Page::Explanation ? selected : BytesView(); }

    enum class Action : std::uint8_t { Continue, Redraw, Quit };
    Action handle_key(const KeyPress& press);

private:
    void edit_filter(const KeyPress& press);
    void handle_command(char letter);
    void navigate(Key key);
    void select_first_row();
};

}  // namespace muster::cli
