#include "cli/top/map.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <map>
#include <utility>

#include "agent/cluster/coordinates/projection.h"
#include "agent/format/escape.h"
#include "cli/top/style.h"

namespace muster::cli {

namespace {

using cluster::Place;
using Places = std::map<BytesView, Place>;

// A terminal cell is about twice as tall as it is wide.
constexpr double line_height = 2;
constexpr std::size_t longest_label = 16;

Places places_of(const api::ReadCoordinates& coordinates) {
    const std::vector<std::optional<Place>> all = cluster::on_plane(coordinates.all);
    Places places;
    for (std::size_t i = 0; i < all.size(); ++i) {
        if (all[i])
            places.emplace(coordinates.all[i].name, *all[i]);
    }
    return places;
}

// Converts positions in seconds to cells, so that all members fit and both axes have the same
// scale.
class Scale {
public:
    Scale(const Places& places, Size size) : size_(size) {
        Place least{cluster::farthest, cluster::farthest};
        Place most{-cluster::farthest, -cluster::farthest};
        for (const auto& [name, place] : places) {
            least = {std::min(least.x, place.x), std::min(least.y, place.y)};
            most = {std::max(most.x, place.x), std::max(most.y, place.y)};
        }
        middle_ = {(least.x + most.x) / 2, (least.y + most.y) / 2};
        constexpr double smallest = 1e-9;
        column_ = std::max({(most.x - least.x) / cells(size.columns),
                            (most.y - least.y) / cells(size.lines) / line_height, smallest});
    }
    std::pair<std::size_t, std::size_t> cell(Place place) const {
        return {at((place.y - middle_.y) / column_ / line_height, size_.lines),
                at((place.x - middle_.x) / column_, size_.columns)};
    }
    double width() const { return column_ * cells(size_.columns); }

private:
    static double cells(std::size_t count) {
        return static_cast<double>(std::max<std::size_t>(count, 2) - 1);
    }
    static std::size_t at(double from_middle, std::size_t count) {
        const double cell = std::round(from_middle + cells(count) / 2);
        return static_cast<std::size_t>(std::clamp(cell, 0.0, static_cast<double>(count - 1)));
    }

    Size size_;
    Place middle_;
    double column_ = 1;  // seconds per column
};

// The members that share a cell. `first` is the one with the most severe status.
struct Group {
    const MemberRow* first = nullptr;
    std::size_t count = 0;
};

char sign(const Group& group) {
    constexpr std::size_t most_digits = 9;
    if (group.count > most_digits)
        return '#';
    if (group.count > 1)
        return static_cast<char>('0' + group.count);
    const api::ReadMember& member = *group.first->member;
    const BytesView status = member.shown_status();
    if (status == "failed")
        return 'x';
    if (status == "suspect")
        return '?';
    if (status != "alive")
        return '-';
    return member.self == true ? '@' : 'o';
}

// Tracks which cells are occupied.
class Ground {
public:
    explicit Ground(Size size) : size_(size), taken_(size.columns * size.lines) {}
    // Reserves `count` cells. Returns false if any of them is occupied or past the right edge.
    bool take(std::size_t line, std::size_t column, std::size_t count) {
        if (column + count > size_.columns)
            return false;
        const auto from =
            taken_.begin() + static_cast<std::ptrdiff_t>(line * size_.columns + column);
        const auto to = from + static_cast<std::ptrdiff_t>(count);
        if (std::find(from, to, true) != to)
            return false;
        std::fill(from, to, true);
        return true;
    }

private:
    Size size_;
    std::vector<bool> taken_;
};

std::string label(const Group& group) {
    std::string text = clipped(api::printable(group.first->member->name), longest_label);
    return group.count > 1 ? text + " +" + std::to_string(group.count - 1) : text;
}

std::string legend(const Scale& scale, std::size_t placeless) {
    std::string text = "o alive ? suspect x failed - gone @ this agent 2-9 # several";
    text += "  " + milliseconds(scale.width() * 1000) + " wide";
    if (placeless > 0)
        text += ", " + std::to_string(placeless) + " not placed yet";
    return text;
}

}  // namespace

Picture member_map(const Facts& facts, const std::vector<MemberRow>& rows, Size size) {
    const Size room{size.columns, std::max<std::size_t>(size.lines, 2) - 1};
    const Places places = places_of(facts.coordinates);
    const Scale scale(places, room);
    std::vector<const MemberRow*> by_concern;
    by_concern.reserve(rows.size());
    for (const MemberRow& row : rows)
        by_concern.push_back(&row);
    std::stable_sort(by_concern.begin(), by_concern.end(), [](const auto* a, const auto* b) {
        return concern(a->member->shown_status()) < concern(b->member->shown_status());
    });
    std::map<std::pair<std::size_t, std::size_t>, Group> groups;
    std::size_t placeless = 0;
    for (const MemberRow* row : by_concern) {
        const auto place = places.find(row->member->name);
        if (place == places.end()) {
            ++placeless;
            continue;
        }
        Group& group = groups[scale.cell(place->second)];
        group.first = group.first != nullptr ? group.first : row;
        ++group.count;
    }
    Picture picture(room.lines);
    Ground ground(room);
    for (const auto& [cell, group] : groups) {
        ground.take(cell.first, cell.second, 1);
        picture[cell.first].push_back({cell.second, std::string(1, sign(group)),
                                       style_of(group.first->member->shown_status())});
    }
    for (const auto& [cell, group] : groups) {
        const auto [line, column] = cell;
        const std::string text = label(group);
        const std::size_t length = api::width(text) + 1;  // with a space
        if (ground.take(line, column + 1, length))
            picture[line].push_back({column + 2, text, Style::Plain});
        else if (column >= length && ground.take(line, column - length, length))
            picture[line].push_back({column - length, text, Style::Plain});
    }
    for (Line& line : picture)
        std::sort(line.begin(), line.end(),
                  [](const Piece& a, const Piece& b) { return a.column < b.column; });
    picture.push_back({{0, clipped(legend(scale, placeless), size.columns), Style::Soft}});
    return picture;
}

}  // namespace muster::cli
