#include "cli/top/model.h"

#include <algorithm>
#include <utility>

namespace muster::cli {

void Past::take(api::ReadChange change) {
    changes_.push_back(std::move(change));
    if (changes_.size() > most)
        changes_.pop_front();
}

std::map<Bytes, unsigned> Past::failures(std::int64_t since_ns) const {
    std::map<Bytes, unsigned> counts;
    for (const api::ReadChange& change : changes_) {
        if (change.event == "member-failed" && change.wall_ns >= since_ns)
            ++counts[change.subject];
    }
    return counts;
}

const api::ReadChange* Past::suspicion(BytesView member) const {
    const auto last =
        std::find_if(changes_.rbegin(), changes_.rend(), [&](const api::ReadChange& change) {
            return is_of_member(change) && change.subject == member;
        });
    return last != changes_.rend() && last->event == "member-suspect" ? &*last : nullptr;
}

Bytes Facts::node() const {
    const auto self = std::find_if(members.members.begin(), members.members.end(),
                                   [](const api::ReadMember& each) { return each.self == true; });
    return self != members.members.end() ? self->name : coordinates.self;
}

}  // namespace muster::cli
