#include "agent/features/locks/snapshot.h"

#include <tuple>
#include <utility>

namespace muster::locks {

namespace {

constexpr std::uint32_t pages_per_window = 16;

}  // namespace

bool is_after(const MirrorPage& page, const Epoch& epoch, ChangeNumber number) {
    return page.epoch.cluster != epoch.cluster ||
           std::tie(epoch.term, epoch.index, number) <
               std::tie(page.epoch.term, page.epoch.index, page.number);
}

TableSnapshot::TableSnapshot(Epoch epoch, ChangeNumber number, std::uint64_t nonce,
                             const FinalTable& table) {
    std::vector<std::vector<TableEntry>> parts = split_into_pages(table.entries);
    const auto total = static_cast<std::uint32_t>(parts.size());
    for (std::uint32_t i = 0; i < total; ++i)
        add({epoch, number, nonce, i, total, table.grace, std::move(parts[i])});
}

std::vector<MirrorPage> TableSnapshot::window(std::uint32_t first) const {
    std::vector<MirrorPage> pages;
    for (auto each = pages_.lower_bound(first);
         each != pages_.end() && each->first / pages_per_window == first / pages_per_window;
         ++each) {
        pages.push_back(each->second);
    }
    return pages;
}

bool TableSnapshot::add(MirrorPage page) {
    if (is_after(page, epoch_, number_)) {
        *this = {};
        epoch_ = page.epoch;
        number_ = page.number;
        total_ = page.total;
    }
    const std::uint32_t index = page.index;
    if (page.epoch != epoch_ || page.number != number_ || page.total != total_ ||
        !pages_.emplace(index, std::move(page)).second) {
        return false;
    }
    const std::uint32_t windows = first_missing_ / pages_per_window;
    while (pages_.contains(first_missing_))
        ++first_missing_;
    return complete() || first_missing_ / pages_per_window > windows;
}

FinalTable TableSnapshot::table() const {
    FinalTable whole{pages_.begin()->second.grace, {}};
    for (const auto& [index, page] : pages_)
        whole.entries.append_range(page.entries);
    return whole;
}

}  // namespace muster::locks
