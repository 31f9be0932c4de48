// A hash index from a name to an entry that is owned elsewhere. Every received update is looked up
// here, and most turn out to be stale. With open addressing, a lookup touches only one memory
// location before the entry itself. A bucket holds only the entry's handle and hash, in 16 bytes.
//
// Peers choose the names. Names that were crafted to collide overflow into a tree, so lookups stay
// fast and the table does not grow without bound.
//
// REQUIRES: an entry stays valid and keeps its name until it is erased from the index.
#pragma once

#include <functional>
#include <memory>

#include <tsl/bhopscotch_set.h>

#include "swim/base/bytes.h"

namespace muster::swim {

// `Entry` is a pointer or an iterator, and `NameOf{}(entry)` returns its name. find() and erase()
// accept a name.
template <class Entry, class NameOf>
struct NameIndexTraits {
    static BytesView key(BytesView name) { return name; }
    static BytesView key(const Entry& entry) { return NameOf{}(entry); }

    struct Hash {
        std::size_t operator()(const auto& a) const { return std::hash<BytesView>{}(key(a)); }
    };
    template <class Compare>
    struct ByName {
        using is_transparent = void;
        bool operator()(const auto& a, const auto& b) const { return Compare{}(key(a), key(b)); }
    };
    using Set =
        tsl::bhopscotch_set<Entry, Hash, ByName<std::equal_to<>>, ByName<std::less<>>,
                            std::allocator<Entry>, /*NeighborhoodSize=*/30, /*StoreHash=*/true>;
};

template <class Entry, class NameOf>
using NameIndex = NameIndexTraits<Entry, NameOf>::Set;

}  // namespace muster::swim
