// Finds by its name what somebody else owns. Every statement that is heard is looked up here, most
// of them for nothing: with open addressing that touches one place in memory before the entry
// itself.
//
// Names are whatever others say. Those that somebody has made to hash alike go to a tree: they are
// found nearly as fast, and the table does not grow without end to part them.
//
// REQUIRES: a name stays where it is until it is erased, from here first.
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
