#include "cli/top/rows.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <tuple>
#include <utility>

#include "agent/cluster/muster_tag.h"
#include "agent/format/escape.h"

namespace muster::cli {

namespace {

constexpr std::int64_t day_ns = std::chrono::nanoseconds(std::chrono::hours(24)).count();

std::string lower(std::string text) {
    std::transform(text.begin(), text.end(), text.begin(),
                   [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; });
    return text;
}

std::vector<std::string> words_of(std::string_view text) {
    std::vector<std::string> words(1);
    for (const char c : text) {
        if (c != ' ')
            words.back() += c;
        else if (!words.back().empty())
            words.emplace_back();
    }
    if (words.back().empty())
        words.pop_back();
    return words;
}

// Returns true if every word occurs in the member's name, address, status or tags.
bool is_found(const api::ReadMember& member, const std::vector<std::string>& words) {
    if (words.empty())
        return true;
    std::string text = api::printable(member.name) + "\n" + member.endpoint.to_string() + "\n" +
                       std::string(member.shown_status());
    for (const std::string& tag : tag_texts(member))
        text += "\n" + tag;
    text = lower(std::move(text));
    return std::all_of(words.begin(), words.end(), [&](const std::string& word) {
        return text.find(word) != std::string::npos;
    });
}

// Returns a sort key that puts IPv4 first and compares addresses numerically.
std::tuple<std::size_t, BytesView, std::uint16_t> address(const api::ReadMember& member) {
    const BytesView ip = member.endpoint.ip();
    return {ip.size(), ip, member.endpoint.port()};
}

bool comes_before(const MemberRow& a, const MemberRow& b, Order order) {
    const auto by = [&](const auto& first, const auto& second) {
        return std::tie(first, a.member->name) < std::tie(second, b.member->name);
    };
    switch (order) {
        case Order::Name:
            break;
        case Order::Status:
            return by(concern(a.member->shown_status()), concern(b.member->shown_status()));
        case Order::RoundTrip:
            return by(a.trip.value_or(Duration::max()), b.trip.value_or(Duration::max()));
        case Order::Failures:
            return by(-std::int64_t{a.failures}, -std::int64_t{b.failures});
        case Order::Since:
            return by(-a.since_ns, -b.since_ns);
        case Order::Address:
            return by(address(*a.member), address(*b.member));
    }
    return a.member->name < b.member->name;
}

}  // namespace

int concern(BytesView status) {
    constexpr std::array<std::string_view, 5> by_concern{"failed", "suspect", "leaving", "alive",
                                                         "left"};
    return static_cast<int>(std::find(by_concern.begin(), by_concern.end(), status) -
                            by_concern.begin());
}

std::vector<std::string> tag_texts(const api::ReadMember& member) {
    std::vector<std::string> texts;
    for (const auto& [key, value] : member.tags) {
        if (key != cluster::mark_tag)
            texts.push_back(api::printable(key) + "=" + api::printable(value));
    }
    return texts;
}

std::vector<MemberRow> member_rows(const Facts& facts, const View& view, std::int64_t now_ns) {
    std::map<BytesView, const cluster::Coordinate*> places;
    for (const auto& [name, coordinate] : facts.coordinates.all)
        places.emplace(name, &coordinate);
    const auto own = places.find(facts.coordinates.self);
    const std::map<Bytes, unsigned> failures = facts.past.failures(now_ns - day_ns);
    const std::vector<std::string> words = words_of(lower(view.filter));
    std::vector<MemberRow> rows;
    for (const api::ReadMember& member : facts.members.members) {
        if (!is_found(member, words))
            continue;
        MemberRow row;
        row.member = &member;
        row.since_ns = member.since_ns.value_or(0);
        const auto place = places.find(member.name);
        if (own != places.end() && place != places.end() && place != own)
            row.trip = cluster::distance(*own->second, *place->second);
        if (const auto count = failures.find(member.name); count != failures.end())
            row.failures = count->second;
        // A suspect still counts as alive, so member.since_ns predates the suspicion.
        const api::ReadChange* suspicion =
            member.shown_status() == "suspect" ? facts.past.suspicion(member.name) : nullptr;
        if (suspicion != nullptr)
            row.since_ns = suspicion->wall_ns;
        rows.push_back(row);
    }
    std::sort(rows.begin(), rows.end(), [&](const MemberRow& a, const MemberRow& b) {
        return view.turned ? comes_before(b, a, view.order) : comes_before(a, b, view.order);
    });
    return rows;
}

}  // namespace muster::cli
