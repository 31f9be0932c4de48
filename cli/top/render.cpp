#include "cli/top/render.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

#include "agent/cluster/muster_tag.h"
#include "agent/format/escape.h"
#include "cli/render_cluster.h"
#include "cli/render_history.h"
#include "cli/top/map.h"
#include "cli/top/rows.h"
#include "cli/top/style.h"

namespace muster::cli {

namespace {

using api::printable;

constexpr std::size_t titles_end = 11;  // column where the text after a label starts

// Builds a line from left to right and truncates it at the given width.
class Writer {
public:
    explicit Writer(std::size_t columns) : columns_(columns) {}
    Writer& add(const std::string& text, Style style = Style::Plain) {
        if (at_ >= columns_ || text.empty())
            return *this;
        std::string part = clipped(text, columns_ - at_);
        const std::size_t width = api::width(part);
        line_.push_back({at_, std::move(part), style});
        at_ += width;
        return *this;
    }
    Writer& go_to(std::size_t column) {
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
    std::string text = printed({line}, /*colours=*/false);
    text.back() = ' ';
    text.append(columns - std::min(columns, api::width(text)), ' ');
    return {{0, clipped(std::move(text), columns), Style::Title}};
}

// ---- Summary lines ----

Line summary(const Facts& facts, std::size_t columns) {
    Writer line(columns);
    if (!facts.silence.empty()) {
        const std::string since =
            facts.answered_ns != 0 ? " since " + time_of_day(facts.answered_ns) + " UTC" : "";
        return line
            .add("No answer" + since + ", trying again: " + printable(facts.silence), Style::Bad)
            .take();
    }
    std::map<BytesView, std::size_t> counts;
    for (const api::ReadMember& member : facts.members.members)
        ++counts[member.shown_status()];
    const Bytes node = facts.node();
    line.add(node.empty() ? "the agent" : printable(node), Style::Strong)
        .add(" sees " + plural(facts.members.members.size(), "member"));
    std::string_view before = ": ";
    for (const std::string_view status : {"alive", "suspect", "failed", "leaving", "left"}) {
        const std::size_t count = counts[status];
        if (count == 0)
            continue;
        line.add(std::string(before))
            .add(std::to_string(count) + " " + std::string(status), style_of(status));
        before = ", ";
    }
    return line.take();
}

Line leader(const Facts& facts, std::size_t columns) {
    Writer line(columns);
    line.add("Leader", Style::Strong).go_to(titles_end);
    if (!facts.leader)
        return line.add("not known", Style::Soft).take();
    const api::ReadLeader& leader = *facts.leader;
    if (!leader.leader)
        return line.add("none: ", Style::Bad).add(printable(leader.reason)).take();
    line.add(printable(*leader.leader), Style::Strong);
    if (leader.mode != "quorum")
        return line.add(", by this agent's view alone").take();
    line.add(", term " + std::to_string(leader.term.value_or(0)));
    char time[32];
    std::snprintf(time, sizeof time, "%.1f s",
                  static_cast<double>(leader.self ? leader.lease_ms : leader.age_ms) / 1000);
    line.add(leader.self ? ", lease for " + std::string(time)
                         : ", heard " + std::string(time) + " ago");
    return line
        .add("; " + std::to_string(leader.reachable) + " of " +
                 std::to_string(leader.voters.size()) + " voters reachable, " +
                 std::to_string(leader.needed) + " needed",
             leader.reachable < leader.needed ? Style::Bad : Style::Plain)
        .take();
}

Line ring(const Facts& facts, std::size_t columns) {
    constexpr std::size_t told_digits = 12;
    Writer line(columns);
    line.add("Ring", Style::Strong).go_to(titles_end);
    if (!facts.ring)
        return line.add("not known", Style::Soft).take();
    const api::ReadRing& ring = *facts.ring;
    line.add(printable(ring.fingerprint).substr(0, told_digits));
    if (!ring.pending)
        return line.add(", settled").take();
    std::string text = ", changes in " + rough_time(ring.pending->in_ns);
    if (ring.moving) {
        char share[32];
        std::snprintf(share, sizeof share, ": %.1f %% of the keys move", 100 * *ring.moving);
        text += share;
    }
    if (!ring.leaving.empty())
        text += "; out: " + name_list(ring.leaving);
    if (!ring.joining.empty())
        text += "; in: " + name_list(ring.joining);
    return line.add(text, Style::Doubt).take();
}

Line suspicions(const Facts& facts, std::size_t columns, std::int64_t now_ns) {
    Writer line(columns);
    line.add("Suspected", Style::Strong).go_to(titles_end);
    std::string text;
    for (const api::ReadMember& member : facts.members.members) {
        if (member.shown_status() != "suspect")
            continue;
        text += (text.empty() ? "" : "; ") + printable(member.name);
        const api::ReadChange* why = facts.past.suspicion(member.name);
        if (why == nullptr)
            continue;
        text += " by " + (why->by.empty() ? std::string("this agent") : printable(why->by));
        for (const Bytes& other : why->others)
            text += ", " + printable(other);
        text += " for " + rough_time(now_ns - why->wall_ns);
    }
    return line.add(text.empty() ? "nobody" : text, text.empty() ? Style::Plain : Style::Doubt)
        .take();
}

// ---- Member table ----

struct Column {
    std::string_view title;
    Order order;
    bool number = false;
    std::size_t least = 0;
    std::size_t most = 0;  // 0 means no limit
};
constexpr std::array columns_of_members{
    Column{"NAME", Order::Name, false, 8, 24},   Column{"STATUS", Order::Status, false, 8, 0},
    Column{"RTT", Order::RoundTrip, true, 7, 0}, Column{"FAILED", Order::Failures, true, 8, 0},
    Column{"FOR", Order::Since, true, 6, 0},     Column{"ADDRESS", Order::Address, false, 9, 0},
};
using Cells = std::array<std::string, columns_of_members.size()>;
using Widths = std::array<std::size_t, columns_of_members.size()>;

std::string status_text(const api::ReadMember& member, std::int64_t now_ns) {
    std::string text = printable(member.shown_status());
    if (member.held_until_ns)
        text += *member.held_until_ns > now_ns
                    ? ", held out " + rough_time(*member.held_until_ns - now_ns)
                    : ", held out";
    if (cluster::is_drained(member.tags))
        text += ", drained";
    return text;
}

Cells cells_of(const MemberRow& row, std::int64_t now_ns) {
    const api::ReadMember& member = *row.member;
    return {
        printable(member.name),
        status_text(member, now_ns),
        row.trip ? milliseconds(std::chrono::duration<double, std::milli>(*row.trip).count()) : "-",
        std::to_string(row.failures),
        row.since_ns != 0 ? rough_time(now_ns - row.since_ns) : "-",
        member.endpoint.to_string()};
}

Widths widths_of(const std::vector<Cells>& rows) {
    Widths widths{};
    for (std::size_t i = 0; i < widths.size(); ++i) {
        widths[i] = columns_of_members[i].least;
        for (const Cells& cells : rows)
            widths[i] = std::max(widths[i], api::width(cells[i]));
        if (columns_of_members[i].most != 0)
            widths[i] = std::min(widths[i], columns_of_members[i].most);
    }
    return widths;
}

Line row_line(const Cells& cells, const Widths& widths, const std::string& last,
              std::size_t columns, const std::array<Style, 2>& styles) {
    Writer line(columns);
    std::size_t from = 0;
    for (std::size_t i = 0; i < cells.size(); ++i) {
        const std::string text = clipped(cells[i], widths[i]);
        line.go_to(columns_of_members[i].number ? from + widths[i] - api::width(text) : from);
        line.add(text, i == 1 ? styles[1] : styles[0]);
        from += widths[i] + 2;
    }
    return line.go_to(from).add(last, styles[0]).take();
}

// Returns the table header, with a marker on the sort column.
Line head_line(const View& view, const Widths& widths, std::size_t columns) {
    Cells titles;
    for (std::size_t i = 0; i < titles.size(); ++i) {
        titles[i] = columns_of_members[i].title;
        if (columns_of_members[i].order == view.order)
            titles[i] += view.turned ? " ^" : " v";
    }
    return bar(row_line(titles, widths, "TAGS", columns, {}), columns);
}

std::string joined(const std::vector<std::string>& texts) {
    std::string all;
    for (const std::string& text : texts)
        all += (all.empty() ? "" : " ") + text;
    return all;
}

// Returns a line that describes the visible range and the filter. It is empty if all rows fit and
// there is no filter.
Line extent_line(const Facts& facts, const View& view, std::size_t found, std::size_t shown,
                 std::size_t columns) {
    Writer line(columns);
    const std::size_t all = facts.members.members.size();
    if (shown < found)
        line.add(std::to_string(view.first + 1) + " to " + std::to_string(view.first + shown) +
                     " of " + plural(found, "member"),
                 Style::Soft);
    if (!view.filter.empty())
        line.add((shown < found ? ", " : plural(found, "member") + " of " + std::to_string(all)) +
                     " with \"" + printable(view.filter) + "\"",
                 Style::Soft);
    return line.take();
}

void add_members(const Facts& facts, const std::vector<MemberRow>& rows, View& view, Size room,
                 std::int64_t now_ns, Picture& out) {
    constexpr std::size_t heads = 2;
    view.at_once = std::max<std::size_t>(room.lines, heads + 1) - heads;
    view.first = std::min(view.first, rows.size() - std::min(rows.size(), view.at_once));
    const std::size_t shown = std::min(rows.size() - view.first, view.at_once);
    std::vector<Cells> cells;
    for (std::size_t i = view.first; i < view.first + shown; ++i)
        cells.push_back(cells_of(rows[i], now_ns));
    const Widths widths = widths_of(cells);
    out.push_back(extent_line(facts, view, rows.size(), shown, room.columns));
    out.push_back(head_line(view, widths, room.columns));
    for (std::size_t i = 0; i < shown; ++i) {
        const api::ReadMember& member = *rows[view.first + i].member;
        out.push_back(row_line(cells[i], widths, joined(tag_texts(member)), room.columns,
                               {Style::Plain, style_of(member.shown_status())}));
    }
}

// ---- Recent changes, key bar and help ----

void add_changes(const Facts& facts, Size room, Picture& out) {
    out.push_back(Writer(room.columns).add("Newest changes", Style::Strong).take());
    const auto& changes = facts.past.changes();
    const std::size_t count = std::min(changes.size(), room.lines - 1);
    for (std::size_t i = 0; i < count; ++i) {
        const api::ReadChange& change = changes[changes.size() - 1 - i];
        out.push_back(Writer(room.columns)
                          .add(time_of_day(change.wall_ns) + " ", Style::Soft)
                          .add(change_words(change),
                               change.event == "member-failed" ? Style::Bad : Style::Plain)
                          .take());
    }
}

Line keys_line(const View& view, std::size_t columns) {
    if (view.finding)
        return Writer(columns)
            .add("Find: ", Style::Strong)
            .add(printable(view.filter) + "_")
            .add("   Enter keeps it, Escape shows all", Style::Soft)
            .take();
    const std::string_view text =
        view.page == View::Page::Members
            ? "q quit  s sort  r reverse  / find  m map  ? help  arrows, PgUp, PgDn scroll"
            : "q quit  / find  m map  ? help  Escape back to the members";
    return bar(Writer(columns).add(std::string(text)).take(), columns);
}

constexpr std::array<std::string_view, 17> help{
    "q          quit",
    "s          sort by the next column: the sorted one has a mark",
    "r          the other way round",
    "/          find by words in names, addresses, statuses and tags: role=db",
    "m          the map: how far members are apart is about their round trip",
    "Ctrl-L     draw all of it again",
    "",
    "RTT        the round trip from this agent, estimated as by muster rtt",
    "FAILED     how often it has failed in the last 24 hours, as far as this agent tells",
    "FOR        for how long its status has been so, or it has been suspected",
    "held out   it failed, is back, and is not believed yet",
    "drained    a person took keys and leadership from it",
    "",
    "Why one is as it is:      muster explain NAME",
    "What is wrong here:       muster doctor",
    "All that has happened:    muster history",
    "Who agrees on the ring:   muster ring status",
};

Picture top_lines(const Facts& facts, std::size_t columns, std::int64_t now_ns) {
    return {summary(facts, columns), leader(facts, columns), ring(facts, columns),
            suspicions(facts, columns, now_ns)};
}

}  // namespace

Picture picture(const Facts& facts, View& view, Size size, std::int64_t now_ns) {
    constexpr std::size_t least_lines = 12;
    constexpr std::size_t most_changes = 10;
    const std::size_t lines = std::max(size.lines, least_lines);
    Picture all = top_lines(facts, size.columns, now_ns);
    const std::vector<MemberRow> rows = member_rows(facts, view, now_ns);
    const std::size_t room = lines - all.size() - 1;
    if (view.page == View::Page::Help) {
        all.emplace_back();
        for (const std::string_view text : help)
            all.push_back(Writer(size.columns).add(std::string(text)).take());
    } else if (view.page == View::Page::Map) {
        Picture map = member_map(facts, rows, {size.columns, room});
        std::move(map.begin(), map.end(), std::back_inserter(all));
    } else {
        const std::size_t changes = 1 + std::min(lines / 5, most_changes);
        add_members(facts, rows, view, {size.columns, room - changes}, now_ns, all);
        all.resize(lines - 1 - changes);
        add_changes(facts, {size.columns, changes}, all);
    }
    all.resize(lines - 1);
    all.push_back(keys_line(view, size.columns));
    all.resize(size.lines);
    return all;
}

Picture whole_picture(const Facts& facts, std::size_t columns, std::int64_t now_ns) {
    constexpr std::size_t changes = 11;
    View view;
    Picture all = top_lines(facts, columns, now_ns);
    const std::vector<MemberRow> rows = member_rows(facts, view, now_ns);
    add_members(facts, rows, view, {columns, rows.size() + 2}, now_ns, all);
    all.emplace_back();
    add_changes(facts, {columns, changes}, all);
    return all;
}

}  // namespace muster::cli
