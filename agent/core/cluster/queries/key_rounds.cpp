#include "agent/core/cluster/queries/key_rounds.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "agent/core/cluster/wire/internal_messages.h"
#include "swim/base/assert.h"

namespace muster::cluster {

namespace {

constexpr std::array<std::pair<KeyAction, const char*>, 4> query_names{{
    {KeyAction::Install, "_serf_install-key"},
    {KeyAction::Use, "_serf_use-key"},
    {KeyAction::Remove, "_serf_remove-key"},
    {KeyAction::List, "_serf_list-keys"},
}};

// Serf's lower estimate of a key's size in a response. A 32-byte key takes 44 bytes in base64.
constexpr std::size_t bytes_per_key = 25;

Bytes encoded(const KeyResult& result, bool list) {
    Bytes payload;
    encode_key_response(result, list, payload);
    return payload;
}

void tally(const Bytes& from, const KeyResponse& response, KeyReport& report) {
    if (!response.result)
        ++report.errors;
    if (!response.result || !response.message.empty())
        report.messages[from] = response.message;
    for (const std::string& key : response.keys)
        ++report.keys[key];
    if (!response.primary.empty())
        ++report.primary_keys[response.primary];
    if (!response.keys.empty())
        report.key_lists[from] = response.keys;
}

}  // namespace

const char* query_name(KeyAction action) {
    return query_names[static_cast<std::size_t>(action)].second;
}

std::optional<KeyAction> key_action(BytesView query_name) {
    const auto found = std::ranges::find_if(
        query_names, [&](const auto& each) { return query_name == each.second; });
    return found != query_names.end() ? std::optional(found->first) : std::nullopt;
}

Result<void> validate_key(KeyAction action, BytesView key) {
    const bool good = action == KeyAction::List
                          ? key.empty()
                          : key.size() == 16 || key.size() == 24 || key.size() == 32;
    if (good)
        return {};
    return Error{action == KeyAction::List ? "listing keys does not take a key"
                                           : "key size must be 16, 24 or 32 bytes"};
}

void KeyRounds::add(LamportTime ltime, RequestId request, const std::vector<Bytes>& alive) {
    Round round;
    round.report.request = request;
    round.report.members = alive.size();
    round.silent.insert_range(alive);
    rounds_.emplace(ltime, std::move(round));
}

void KeyRounds::schedule_retries(TimePoint now, const Query& query) {
    Round& round = rounds_.at(query.ltime);
    round.source = query.source;
    Query retry = query;
    retry.flags |= query_is_not_rebroadcast;
    for (std::uint32_t number = 1; number <= max_key_retries; ++number) {
        retry.id = query.id + number;
        encode(retry, round.retries[now + query.timeout / (max_key_retries + 2) * (number + 1)]);
    }
}

void KeyRounds::tick(TimePoint now, const Members& members, Output& out) {
    constexpr std::size_t max_burst = 1000;
    for (auto& [ltime, round] : rounds_) {
        const auto later = round.retries.upper_bound(now);
        if (later == round.retries.begin())
            continue;
        for (const Bytes& name : round.silent) {
            const Member* member = members.find(name);
            // A member that was forced to leave in the meantime must not get the key.
            if (name != round.source && member != nullptr && member->status == Status::Alive &&
                out.directs.size() < max_burst) {
                out.directs.push_back({member->endpoint, std::prev(later)->second});
            }
        }
        round.retries.erase(round.retries.begin(), later);
    }
}

TimePoint KeyRounds::next_deadline() const {
    TimePoint deadline = never;
    for (const auto& [ltime, round] : rounds_)
        if (!round.retries.empty())
            deadline = std::min(deadline, round.retries.begin()->first);
    return deadline;
}

bool KeyRounds::add_response(LamportTime ltime, BytesView from, BytesView payload) {
    const auto found = rounds_.find(ltime);
    if (found == rounds_.end())
        return false;
    KeyReport& report = found->second.report;
    auto& silent = found->second.silent;
    const Bytes name(from);
    ++report.responses;
    silent.erase(name);
    if (const auto response = decode_key_response(payload)) {
        tally(name, *response, report);
    } else {
        ++report.errors;
        report.messages[name] = response.error().text;
    }
    return silent.empty();
}

KeyReport KeyRounds::finish(LamportTime ltime) {
    const auto found = rounds_.find(ltime);
    MUSTER_ASSERT(found != rounds_.end());
    KeyReport report = std::move(found->second.report);
    report.silent.assign_range(found->second.silent);
    rounds_.erase(found);
    const auto of_all = [&](std::size_t count) {
        return fmt::format("{}/{} nodes reported ", count, report.members);
    };
    if (report.errors > 0)
        report.error = of_all(report.errors) + "failure";
    else if (!report.silent.empty())
        report.error = of_all(report.members - report.silent.size()) + "success";
    return report;
}

Bytes fit_key_response(KeyResult result, bool list, std::size_t limit,
                       const std::function<bool(BytesView)>& fits) {
    Bytes payload = encoded(result, list);
    if (fits(payload))
        return payload;
    const std::size_t all = result.keys.size();
    result.keys.resize(std::min(limit / bytes_per_key, all));
    while (list && !result.keys.empty()) {
        result.message = fmt::format("truncated key list response, showing first {} of {} keys",
                                     result.keys.size(), all);
        payload = encoded(result, list);
        if (fits(payload))
            return payload;
        result.keys.pop_back();
    }
    while (!fits(payload) && !result.message.empty()) {
        result.message.resize(result.message.size() / 2);
        payload = encoded(result, list);
    }
    return payload;
}

}  // namespace muster::cluster
