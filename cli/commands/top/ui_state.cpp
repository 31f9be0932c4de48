#include "cli/commands/top/ui_state.h"

#include <algorithm>

#include "swim/base/bytes.h"

namespace muster::cli {

namespace {

constexpr std::size_t max_filter_bytes = 60;

void drop_last_character(std::string& text) {
    while (!text.empty() && (octet(text.back()) & 0xc0) == 0x80)
        text.pop_back();
    if (!text.empty())
        text.pop_back();
}

}  // namespace

UiState::Action UiState::handle_key(const KeyPress& press) {
    if (press.key == Key::Redraw)
        return Action::Redraw;
    if (editing_filter)
        edit_filter(press);
    else if (press.key != Key::Text)
        scroll(press.key);
    else if (press.text == "q")
        return Action::Quit;
    else
        handle_command(press.text.front());
    return Action::Continue;
}

void UiState::edit_filter(const KeyPress& press) {
    first_row = 0;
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
    switch (letter) {
        case 's':
            order =
                static_cast<SortOrder>((static_cast<std::size_t>(order) + 1) % sort_order_count);
            reversed = false;
            first_row = 0;
            break;
        case 'r':
            reversed = !reversed;
            first_row = 0;
            break;
        case '/':
            page = page == Page::Help ? Page::Members : page;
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

void UiState::scroll(Key key) {
    const auto up = [this](std::size_t lines) { first_row -= std::min(first_row, lines); };
    switch (key) {
        case Key::Up:
            return up(1);
        case Key::PageUp:
            return up(page_size);
        case Key::Home:
            return up(first_row);
        case Key::Down:
            ++first_row;
            break;
        case Key::PageDown:
            first_row += page_size;
            break;
        case Key::End:
            first_row = static_cast<std::size_t>(-1) / 2;
            break;
        case Key::Escape:
            page == Page::Members ? filter.clear() : void(page = Page::Members);
            break;
        default:
            break;
    }
}

}  // namespace muster::cli
