#include "cli/top/ui_state.h"

#include <algorithm>

#include "swim/base/bytes.h"

namespace muster::cli {

namespace {

constexpr std::size_t longest_filter = 60;

void drop_last_character(std::string& text) {
    while (!text.empty() && (octet(text.back()) & 0xc0) == 0x80)
        text.pop_back();
    if (!text.empty())
        text.pop_back();
}

}  // namespace

View::Next View::press(const Press& press) {
    if (press.key == Key::Redraw)
        return Next::Redraw;
    if (finding)
        write(press);
    else if (press.key != Key::Text)
        scroll(press.key);
    else if (press.text == "q")
        return Next::Quit;
    else
        command(press.text.front());
    return Next::GoOn;
}

void View::write(const Press& press) {
    first = 0;
    if (press.key == Key::Text && filter.size() < longest_filter)
        filter += press.text;
    else if (press.key == Key::Backspace)
        drop_last_character(filter);
    else if (press.key == Key::Escape)
        filter.clear();
    if (press.key == Key::Escape || press.key == Key::Enter)
        finding = false;
}

void View::command(char letter) {
    const auto go_to = [this](Page wanted) { page = page == wanted ? Page::Members : wanted; };
    switch (letter) {
        case 's':
            order = static_cast<Order>((static_cast<std::size_t>(order) + 1) % orders);
            turned = false;
            first = 0;
            break;
        case 'r':
            turned = !turned;
            first = 0;
            break;
        case '/':
            page = page == Page::Help ? Page::Members : page;
            finding = true;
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

void View::scroll(Key key) {
    const auto up = [this](std::size_t lines) { first -= std::min(first, lines); };
    switch (key) {
        case Key::Up:
            return up(1);
        case Key::PageUp:
            return up(at_once);
        case Key::Home:
            return up(first);
        case Key::Down:
            ++first;
            break;
        case Key::PageDown:
            first += at_once;
            break;
        case Key::End:
            first = static_cast<std::size_t>(-1) / 2;
            break;
        case Key::Escape:
            page == Page::Members ? filter.clear() : void(page = Page::Members);
            break;
        default:
            break;
    }
}

}  // namespace muster::cli
