// The outbox: which hooks are still to be run for which change. Its rows are written with the
// change, in one transaction, so that neither is ever there without the other. Values; pure.
//
// A delivery waits until it is done or, after its last try, dead. The dead are kept to be looked
// at and replayed. What a delivery is of outlives the retention of the history.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/history/change.h"
#include "swim/base/bytes.h"

namespace muster::journal {

// A hook as the outbox knows it.
struct Route {
    std::string hook;       // its name
    std::size_t queue = 0;  // deliveries that may wait; one more is counted, and not kept
    // Whether it is to be run for this change; called on the journal's thread.
    std::function<bool(const history::Change&)> wants;
};
using Routes = std::vector<Route>;
bool has(const Routes& routes, std::string_view hook);

struct Delivery {
    std::string hook;
    std::uint64_t seq = 0;
    // Of the change, for the order: deliveries of one hook with one subject are run one by one.
    history::Kind kind = history::Kind::Start;
    Bytes subject;
    std::int64_t event_ns = 0;  // when the change was seen, since 1970
    unsigned attempts = 0;      // that have failed
    std::int64_t next_ns = 0;   // not to be tried before, since 1970; 0: at once
    // A person wants it run again, whatever the hook's `only` says; until the agent restarts.
    bool asked_for = false;
};

// What became of a delivery. Recording the same twice is harmless.
struct Outcome {
    enum class What : std::uint8_t {
        Done,     // it goes
        Again,    // it is to be tried again: attempts and next_ns
        Dead,     // it is set aside: attempts, status, why and output
        Dropped,  // a dead or waiting one that a person wants gone
        Revived,  // a dead one that a person wants tried again: attempts 0, at once
    };
    std::string hook;
    std::uint64_t seq = 0;
    What what = What::Done;
    unsigned attempts = 0;
    std::int64_t next_ns = 0;
    int status = 0;        // of the last try, as a shell says it
    std::string why = {};  // for a person: "exit status 3", "timed out after 60s"
    Bytes output = {};     // the end of it
    std::int64_t at_ns = 0;
};

// A delivery that was set aside.
struct DeadLetter {
    Delivery delivery;
    int status = 0;
    std::string why;
    Bytes output;            // empty beyond the most_outputs latest
    std::int64_t at_ns = 0;  // when it was
};
inline constexpr std::size_t most_dead_letters = 1000;  // of one hook; the oldest go
inline constexpr std::size_t most_outputs = 100;        // outputs are what takes room

// What a hook's full queue cost it, since it was last told.
struct Overflow {
    std::string hook;
    std::uint64_t lost = 0;
};

// What an append has put into the outbox.
struct Put {
    std::uint64_t newest = 0;  // the last change that is written by now, of this append or before
    std::vector<Delivery> deliveries;
    // Of each hook that lost some by this append its total; 0 before that, if it is being told.
    std::vector<Overflow> overflows;
};

}  // namespace muster::journal
