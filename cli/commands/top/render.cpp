#include "cli/commands/top/render.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/platform/format/escape.h"
#include "cli/commands/history.h"
#include "cli/commands/top/columns.h"
#include "cli/commands/top/map.h"
#include "cli/commands/top/rows.h"
#include "cli/commands/top/style.h"
#include "cli/table.h"
#include "swim/base/lists.h"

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
    text.pop_back();  // the newline
    text.append(columns - std::min(columns, format::display_width(text)), ' ');
    return {{0, clip_to_width(std::move(text), columns), Style::Title}};
}

std::string member_total(std::size_t count) {
    return pluralize(count, "member", "members");
}

// ---- Summary lines ----

Line members_line(const Model& model, std::size_t columns) {
    LineBuilder line(columns);
    if (!model.last_error.empty()) {
        const std::string since =
            model.last_reply_ns != 0 ? " since " + time_of_day(model.last_reply_ns) + " UTC" : "";
        return line
            .add(fmt::format("No reply{}, retrying: {}", since, printable(model.last_error)),
                 Style::Bad)
            .take();
    }
    std::map<Bytes, std::size_t> counts;
    for (const api::MemberInfo& member : model.members.members)
        ++counts[member.shown_status().text];
    const Bytes node = model.node();
    line.add(node.empty() ? "the agent" : printable(node), Style::Bold)
        .add(" sees " + member_total(model.members.members.size()));
    std::string_view separator = ": ";
    using enum api::MemberStatus;
    for (const api::MemberStatus status : {Alive, Suspect, Failed, Leaving, Left}) {
        const std::size_t count = counts[to_string(status)];
        if (count == 0)
            continue;
        line.add(std::string(separator))
            .add(std::to_string(count) + " " + to_string(status), style_of(status));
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
    if (leader.mode != api::LeaderMode::Quorum)
        return line.add(" (unfenced)").take();
    line.add(", term " + std::to_string(leader.term.value_or(0)));
    const double seconds =
        static_cast<double>(leader.self ? leader.lease_ms : leader.age_ms) / 1000;
    line.add(leader.self ? fmt::format(", lease ends in {:.1f} s", seconds)
                         : fmt::format(", seen {:.1f} s ago", seconds));
    return line
        .add(fmt::format("; {} of {} voters reachable, {} needed", leader.reachable,
                         leader.voters.size(), leader.needed),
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
    if (ring.moving)
        text += fmt::format(": {:.1f}% of keys move", 100 * *ring.moving);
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
        if (member.shown_status() != api::MemberStatus::Suspect)
            continue;
        append_item(text, printable(member.name), "; ");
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

struct ServiceHealth {
    BytesView name;
    std::size_t total = 0;
    std::size_t healthy = 0;
    std::size_t drained = 0;

    double share() const { return static_cast<double>(healthy) / static_cast<double>(total); }
};

// Adds a line with each service's health, worst first, unless there are no services.
void add_service_health(const Model& model, std::size_t columns, Frame& out) {
    const std::vector<api::InstanceInfo> instances = model.instances();
    if (instances.empty())
        return;
    std::vector<ServiceHealth> all;
    for (const api::InstanceInfo& instance : instances) {
        if (all.empty() || all.back().name != instance.service)
            all.push_back({instance.service});
        ++all.back().total;
        all.back().healthy += instance.healthy ? 1U : 0U;
        all.back().drained += instance.reason == services::Health::Drained ? 1U : 0U;
    }
    std::ranges::stable_sort(all,
                             [](const auto& a, const auto& b) { return a.share() < b.share(); });
    LineBuilder line(columns);
    line.add("Services", Style::Bold).go_to(label_width);
    for (const ServiceHealth& each : all) {
        const Style style = each.healthy == 0           ? Style::Bad
                            : each.healthy < each.total ? Style::Warning
                                                        : Style::Plain;
        line.add(&each == all.data() ? "" : "; ")
            .add(fmt::format("{} {}/{} healthy", printable(each.name), each.healthy, each.total),
                 style);
        if (each.drained > 0)
            line.add(fmt::format(", {} drained", each.drained), style);
    }
    out.push_back(line.take());
}

// Adds a line for each holder of a lock that fits, oldest first. An unknown age counts as oldest.
void add_lock_holders(const Model& model, Size available, std::int64_t now_ns, Frame& out) {
    if (!model.locks)
        return;
    std::multimap<Duration, std::string, std::greater<>> holders;
    for (const api::LockInfo& lock : model.locks->locks) {
        for (const api::LockHolder& holder : lock.holders) {
            std::string text = printable(lock.name) + (holder.kept ? ": kept by " : ": held by ") +
                               printable(holder.member);
            if (holder.age) {
                text += " for " +
                        coarse_duration(holder.age->count() + (now_ns - model.locks_polled_ns));
            }
            text += holder.revoked ? ", revoked" : "";
            if (!lock.waiters.empty())
                text += ", " + std::to_string(lock.waiters.size()) + " waiting";
            holders.emplace(holder.age.value_or(Duration::max()), std::move(text));
        }
    }
    const std::size_t shown = std::min(holders.size(), available.lines);
    auto next = holders.begin();
    for (std::size_t i = 0; i < shown; ++i, ++next) {
        LineBuilder line(available.columns);
        line.add(i == 0 ? "Locks" : "", Style::Bold).go_to(label_width).add(next->second);
        if (i + 1 == shown && shown < holders.size()) {
            line.add("; " + std::to_string(holders.size() - shown) + " more in muster locks",
                     Style::Muted);
        }
        out.push_back(line.take());
    }
}

// ---- Member table ----

struct Column {
    std::string_view title;
    std::optional<SortOrder> order;
    bool right_aligned = false;
    std::size_t min_width = 0;  // includes room for the sort marker
};
// Indexed by TableColumn.
constexpr std::array<Column, table_column_count> member_columns{
    Column{"NAME", SortOrder::Name, false, 8},    Column{"STATUS", SortOrder::Status, false, 8},
    Column{"RTT", SortOrder::RoundTrip, true, 7}, Column{"FAILED", SortOrder::Failures, true, 8},
    Column{"FOR", SortOrder::Since, true, 6},     Column{"ADDRESS", SortOrder::Address, false, 9},
    Column{"TAGS", std::nullopt, false, 4},
};
using Cells = std::array<std::string, table_column_count>;
using CellStyles = std::array<Style, table_column_count>;
constexpr std::size_t table_header_lines = 2;

// Returns "db failing", or a count if the names would displace other columns.
std::string failing_text(const std::vector<Bytes>& instances) {
    constexpr std::size_t max_name_width = 12;
    if (instances.size() == 1 && instances[0].size() <= max_name_width)
        return printable(instances[0]) + " failing";
    return std::to_string(instances.size()) + " failing";
}

std::string status_cell(const MemberRow& row, std::int64_t now_ns) {
    const api::MemberInfo& member = *row.member;
    std::string text = printable(member.shown_status().text);
    // The sign comes first, so that it remains when a narrow terminal shortens the cell.
    if (!row.failing.empty())
        text = "! " + text + ", " + failing_text(row.failing);
    if (member.held_until_ns) {
        text += *member.held_until_ns > now_ns
                    ? ", held out " + coarse_duration(*member.held_until_ns - now_ns)
                    : ", held out";
    }
    if (cluster::is_drained(member.tags))
        text += ", drained";
    return text;
}

Cells cells_of(const MemberRow& row, std::int64_t now_ns) {
    const api::MemberInfo& member = *row.member;
    return {printable(member.name),
            status_cell(row, now_ns),
            row.rtt ? milliseconds_text(std::chrono::duration<double, std::milli>(*row.rtt).count())
                    : "-",
            std::to_string(row.failures),
            row.since_ns != 0 ? coarse_duration(now_ns - row.since_ns) : "-",
            member.endpoint.to_string(),
            join(tag_texts(member), " ")};
}

ColumnWidths widths_of(const std::vector<Cells>& rows, SortOrder order, std::size_t columns) {
    ColumnWidths needed{};
    TableColumn sorted = NameColumn;
    for (std::size_t i = 0; i < needed.size(); ++i) {
        needed[i] = member_columns[i].min_width;
        for (const Cells& cells : rows)
            needed[i] = std::max(needed[i], format::display_width(cells[i]));
        if (member_columns[i].order == order)
            sorted = static_cast<TableColumn>(i);
    }
    return fit_columns(needed, sorted, columns);
}

Line row_line(const Cells& cells, const ColumnWidths& widths, std::size_t columns,
              const CellStyles& styles) {
    LineBuilder line(columns);
    std::size_t from = 0;
    for (std::size_t i = 0; i < cells.size(); ++i) {
        if (widths[i] == 0)
            continue;
        std::string text = clip_to_width(cells[i], widths[i]);
        const std::size_t padding = widths[i] - format::display_width(text);
        if (styles[i] == Style::Selected)
            text.append(padding, ' ');
        line.go_to(member_columns[i].right_aligned ? from + padding : from).add(text, styles[i]);
        from += widths[i] + column_gap;
    }
    return line.take();
}

// Returns the table header, with a marker on the sort column.
Line header_line(const UiState& ui, const ColumnWidths& widths, std::size_t columns) {
    Cells titles;
    for (std::size_t i = 0; i < titles.size(); ++i) {
        titles[i] = member_columns[i].title;
        if (member_columns[i].order == ui.order)
            titles[i] += ui.reversed ? " ^" : " v";
    }
    return bar(row_line(titles, widths, columns, {}), columns);
}

// Returns the start of a text such as "13 to 24 of 100 members".
std::string range_text(std::size_t first, std::size_t shown) {
    return fmt::format("{} to {} of ", first + 1, first + shown);
}

// Returns a line that describes the visible range and the filter. It is empty if all rows fit and
// there is no filter.
Line range_line(const Model& model, const UiState& ui, std::size_t found, std::size_t shown,
                std::size_t columns) {
    std::string text;
    if (shown < found)
        text = range_text(ui.first_row, shown) + member_total(found);
    else if (!ui.filter.empty())
        text = std::to_string(found) + " of " + member_total(model.members.members.size());
    if (!ui.filter.empty())
        text += " matching \"" + printable(ui.filter) + "\"";
    return LineBuilder(columns).add(text, Style::Muted).take();
}

// Clamps the selection and the visible range to `rows`. Only keys scroll the table, so that the top
// of an unattended display stays in view. When the order changes, the selection therefore follows
// its member only while that is visible.
void update_selection(const std::vector<MemberRow>& rows, UiState& ui) {
    const std::size_t shown = std::min(rows.size(), ui.page_size);
    ui.first_row = std::min(ui.first_row, rows.size() - shown);
    if (rows.empty())
        return ui.selected.clear();
    for (std::size_t i = ui.first_row; i < ui.first_row + shown; ++i)
        if (rows[i].member->name == ui.selected)
            ui.selected_row = i;
    ui.selected_row = std::min(ui.selected_row, rows.size() - 1);
    ui.selected = rows[ui.selected_row].member->name;
    ui.first_row = std::clamp(ui.first_row, ui.selected_row - std::min(ui.selected_row, shown - 1),
                              ui.selected_row);
}

// Adds the table with ui.page_size rows at most. The widths depend on all rows, so that scrolling
// does not move or hide columns.
void add_members(const Model& model, const std::vector<MemberRow>& rows, const UiState& ui,
                 std::size_t columns, std::int64_t now_ns, Frame& out) {
    const std::size_t shown = std::min(rows.size() - ui.first_row, ui.page_size);
    std::vector<Cells> cells;
    cells.reserve(rows.size());
    for (const MemberRow& row : rows)
        cells.push_back(cells_of(row, now_ns));
    const ColumnWidths widths = widths_of(cells, ui.order, columns);
    out.push_back(range_line(model, ui, rows.size(), shown, columns));
    out.push_back(header_line(ui, widths, columns));
    for (std::size_t i = ui.first_row; i < ui.first_row + shown; ++i) {
        const api::MemberInfo& member = *rows[i].member;
        CellStyles styles{};
        styles[NameColumn] = member.name == ui.selected ? Style::Selected : Style::Plain;
        styles[StatusColumn] =
            rows[i].failing.empty() ? style_of(member.shown_status()) : Style::Warning;
        out.push_back(row_line(cells[i], widths, columns, styles));
    }
}

// ---- Explanation ----

// Returns the text of `muster explain`, followed by the tags, which the table may have hidden.
Frame explanation_lines(const Model& model, BytesView name, std::size_t columns) {
    Frame lines;
    const auto add = [&](const std::string& text, Style style) {
        for (const std::string& part : wrap_to_width(text, columns))
            lines.push_back(LineBuilder(columns).add(part, style).take());
    };
    const MemberExplanation& explanation = model.explanation;
    if (explanation.member != name)
        add("Waiting for the agent...", Style::Muted);
    else if (!explanation.error.empty())
        add("No explanation: " + printable(explanation.error), Style::Bad);
    else
        for (const Bytes& sentence : explanation.sentences)
            add(printable(sentence), Style::Plain);
    for (const api::MemberInfo& member : model.members.members) {
        if (member.name != name)
            continue;
        const std::vector<std::string> tags = tag_texts(member);
        lines.emplace_back();
        add(tags.empty() ? "No tags" : "Tags", Style::Bold);
        for (const std::string& tag : tags)
            add(tag, Style::Plain);
    }
    return lines;
}

void add_explanation(const Model& model, UiState& ui, Size available, Frame& out) {
    const Frame lines = explanation_lines(model, ui.selected, available.columns);
    ui.page_size = available.lines - table_header_lines;
    const std::size_t shown = std::min(lines.size(), ui.page_size);
    ui.first_line = std::min(ui.first_line, lines.size() - shown);
    LineBuilder range(available.columns);
    if (shown < lines.size()) {
        range.add(range_text(ui.first_line, shown) + std::to_string(lines.size()) + " lines",
                  Style::Muted);
    }
    out.push_back(range.take());
    out.push_back(bar({{0, "Explanation of " + printable(ui.selected)}}, available.columns));
    for (std::size_t i = ui.first_line; i < ui.first_line + shown; ++i)
        out.push_back(lines[i]);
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
    if (ui.editing_filter) {
        return LineBuilder(columns)
            .add("Filter: ", Style::Bold)
            .add(printable(ui.filter) + "_")
            .add("   Enter to apply, Escape to clear", Style::Muted)
            .take();
    }
    std::string_view text = "q quit  / filter  m map  ? help  Escape member list";
    if (ui.page == UiState::Page::Members)
        text = "q quit  s sort  r reverse  / filter  m map  ? help  arrows select  Enter explain";
    else if (ui.page == UiState::Page::Explanation)
        text = "q quit  ? help  Escape member list  arrows, PgUp, PgDn scroll";
    return bar(LineBuilder(columns).add(std::string(text)).take(), columns);
}

constexpr std::array<std::string_view, 19> top_help{
    "q          quit",
    "Enter      explain the member selected with arrows, PgUp, PgDn, Home or End",
    "s          sort by the next column (marked v or ^)",
    "r          reverse the sort order",
    "/          filter by name, address, status or tag, such as role=db",
    "m          show the map, where distance approximates round-trip time",
    "Ctrl-L     redraw the screen",
    "",
    "RTT        estimated round-trip time from this agent (see muster rtt)",
    "FAILED     failures in the last 24 hours, from this agent's recent history",
    "FOR        time in the current status",
    "! failing  the check of one of the member's service instances is down",
    "held out   the member is flapping, and counts as failed until it is stable",
    "drained    the member was taken out of services, rings and leadership",
    "",
    "Explain a member's status:   muster explain MEMBER",
    "Check this agent:            muster doctor",
    "List all changes:            muster history",
    "Check agreement on a ring:   muster ring status",
};

Frame summary_lines(const Model& model, std::size_t columns, std::int64_t now_ns) {
    Frame lines{members_line(model, columns), leader_line(model, columns),
                ring_line(model, columns), suspects_line(model, columns, now_ns)};
    std::vector<std::string> problems;
    if (!cluster::tag_value(model.host_stats, "absent").empty()) {
        problems.push_back(printable(cluster::tag_value(model.host_stats, "absent_count")) +
                           " absent");
    }
    for (const auto& [key, title] :
         {std::pair("unlisted", "not listed: "), {"without_key", "without the current key: "}}) {
        if (const BytesView names = cluster::tag_value(model.host_stats, key); !names.empty())
            problems.push_back(title + printable(names));
    }
    if (!problems.empty()) {
        LineBuilder line(columns);
        line.add("Hosts", Style::Bold).go_to(label_width);
        lines.push_back(line.add(join(problems, "; "), Style::Warning).take());
    }
    return lines;
}

}  // namespace

Frame render_frame(const Model& model, UiState& ui, Size size, std::int64_t now_ns) {
    constexpr std::size_t min_lines = 12;
    constexpr std::size_t max_changes = 10;
    const std::size_t lines = std::max(size.lines, min_lines);
    Frame all = summary_lines(model, size.columns, now_ns);
    if (ui.page == UiState::Page::Members) {
        const std::size_t max_summary_lines = all.size() + lines / 8;
        add_service_health(model, size.columns, all);
        add_lock_holders(model, {size.columns, max_summary_lines - all.size()}, now_ns, all);
    }
    const std::vector<MemberRow> rows = member_rows(model, ui, now_ns);
    const std::size_t available = lines - all.size() - 1;
    if (ui.page == UiState::Page::Help) {
        if (available > top_help.size())
            all.emplace_back();
        for (const std::string_view text : top_help)
            all.push_back(LineBuilder(size.columns).add(std::string(text)).take());
    } else if (ui.page == UiState::Page::Explanation) {
        add_explanation(model, ui, {size.columns, available}, all);
    } else if (ui.page == UiState::Page::Map) {
        Frame map = render_map(model, rows, {size.columns, available});
        std::ranges::move(map, std::back_inserter(all));
    } else {
        const std::size_t changes = 1 + std::min(lines / 5, max_changes);
        ui.page_size = available - changes - table_header_lines;
        update_selection(rows, ui);
        add_members(model, rows, ui, size.columns, now_ns, all);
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
    add_service_health(model, columns, all);
    add_lock_holders(model, {columns, SIZE_MAX}, now_ns, all);
    const std::vector<MemberRow> rows = member_rows(model, ui, now_ns);
    ui.page_size = rows.size();
    add_members(model, rows, ui, columns, now_ns, all);
    all.emplace_back();
    add_changes(model, {columns, changes}, all);
    return all;
}

}  // namespace muster::cli
