// A hash index from a name to an entry that is owned elsewhere. Every received update is looked up
// here, and most turn out to be stale. With open addressing, a lookup touches only one memory
// location before the entry itself.
//
// Peers choose the names. Names that were crafted to collide overflow into a tree, so lookups stay
// fast and the table does not grow without bound.
//
// REQUIRES: the bytes of a key stay valid and in place until it is erased from the index.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include <tsl/bhopscotch_map.h>

#include "swim/base/bytes.h"

namespace muster::swim {

template <class Entry>
using NameIndex =
    tsl::bhopscotch_map<BytesView, Entry, std::hash<BytesView>, std::equal_to<>, std::less<>,
                        std::allocator<std::pair<const BytesView, Entry>>,
                        /*NeighborhoodSize=*/30, /*StoreHash=*/true>;

}  // namespace muster::swim
