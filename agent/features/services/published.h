// What one agent knows about a member's instances beyond their `svc.*` tags. Pure.
//
// The section is fetched and the health bits are gossiped, so the bits may belong to a later
// section. If the layouts are equal, each slot still means the same instance. Otherwise a bit can
// only take an instance down.
#pragma once

#include <vector>

#include "agent/features/services/section.h"

namespace muster::services {

struct Published {
    Section section = {};       // it has no body until a valid one arrives
    SlotBits up = {};           // by the slots of `section`
    bool is_current = false;    // `section` is the one that the member announces
    bool hides_extras = false;  // an instance that `section` lacks may be up
    // While a section is being fetched, the instances that the member offered before it. Those that
    // `section` lacks keep their empty descriptions.
    std::vector<cluster::InstanceName> bare = {};

    // Returns the successor of this value after a change of the member's document.
    Published updated(const data::Document& document) const;
    // Returns true if the description of an instance that `section` lacks is known to be empty.
    bool is_bare(BytesView service, BytesView id) const;
    // Returns the extra instances, sorted by name.
    std::vector<cluster::ServiceTag> extras() const;
};

}  // namespace muster::services
