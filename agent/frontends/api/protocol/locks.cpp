#include "agent/frontends/api/protocol/locks.h"

#include <algorithm>
#include <chrono>

#include "swim/base/hex.h"
#include "swim/base/integers.h"

namespace muster::api {

namespace {

constexpr std::size_t job_id_digits = 12;
constexpr std::uint64_t max_age_ms = Duration::max() / std::chrono::milliseconds(1);

// Returns nullopt unless `text` is empty or has 16 hex digits.
std::optional<election::ClusterId> parse_cluster_id(BytesView text) {
    if (text.empty())
        return election::no_cluster;
    const auto number = parse_integer<std::uint64_t>(text, 16);
    if (text.size() != 16 || !number)
        return std::nullopt;
    return election::ClusterId{*number};
}

bool is_whole_seconds(Duration time, Duration min, Duration max) {
    return time >= min && time <= max && time % std::chrono::seconds(1) == Duration::zero();
}

}  // namespace

// The numbers are checked here, before to_hold() narrows them.
Result<void> LockRequest::validate() const {
    if (limit > locks::max_limit)
        return Error{"field Limit: expected 1 to 256, got " + std::to_string(limit)};
    if (ttl != Duration::zero() &&
        !is_whole_seconds(ttl, std::chrono::milliseconds(locks::min_ttl_ms),
                          std::chrono::milliseconds(locks::max_ttl_ms))) {
        return Error{"field Ttl: expected 2 to 60 whole seconds, in nanoseconds, got " +
                     std::to_string(ttl.count())};
    }
    if (slot >= locks::max_limit)
        return Error{"field Slot: expected 0 to 255, got " + std::to_string(slot)};
    if (!parse_cluster_id(cluster))
        return Error{"field ClusterID: expected the 16 hex digits of the last reply"};
    if (token != 0 && cluster.empty()) {
        return Error{
            "field ClusterID is missing: send it together with Token, as in the last reply"};
    }
    return locks::validate(to_hold());
}

locks::Hold LockRequest::to_hold() const {
    return {.name = name,
            .id = id,
            .limit = static_cast<std::uint32_t>(std::max<std::uint64_t>(limit, 1)),
            .ttl_ms = static_cast<std::uint32_t>(ttl / std::chrono::milliseconds(1)),
            .wait = wait,
            .place = place,
            .token = token,
            .slot = static_cast<std::uint32_t>(slot),
            .cluster = parse_cluster_id(cluster).value_or(election::no_cluster)};
}

Result<void> LockReleaseRequest::validate() const {
    return locks::validate(locks::Release{name, id});
}

Result<void> LockUnkeepRequest::validate() const {
    return locks::validate(locks::Unkeep{name, member, token});
}

Result<void> JobClaimRequest::validate() const {
    if (!is_whole_seconds(every, std::chrono::seconds(locks::min_period_s),
                          std::chrono::seconds(locks::max_period_s))) {
        return Error{
            "field Every: expected 1 minute to 366 days in whole seconds, in nanoseconds, got " +
            std::to_string(every.count())};
    }
    if (start == 0)
        return Error{"field Start is missing (the start of the period, in seconds since 1970)"};
    return locks::validate(to_claim());
}

locks::ClaimJob JobClaimRequest::to_claim() const {
    return {name, id, start, static_cast<std::uint64_t>(every / std::chrono::seconds(1))};
}

Result<void> JobFinishRequest::validate() const {
    if (!exit_code || *exit_code > UINT8_MAX)
        return Error{"field ExitCode: expected 0 for a success, or 1 to 255 for a failure"};
    return claim.validate();
}

locks::ClaimJob JobFinishRequest::to_claim() const {
    locks::ClaimJob finished = claim.to_claim();
    finished.exit_code = static_cast<std::uint8_t>(*exit_code);
    return finished;
}

Result<void> LockRevokeRequest::validate() const {
    return locks::validate(locks::Revoke{name, token});
}

Result<void> JobRemoveRequest::validate() const {
    if (name.empty() == id.empty())
        return Error{"either the job's name or its ID is required, but not both"};
    const locks::RemoveJob removal = to_removal();
    if (name.empty() && removal.hash == 0)
        return Error{"a job's ID has 12 hex digits (see `muster jobs`)"};
    return locks::validate(removal);
}

locks::RemoveJob JobRemoveRequest::to_removal() const {
    const std::uint64_t hash = parse_integer<std::uint64_t>(id, 16).value_or(0);
    return {name, id.size() == job_id_digits ? hash : 0, token};
}

Result<void> LocksRequest::validate() const {
    return locks::validate(locks::List{name});
}

LocksReply LocksReply::of(const std::vector<muster::locks::Entry>& entries) {
    using muster::locks::State;
    LocksReply reply;
    for (const muster::locks::Entry& entry : entries) {
        if (reply.locks.empty() || reply.locks.back().name != entry.name)
            reply.locks.push_back({.name = entry.name, .limit = entry.limit});
        LockInfo& lock = reply.locks.back();
        std::optional<Duration> age;
        if (entry.age_ms)
            age = std::chrono::milliseconds(std::min(*entry.age_ms, max_age_ms));
        if (entry.state == State::Waiting) {
            lock.waiters.push_back({entry.member, entry.place, age});
            continue;
        }
        lock.limit = std::min<std::uint64_t>(lock.limit, entry.limit);
        lock.holders.push_back({.member = entry.member,
                                .slot = entry.slot,
                                .token = entry.token,
                                .ttl = std::chrono::milliseconds(entry.ttl_ms),
                                .kept = entry.state == State::Kept,
                                .age = age,
                                .revoked = entry.revoked});
    }
    return reply;
}

Bytes job_id(std::uint64_t hash) {
    return hex16(hash).substr(16 - job_id_digits);
}

JobsReply JobsReply::of(const std::vector<locks::JobEntry>& entries) {
    const auto to_ns = [](std::uint64_t seconds) {
        return static_cast<std::int64_t>(seconds * 1'000'000'000);
    };
    JobsReply reply;
    for (const locks::JobEntry& entry : entries) {
        reply.jobs.push_back({job_id(entry.hash), entry.name, entry.member, to_ns(entry.start),
                              to_ns(entry.end), entry.exit_code});
    }
    std::ranges::stable_sort(reply.jobs, [](const JobInfo& a, const JobInfo& b) {
        return !a.name.empty() && (b.name.empty() || a.name < b.name);
    });
    return reply;
}

}  // namespace muster::api
