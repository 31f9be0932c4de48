// The keys that a member publishes although they were set under another name. This happens when a
// disk is cloned, and when a host is renamed. Pure.
#pragma once

#include <set>

#include "swim/base/bytes.h"

namespace muster::data {

struct Inheritance {
    Bytes owner = {};  // the name under which the keys were set
    std::set<Bytes> keys = {};

    Bytes save() const;  // empty if there are no keys
    static Inheritance restore(BytesView saved);
};

}  // namespace muster::data
