// Many join through us at once: each is told directly of those who came after it
// (docs/detection.md, "Newcomers are introduced").
//
// Our answer to its join held all who came before. Of the rest it would learn by gossip, which is
// at its slowest just then, while we know them all and see when they stop coming. What is sent are
// plain alive messages, which any memberlist takes; nothing depends on their arrival.
//
// Invariant: of two newcomers the earlier is told of the later once at most, so that all of this is
// no more statements than our answers to their joins were. Pure.
#pragma once

#include <cstddef>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/time.h"
#include "swim/config.h"
#include "swim/member_table.h"
#include "swim/output.h"
#include "swim/sender.h"

namespace muster::swim {

class Introductions {
public:
    Introductions(const Config& config, const MemberTable& table, Sender& sender)
        : config_(config), table_(table), sender_(sender) {}

    // It has joined through us, knowing nobody, and has our whole table now.
    void joined(TimePoint now, BytesView name);

    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const { return due_; }

private:
    struct Newcomer {
        Bytes name;
        std::size_t knows = 0;  // of so many of the newcomers, from the first on
    };

    // Null if it is not alive any more, or in doubt.
    const Member* present(const Newcomer& newcomer) const;
    // Sends it one packet of those whom it does not know. False if none of them is left to tell of.
    bool tell(Newcomer& newcomer, Output& out);

    const Config& config_;
    const MemberTable& table_;
    Sender& sender_;
    std::vector<Newcomer> newcomers_;  // of one crowd, in the order in which they came
    TimePoint last_;                   // when the last of them did
    Duration lull_{};                  // so long nobody must have come before they are told
    TimePoint due_ = never;
};

}  // namespace muster::swim
