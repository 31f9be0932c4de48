#include "cli/commands/top/rows.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <tuple>
#include <utility>

#include "agent/platform/format/escape.h"
#include "cli/user_tags.h"
#include "swim/base/ascii.h"

namespace muster::cli {

namespace {

constexpr std::int64_t day_ns = std::chrono::nanoseconds(std::chrono::hours(24)).count();

std::vector<std::string> split_filter(std::string_view text) {
    std::vector<std::string> words(1);
    for (const char c : text)
        if (c != ' ')
            words.back() += c;
        else if (!words.back().empty())
            words.emplace_back();
    if (words.back().empty())
        words.pop_back();
    return words;
}

// Returns true if every word occurs in the member's name, address, status or tags.
bool matches_filter(const MemberRow& row, const std::vector<std::string>& words) {
    if (words.empty())
        return true;
    const api::MemberInfo& member = *row.member;
    std::string text = format::printable(member.name) + "\n" + member.endpoint.to_string() + "\n" +
                       member.shown_status().text;
    for (const Bytes& instance : row.failing)
        text += "\n" + instance + " failing";
    for (const std::string& tag : tag_texts(member))
        text += "\n" + tag;
    text = ascii::lowercase(text);
    return std::ranges::all_of(words, [&](const std::string& word) { return text.contains(word); });
}

// Returns a sort key that puts IPv4 first and compares addresses numerically.
std::tuple<std::size_t, BytesView, std::uint16_t> address(const api::MemberInfo& member) {
    const BytesView ip = member.endpoint.ip();
    return {ip.size(), ip, member.endpoint.port()};
}

// Returns a sort key that puts a member with a failing instance before others of its status.
std::pair<int, bool> severity(const MemberRow& row) {
    return {severity_rank(row.member->shown_status()), row.failing.empty()};
}

bool comes_before(const MemberRow& a, const MemberRow& b, SortOrder order) {
    const auto by = [&](const auto& first, const auto& second) {
        return std::tie(first, a.member->name) < std::tie(second, b.member->name);
    };
    switch (order) {
        case SortOrder::Name:
            break;
        case SortOrder::Status:
            return by(severity(a), severity(b));
        case SortOrder::RoundTrip:
            return by(a.rtt.value_or(Duration::max()), b.rtt.value_or(Duration::max()));
        case SortOrder::Failures:
            return by(-std::int64_t{a.failures}, -std::int64_t{b.failures});
        case SortOrder::Since:
            return by(-a.since_ns, -b.since_ns);
        case SortOrder::Address:
            return by(address(*a.member), address(*b.member));
    }
    return a.member->name < b.member->name;
}

}  // namespace

int severity_rank(const api::Keyword<api::MemberStatus>& status) {
    using enum api::MemberStatus;
    constexpr std::array by_severity{Failed, Suspect, Leaving, Alive, Left};
    return static_cast<int>(std::ranges::find(by_severity, status) - by_severity.begin());
}

std::vector<std::string> tag_texts(const api::MemberInfo& member) {
    return user_tag_texts(member.name, member.tags);
}

std::vector<MemberRow> member_rows(const Model& model, const UiState& ui, std::int64_t now_ns) {
    std::map<BytesView, const cluster::Coordinate*> coordinates;
    for (const auto& [name, coordinate] : model.coordinates.all)
        coordinates.emplace(name, &coordinate);
    const auto own = coordinates.find(model.coordinates.self);
    const std::map<Bytes, unsigned> failures = model.history.failures(now_ns - day_ns);
    const std::vector<std::string> words = split_filter(ascii::lowercase(ui.filter));
    std::map<Bytes, std::vector<Bytes>> failing = model.failing_instances();
    std::vector<MemberRow> rows;
    for (const api::MemberInfo& member : model.members.members) {
        MemberRow row;
        row.member = &member;
        if (const auto instances = failing.find(member.name); instances != failing.end())
            row.failing = std::move(instances->second);
        if (!matches_filter(row, words))
            continue;
        row.since_ns = member.since_ns.value_or(0);
        const auto found = coordinates.find(member.name);
        const bool is_gone =
            member.status == api::MemberStatus::Failed || member.status == api::MemberStatus::Left;
        if (!is_gone && own != coordinates.end() && found != coordinates.end() && found != own)
            row.rtt = cluster::distance(*own->second, *found->second);
        if (const auto count = failures.find(member.name); count != failures.end())
            row.failures = count->second;
        // A suspect still counts as alive, so member.since_ns predates the suspicion.
        const history::ChangeRecord* suspicion = member.shown_status() == api::MemberStatus::Suspect
                                                     ? model.history.suspicion(member.name)
                                                     : nullptr;
        if (suspicion != nullptr)
            row.since_ns = suspicion->wall_ns;
        rows.push_back(std::move(row));
    }
    std::ranges::sort(rows, [&](const MemberRow& a, const MemberRow& b) {
        return ui.reversed ? comes_before(b, a, ui.order) : comes_before(a, b, ui.order);
    });
    return rows;
}

}  // namespace muster::cli
