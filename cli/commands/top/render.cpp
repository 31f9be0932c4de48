#include "cli/commands/top/render.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

#include "agent/cluster/muster_tag.h"
#include "agent/format/escape.h"
#include "cli/commands/history.h"
#include "cli/commands/top/map.h"
#include "cli/commands/top/rows.h"
#include "cli/commands/top/style.h"
#include "cli/table.h"

namespace muster::cli {

namespace {

using format::printable;

constexpr std::size_t label_width = 11;  // column where the text after a label starts

// Builds a line from left to right and truncates it at the given width.
class LineBuilder {
public:
    explicit LineBuilder(std::size_t columns) : columns_(columns) {}
    LineBuilder& add(const std::string& text, Style style = Style::Plain) {
        if (at_ >= columns_ || text.empty())
            return *this;
        std::string part = clip_to_width(text, columns_ - at_);
        const std::size_t width = format::display_width(part);
        line_.push_back({at_, std::move(part), style});
        at_ += width;
        return *this;
    }
    LineBuilder& go_to(std::size_t column) {
        at_ = std::max(at_, column);
        return *this;
    }
    Line take() { return std::move(line_); }

private:
    std::size_t columns_;
    std::size_t at_ = 0;
    Line line_;
};

// Returns `line` as a single full-width span in the title style.
Line bar(const Line& line, std::size_t columns) {
    std::string text = frame_to_text({line}, /*colours=*/false);
    text.back() = ' ';
    text.append(columns - std::min(columns, format::display_width(text)), ' ');
    return {{0, clip_to_width(std::move(text), columns), Style::Title}};
}

std::string member_total(std::size_t count) {
    return format::pluralize(count, "member", "members");
}

// ---- Summary lines ----

Line members_line(const Model& model, std::size_t columns) {
    LineBuilder line(columns);
    if (!model.last_error.empty()) {
        const std::string since =
            model.last_reply_ns != 0 ? " since " + time_of_day(model.last_reply_ns) + " UTC" : "";
        return line
            .add("No reply" + since + ", retrying: " + printable(model.last_error), Style::Bad)
            .take();
    }
    std::map<BytesView, std::size_t> counts;
    for (const api::MemberInfo& member : model.members.members)
        ++counts[member.shown_status()];
    const Bytes node = model.node();
    line.add(node.empty() ? "the agent" : printable(node), Style::Bold)
        .add(" sees " + member_total(model.members.members.size()));
    std::string_view separator = ": ";
    for (const std::string_view status : {"alive", "suspect", "failed", "leaving", "left"}) {
        const std::size_t count = counts[status];
        if (count == 0)
            continue;
        line.add(std::string(separator))
            .add(std::to_string(count) + " " + std::string(status), style_of(status));
        separator = ", ";
    }
    return line.take();
}

Line leader_line(const Model& model, std::size_t columns) {
    LineBuilder line(columns);
    line.add("Leader", Style::Bold).go_to(label_width);
    if (!model.leader)
        return line.add("unknown", Style::Muted).take();
    const api::LeaderReply& leader = *model.leader;
    if (!leader.leader)
        return line.add("none: ", Style::Bad).add(printable(leader.reason)).take();
    line.add(printable(*leader.leader), Style::Bold);
    if (leader.mode != "quorum")
        return line.add(" (unfenced)").take();
    line.add(", term " + std::to_string(leader.term.value_or(0)));
    char time[32];
    std::snprintf(time, sizeof time, "%.1f s",
                  static_cast<double>(leader.self ? leader.lease_ms : leader.age_ms) / 1000);
    line.add(leader.self ? ", lease ends in " + std::string(time)
                         : ", seen " + std::string(time) + " ago");
    return line
        .add("; " + std::to_string(leader.reachable) + " of " +
                 std::to_string(leader.voters.size()) + " voters reachable, " +
                 std::to_string(leader.needed) + " needed",
             leader.reachable < leader.needed ? Style::Bad : Style::Plain)
        .take();
}

Line ring_line(const Model& model, std::size_t columns) {
    constexpr std::size_t fingerprint_digits = 12;
    LineBuilder line(columns);
    line.add("Ring", Style::Bold).go_to(label_width);
    if (!model.ring)
        return line.add("unknown", Style::Muted).take();
    const api::RingReply& ring = *model.ring;
    line.add(printable(ring.fingerprint).substr(0, fingerprint_digits));
    if (!ring.pending)
        return line.add(", stable").take();
    std::string text =
        ", changes in " + coarse_duration(ring.pending_in.value_or(Duration()).count());
    if (ring.moving) {
        char share[32];
        std::snprintf(share, sizeof share, ": %.1f%% of keys move", 100 * *ring.moving);
        text += share;
    }
    if (!ring.leaving.empty())
        text += "; removing " + name_list(ring.leaving);
    if (!ring.joining.empty())
        text += "; adding " + name_list(ring.joining);
    return line.add(text, Style::Warning).take();
}

Line suspects_line(const Model& model, std::size_t columns, std::int64_t now_ns) {
    LineBuilder line(columns);
    line.add("Suspected", Style::Bold).go_to(label_width);
    std::string text;
    for (const api::MemberInfo& member : model.members.members) {
        if (member.shown_status() != "suspect")
            continue;
        text += (text.empty() ? "" : "; ") + printable(member.name);
        const history::ChangeRecord* suspicion = model.history.suspicion(member.name);
        if (suspicion == nullptr)
            continue;
        text += " for " + coarse_duration(now_ns - suspicion->wall_ns) + " (reported by " +
                (suspicion->by.empty() ? "this agent" : printable(suspicion->by)) +
                (suspicion->others.empty() ? "" : ", ") + name_list(suspicion->others) + ")";
    }
    return line.add(text.empty() ? "none" : text, text.empty() ? Style::Plain : Style::Warning)
        .take();
}

// ---- Member table ----

struct Column {
    std::string_view title;
    SortOrder order;
    bool right_aligned = false;
    std::size_t min_width = 0;
    std::size_t max_width = 0;  // 0 means no limit
};
constexpr std::array member_columns{
    Column{"NAME", SortOrder::Name, false, 8, 24},
    Column{"STATUS", SortOrder::Status, false, 8, 0},
    Column{"RTT", SortOrder::RoundTrip, true, 7, 0},
    Column{"FAILED", SortOrder::Failures, true, 8, 0},
    Column{"FOR", SortOrder::Since, true, 6, 0},
    Column{"ADDRESS", SortOrder::Address, false, 9, 0},
};
using Cells = std::array<std::string, member_columns.size()>;
using Widths = std::array<std::size_t, member_columns.size()>;

std::string status_cell(const api::MemberInfo& member, std::int64_t now_ns) {
    std::string text = printable(member.shown_status());
    if (member.held_until_ns)
        text += *member.held_until_ns > now_ns
                    ? ", held out " + coarse_duration(*member.held_until_ns - now_ns)
                    : ", held out";
    if (cluster::is_drained(member.tags))
        text += ", drained";
    return text;
}

Cells cells_of(const MemberRow& row, std::int64_t now_ns) {
    const api::MemberInfo& member = *row.member;
    return {printable(member.name),
            status_cell(member, now_ns),
            row.rtt ? milliseconds_text(std::chrono::duration<double, std::milli>(*row.rtt).count())
                    : "-",
            std::to_string(row.failures),
            row.since_ns != 0 ? coarse_duration(now_ns - row.since_ns) : "-",
            member.endpoint.to_string()};
}

Widths widths_of(const std::vector<Cells>& rows) {
    Widths widths{};
    for (std::size_t i = 0; i < widths.size(); ++i) {
        widths[i] = member_columns[i].min_width;
        for (const Cells& cells : rows)
            widths[i] = std::max(widths[i], format::display_width(cells[i]));
        if (member_columns[i].max_width != 0)
            widths[i] = std::min(widths[i], member_columns[i].max_width);
    }
    return widths;
}

Line row_line(const Cells& cells, const Widths& widths, const std::string& last,
              std::size_t columns, const std::array<Style, 2>& styles) {
    LineBuilder line(columns);
    std::size_t from = 0;
    for (std::size_t i = 0; i < cells.size(); ++i) {
        const std::string text = clip_to_width(cells[i], widths[i]);
        line.go_to(member_columns[i].right_aligned ? from + widths[i] - format::display_width(text)
                                                   : from);
        line.add(text, i == 1 ? styles[1] : styles[0]);
        from += widths[i] + 2;
    }
    return line.go_to(from).add(last, styles[0]).take();
}

// Returns the table header, with a marker on the sort column.
Line header_line(const UiState& ui, const Widths& widths, std::size_t columns) {
    Cells titles;
    for (std::size_t i = 0; i < titles.size(); ++i) {
        titles[i] = member_columns[i].title;
        if (member_columns[i].order == ui.order)
            titles[i] += ui.reversed ? " ^" : " v";
    }
    return bar(row_line(titles, widths, "TAGS", columns, {}), columns);
}

std::string space_separated(const std::vector<std::string>& texts) {
    std::string all;
    for (const std::string& text : texts)
        all += (all.empty() ? "" : " ") + text;
    return all;
}

// Returns a line that describes the visible range and the filter. It is empty if all rows fit and
// there is no filter.
Line range_line(const Model& model, const UiState& ui, std::size_t found, std::size_t shown,
                std::size_t columns) {
    std::string text;
    if (shown < found)
        text = std::to_string(ui.first_row + 1) + " to " + std::to_string(ui.first_row + shown) +
               " of " + member_total(found);
    else if (!ui.filter.empty())
        text = std::to_string(found) + " of " + member_total(model.members.members.size());
    if (!ui.filter.empty())
        text += " matching \"" + printable(ui.filter) + "\"";
    return LineBuilder(columns).add(text, Style::Muted).take();
}

void add_members(const Model& model, const std::vector<MemberRow>& rows, UiState& ui,
                 Size available, std::int64_t now_ns, Frame& out) {
    constexpr std::size_t header_lines = 2;
    ui.page_size = std::max<std::size_t>(available.lines, header_lines + 1) - header_lines;
    ui.first_row = std::min(ui.first_row, rows.size() - std::min(rows.size(), ui.page_size));
    const std::size_t shown = std::min(rows.size() - ui.first_row, ui.page_size);
    std::vector<Cells> cells;
    for (std::size_t i = ui.first_row; i < ui.first_row + shown; ++i)
        cells.push_back(cells_of(rows[i], now_ns));
    const Widths widths = widths_of(cells);
    out.push_back(range_line(model, ui, rows.size(), shown, available.columns));
    out.push_back(header_line(ui, widths, available.columns));
    for (std::size_t i = 0; i < shown; ++i) {
        const api::MemberInfo& member = *rows[ui.first_row + i].member;
        out.push_back(row_line(cells[i], widths, space_separated(tag_texts(member)),
                               available.columns, {Style::Plain, style_of(member.shown_status())}));
    }
}

// ---- Recent changes, key bar and help ----

void add_changes(const Model& model, Size available, Frame& out) {
    out.push_back(LineBuilder(available.columns).add("Newest changes", Style::Bold).take());
    const auto& changes = model.history.changes();
    const std::size_t count = std::min(changes.size(), available.lines - 1);
    for (std::size_t i = 0; i < count; ++i) {
        const history::ChangeRecord& change = changes[changes.size() - 1 - i];
        out.push_back(LineBuilder(available.columns)
                          .add(time_of_day(change.wall_ns) + " ", Style::Muted)
                          .add(change_description(change),
                               change.event == "member-failed" ? Style::Bad : Style::Plain)
                          .take());
    }
}

Line key_bar(const UiState& ui, std::size_t columns) {
    if (ui.editing_filter)
        return LineBuilder(columns)
            .add("Filter: ", Style::Bold)
            .add(printable(ui.filter) + "_")
            .add("   Enter to apply, Escape to clear", Style::Muted)
            .take();
    const std::string_view text =
        ui.page == UiState::Page::Members
            ? "q quit  s sort  r reverse  / filter  m map  ? help  arrows, PgUp, PgDn scroll"
            : "q quit  / filter  m map  ? help  Escape member list";
    return bar(LineBuilder(columns).add(std::string(text)).take(), columns);
}

constexpr std::array<std::string_view, 17> top_help{
    "q          quit",
    "s          sort by the next column (marked v or ^)",
    "r          reverse the sort order",
    "/          filter by name, address, status or tag, such as role=db",
    "m          show the map, where distance approximates round-trip time",
    "Ctrl-L     redraw the screen",
    "",
    "RTT        estimated round-trip time from this agent (see muster rtt)",
    "FAILED     failures in the last 24 hours, from this agent's recent history",
    "FOR        time in the current status",
    "held out   the member is flapping, and counts as failed until it is stable",
    "drained    an operator took the member out of rings and leadership",
    "",
    "Explain a member's status:   muster explain MEMBER",
    "Check this agent:            muster doctor",
    "List all changes:            muster history",
    "Check agreement on a ring:   muster ring status",
};

Frame summary_lines(const Model& model, std::size_t columns, std::int64_t now_ns) {
    return {members_line(model, columns), leader_line(model, columns), ring_line(model, columns),
            suspects_line(model, columns, now_ns)};
}

}  // namespace

Frame render_frame(const Model& model, UiState& ui, Size size, std::int64_t now_ns) {
    constexpr std::size_t min_lines = 12;
    constexpr std::size_t max_changes = 10;
    const std::size_t lines = std::max(size.lines, min_lines);
    Frame all = summary_lines(model, size.columns, now_ns);
    const std::vector<MemberRow> rows = member_rows(model, ui, now_ns);
    const std::size_t available = lines - all.size() - 1;
    if (ui.page == UiState::Page::Help) {
        all.emplace_back();
        for (const std::string_view text : top_help)
            all.push_back(LineBuilder(size.columns).add(std::string(text)).take());
    } else if (ui.page == UiState::Page::Map) {
        Frame map = render_map(model, rows, {size.columns, available});
        std::move(map.begin(), map.end(), std::back_inserter(all));
    } else {
        const std::size_t changes = 1 + std::min(lines / 5, max_changes);
        add_members(model, rows, ui, {size.columns, available - changes}, now_ns, all);
        all.resize(lines - 1 - changes);
        add_changes(model, {size.columns, changes}, all);
    }
    all.resize(lines - 1);
    all.push_back(key_bar(ui, size.columns));
    all.resize(size.lines);
    return all;
}

Frame render_full_frame(const Model& model, std::size_t columns, std::int64_t now_ns) {
    constexpr std::size_t changes = 11;
    UiState ui;
    Frame all = summary_lines(model, columns, now_ns);
    const std::vector<MemberRow> rows = member_rows(model, ui, now_ns);
    add_members(model, rows, ui, {columns, rows.size() + 2}, now_ns, all);
    all.emplace_back();
    add_changes(model, {columns, changes}, all);
    return all;
}

}  // namespace muster::cli
