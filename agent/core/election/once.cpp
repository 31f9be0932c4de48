#include "agent/core/election/once.h"

#include <algorithm>
#include <functional>

namespace muster::election {

namespace {

constexpr char once_table_full_error[] =
    "all 16 --once slots are in use until a key expires: set --lasts just above each job's "
    "interval (the default is 24h)";

}  // namespace

Result<void> validate_once_expiry(std::uint64_t expiry, std::uint64_t wall) {
    if (expiry < wall) {
        return Error{
            "field Expiry is in the past: it is a time in seconds since 1970, not a duration",
            ErrorCode::InvalidExpiry};
    }
    if (expiry > max_once_expiry) {
        return Error{
            "field Expiry is after the year 9999: it is a time in seconds since 1970, not in "
            "milliseconds",
            ErrorCode::InvalidExpiry};
    }
    return {};
}

std::uint64_t majority_wall(std::vector<std::uint64_t> walls, std::size_t voters) {
    const std::size_t needed = voters / 2 + 1;
    if (walls.size() < needed)
        return 0;
    std::ranges::sort(walls, std::greater<>());
    return walls[needed - 1];
}

std::uint64_t median_wall(std::vector<std::uint64_t> walls) {
    std::ranges::sort(walls, std::greater<>());
    return walls.empty() ? 0 : walls[(walls.size() - 1) / 2];
}

Result<void> add_once_key(const OnceKey& key, std::uint64_t wall, std::vector<OnceKey>& table) {
    std::erase_if(table, [wall](const OnceKey& each) {
        return each.expiry < wall || each.expiry > max_once_expiry;
    });
    if (std::ranges::contains(table, key.hash, &OnceKey::hash))
        return Error{"this key was already used", ErrorCode::KeyUsed};
    if (table.size() >= max_once)
        return Error{once_table_full_error};
    table.push_back(key);
    return {};
}

}  // namespace muster::election
