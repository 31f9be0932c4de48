// Each member owns one document, which has two sections: the description of its service instances,
// and its user's keys and values (docs/internals/data.md). These are the types that readers see.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::data {

inline constexpr std::size_t max_document_size = 64 * 1024;  // both sections, encoded

struct Config {
    // The limit for all other members' documents. Beyond it, users' values are dropped first.
    std::size_t max_cluster_size = 64 * 1024 * 1024;
    Bytes saved = {};  // the last result of Publication::prepare_data() that was stored
};

// An encoded section. The pointer stays the same until the content changes.
using Body = std::shared_ptr<const Bytes>;

enum class State : std::uint8_t {
    None,     // the member publishes no such section
    Current,  // the body is the one that the member announces
    Stale,    // the body is an earlier one
    Missing,  // no body has arrived yet
    Dropped,  // the body does not fit in Config::max_cluster_size
};

struct Section {
    State state = State::None;
    Body body = {};  // set if the state is Current or Stale

    bool is_awaited() const { return state == State::Stale || state == State::Missing; }
    BytesView bytes() const { return body ? BytesView(*body) : BytesView(); }
};

struct Document {
    Section services = {};  // agent/features/services defines its content
    Section values = {};    // read with decode_values()
    Bytes health = {};      // from the member's current tag; the services define its content
};

// Reports that a member's service section was replaced or dropped, or that its health text changed.
struct Change {
    Bytes member;
    Section services_before;
};

// A live member whose document is not current on this agent.
struct Lag {
    Bytes member;
    State services = State::None;
    State values = State::None;
    TimePoint since;    // when the wait began, or a body last arrived
    std::string error;  // why the last request to the member failed, if it did
};

struct Status {
    std::string blocked = {};      // why this agent cannot publish its document, if it has one
    std::size_t local_size = 0;    // of this agent's document
    std::size_t documents = 0;     // members that announce a document, including this one
    std::size_t cluster_size = 0;  // counts towards Config::max_cluster_size
    std::size_t max_cluster_size = 0;
    std::vector<Lag> lagging = {};  // sorted by name
    std::uint64_t fetches = 0;      // requests sent
    std::uint64_t fetches_failed = 0;
    std::uint64_t served = 0;  // requests answered
};

}  // namespace muster::data
