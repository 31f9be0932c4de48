#include "cli/commands/top/ui_state.h"

#include <algorithm>

namespace muster::cli {

namespace {

constexpr std::size_t max_filter_bytes = 60;

void drop_last_character(std::string& text) {
    while (!text.empty() && (octet(text.back()) & 0xc0) == 0x80)
        text.pop_back();
    if (!text.empty())
        text.pop_back();
}

// Returns `position` after a key that scrolls. The result may be past the end.
std::size_t scrolled(std::size_t position, Key key, std::size_t page_size) {
    switch (key) {
        case Key::Up:
            return position - std::min<std::size_t>(position, 1);
        case Key::PageUp:
            return position - std::min(position, page_size);
        case Key::Home:
            return 0;
        case Key::Down:
            return position + 1;
        case Key::PageDown:
            return position + page_size;
        case Key::End:
            return static_cast<std::size_t>(-1) / 2;
        default:
            return position;
    }
}

}  // namespace

UiState::Action UiState::handle_key(const KeyPress& press) {
    if (press.key == Key::Redraw)
        return Action::Redraw;
    if (editing_filter)
        edit_filter(press);
    else if (press.key != Key::Text)
        navigate(press.key);
    else if (press.text == "q")
        return Action::Quit;
    else
        handle_command(press.text.front());
    return Action::Continue;
}

void UiState::edit_filter(const KeyPress& press) {
    if (press.key != Key::Enter)
        select_first_row();
    if (press.key == Key::Text && filter.size() < max_filter_bytes)
        filter += press.text;
    else if (press.key == Key::Backspace)
        drop_last_character(filter);
    else if (press.key == Key::Escape)
        filter.clear();
    if (press.key == Key::Escape || press.key == Key::Enter)
        editing_filter = false;
}

void UiState::handle_command(char letter) {
    const auto go_to = [this](Page target) { page = page == target ? Page::Members : target; };
    if (page == Page::Explanation && (letter == 's' || letter == 'r'))
        return;  // sorting would select another member
    switch (letter) {
        case 's':
            order =
                static_cast<SortOrder>((static_cast<std::size_t>(order) + 1) % sort_order_count);
            reversed = false;
            select_first_row();
            break;
        case 'r':
            reversed = !reversed;
            select_first_row();
            break;
        case '/':
            page = page == Page::Map ? Page::Map : Page::Members;
            editing_filter = true;
            break;
        case 'm':
            go_to(Page::Map);
            break;
        case '?':
        case 'h':
            go_to(Page::Help);
            break;
        default:
            break;
    }
}

void UiState::navigate(Key key) {
    if (page != Page::Members) {
        if (key == Key::Escape || (key == Key::Enter && page == Page::Explanation))
            page = Page::Members;
        first_line = scrolled(first_line, key, page_size);
    } else if (key == Key::Escape) {
        if (!filter.empty())
            select_first_row();
        filter.clear();
    } else if (key == Key::Enter) {
        if (!selected.empty())
            page = Page::Explanation;
        first_line = 0;
    } else {
        if (key == Key::PageUp || key == Key::PageDown)
            first_row = scrolled(first_row, key, page_size);
        selected_row = scrolled(selected_row, key, page_size);
        selected.clear();
    }
}

void UiState::select_first_row() {
    first_row = 0;
    selected_row = 0;
    selected.clear();
}

}  // namespace muster::cli
