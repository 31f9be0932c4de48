#include "cli/commands/top/map.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <map>
#include <utility>

#include "agent/core/cluster/coordinates/projection.h"
#include "agent/platform/format/escape.h"
#include "cli/commands/top/style.h"

namespace muster::cli {

namespace {

using cluster::PlanePoint;
using Positions = std::map<BytesView, PlanePoint>;

// A terminal cell is about twice as tall as it is wide.
constexpr double line_height = 2;
constexpr std::size_t max_label_width = 16;

Positions positions_of(const api::CoordinatesReply& coordinates) {
    const std::vector<std::optional<PlanePoint>> all = cluster::project_to_plane(coordinates.all);
    Positions positions;
    for (std::size_t i = 0; i < all.size(); ++i)
        if (all[i])
            positions.emplace(coordinates.all[i].name, *all[i]);
    return positions;
}

// Converts positions in seconds to cells, so that all members fit and both axes have the same
// scale.
class Scale {
public:
    Scale(const Positions& positions, Size size) : size_(size) {
        PlanePoint low{cluster::max_coordinate, cluster::max_coordinate};
        PlanePoint high{-cluster::max_coordinate, -cluster::max_coordinate};
        for (const auto& [name, position] : positions) {
            low = {std::min(low.x, position.x), std::min(low.y, position.y)};
            high = {std::max(high.x, position.x), std::max(high.y, position.y)};
        }
        middle_ = {(low.x + high.x) / 2, (low.y + high.y) / 2};
        constexpr double min_scale = 1e-9;
        seconds_per_column_ =
            std::max({(high.x - low.x) / cells(size.columns),
                      (high.y - low.y) / cells(size.lines) / line_height, min_scale});
    }
    std::pair<std::size_t, std::size_t> cell(PlanePoint position) const {
        return {at((position.y - middle_.y) / seconds_per_column_ / line_height, size_.lines),
                at((position.x - middle_.x) / seconds_per_column_, size_.columns)};
    }
    double width() const { return seconds_per_column_ * cells(size_.columns); }

private:
    static double cells(std::size_t count) {
        return static_cast<double>(std::max<std::size_t>(count, 2) - 1);
    }
    static std::size_t at(double from_middle, std::size_t count) {
        const double cell = std::round(from_middle + cells(count) / 2);
        return static_cast<std::size_t>(std::clamp(cell, 0.0, static_cast<double>(count - 1)));
    }

    Size size_;
    PlanePoint middle_;
    double seconds_per_column_ = 1;
};

// The members that share a cell. `first` is the one with the most severe status.
struct Group {
    const MemberRow* first = nullptr;
    std::size_t count = 0;
};

char symbol_for(const Group& group) {
    constexpr std::size_t max_digit = 9;
    if (group.count > max_digit)
        return '#';
    if (group.count > 1)
        return static_cast<char>('0' + group.count);
    const api::MemberInfo& member = *group.first->member;
    const auto status = member.shown_status();
    if (status == api::MemberStatus::Failed)
        return 'x';
    if (status == api::MemberStatus::Suspect)
        return '?';
    if (status != api::MemberStatus::Alive)
        return '-';
    return member.self == true ? '@' : 'o';
}

// Tracks which cells are occupied.
class Occupancy {
public:
    explicit Occupancy(Size size) : size_(size), occupied_(size.columns * size.lines) {}
    // Reserves `count` cells. Returns false if any of them is occupied or past the right edge.
    bool reserve(std::size_t line, std::size_t column, std::size_t count) {
        if (column + count > size_.columns)
            return false;
        const auto from =
            occupied_.begin() + static_cast<std::ptrdiff_t>(line * size_.columns + column);
        const auto to = from + static_cast<std::ptrdiff_t>(count);
        if (std::find(from, to, true) != to)
            return false;
        std::fill(from, to, true);
        return true;
    }

private:
    Size size_;
    std::vector<bool> occupied_;
};

std::string label(const Group& group) {
    std::string text = clip_to_width(format::printable(group.first->member->name), max_label_width);
    return group.count > 1 ? text + " +" + std::to_string(group.count - 1) : text;
}

std::string legend(const Scale& scale, std::size_t unplaced) {
    std::string text = "o alive ? suspect x failed - left @ this agent 2-9 # several";
    text += "  " + milliseconds_text(scale.width() * 1000) + " wide";
    if (unplaced > 0)
        text += ", " + std::to_string(unplaced) + " without coordinates";
    return text;
}

}  // namespace

Frame render_map(const Model& model, const std::vector<MemberRow>& rows, Size size) {
    const Size area{size.columns, std::max<std::size_t>(size.lines, 2) - 1};
    const Positions positions = positions_of(model.coordinates);
    const Scale scale(positions, area);
    std::vector<const MemberRow*> by_severity;
    by_severity.reserve(rows.size());
    for (const MemberRow& row : rows)
        by_severity.push_back(&row);
    std::ranges::stable_sort(by_severity, [](const auto* a, const auto* b) {
        return severity_rank(a->member->shown_status()) < severity_rank(b->member->shown_status());
    });
    std::map<std::pair<std::size_t, std::size_t>, Group> groups;
    std::size_t unplaced = 0;
    for (const MemberRow* row : by_severity) {
        const auto position = positions.find(row->member->name);
        if (position == positions.end()) {
            ++unplaced;
            continue;
        }
        Group& group = groups[scale.cell(position->second)];
        group.first = group.first != nullptr ? group.first : row;
        ++group.count;
    }
    Frame frame(area.lines);
    Occupancy occupancy(area);
    for (const auto& [cell, group] : groups) {
        occupancy.reserve(cell.first, cell.second, 1);
        frame[cell.first].push_back({cell.second, std::string(1, symbol_for(group)),
                                     style_of(group.first->member->shown_status())});
    }
    for (const auto& [cell, group] : groups) {
        const auto [line, column] = cell;
        const std::string text = label(group);
        const std::size_t length = format::display_width(text) + 1;  // with a space
        if (occupancy.reserve(line, column + 1, length))
            frame[line].push_back({column + 2, text, Style::Plain});
        else if (column >= length && occupancy.reserve(line, column - length, length))
            frame[line].push_back({column - length, text, Style::Plain});
    }
    for (Line& line : frame)
        std::ranges::sort(line, {}, &TextSpan::column);
    frame.push_back({{0, clip_to_width(legend(scale, unplaced), size.columns), Style::Muted}});
    return frame;
}

}  // namespace muster::cli
