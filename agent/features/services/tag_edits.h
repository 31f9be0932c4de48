// The changes that an operator has made to an instance's tags. They apply on top of the declared
// tags, so they survive a reload and a new registration. Pure.
#pragma once

#include <span>
#include <vector>

#include "swim/base/bytes.h"

namespace muster::services {

struct TagEdits {
    std::vector<Bytes> added = {};
    std::vector<Bytes> removed = {};

    // Records a further change. An edit that only restores `declared` is dropped.
    void edit(std::span<const Bytes> declared, std::span<const Bytes> add,
              std::span<const Bytes> remove);
    std::vector<Bytes> applied_to(std::vector<Bytes> declared) const;

    bool empty() const { return added.empty() && removed.empty(); }
    bool operator==(const TagEdits&) const = default;
};

}  // namespace muster::services
