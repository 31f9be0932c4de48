#include "agent/election/once.h"

#include <algorithm>
#include <functional>

namespace muster::election {

std::uint64_t majority_wall(std::vector<std::uint64_t> walls, std::size_t voters) {
    const std::size_t needed = voters / 2 + 1;
    if (walls.size() < needed) {
        return 0;
    }
    std::sort(walls.begin(), walls.end(), std::greater<>());
    return walls[needed - 1];
}

std::uint64_t median_wall(std::vector<std::uint64_t> walls) {
    std::sort(walls.begin(), walls.end(), std::greater<>());
    return walls.empty() ? 0 : walls[(walls.size() - 1) / 2];
}

std::string add_once_key(const OnceKey& key, std::uint64_t wall, std::vector<OnceKey>& table) {
    std::erase_if(table, [wall](const OnceKey& each) { return each.expiry < wall; });
    if (std::any_of(table.begin(), table.end(),
                    [&key](const OnceKey& each) { return each.hash == key.hash; })) {
        return "this key has run";
    }
    if (table.size() >= max_once) {
        return "16 keys are kept, and none has expired: choose a shorter --once period";
    }
    table.push_back(key);
    return "";
}

}  // namespace muster::election
