// Puller decides when and from whom to pull the shared settings. Pure.
//
// A member that shows another root than ours is asked until it has answered or the roots match. If
// it fails, every second request goes to another member that has shown a root.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "swim/base/bytes.h"
#include "swim/base/random.h"
#include "swim/base/time.h"

namespace muster::kv {

struct Pull {
    Bytes peer;   // whom to ask
    Bytes cause;  // whose root is wanted
    std::uint64_t root = 0;
};

class Puller {
public:
    explicit Puller(Random random) : random_(random) {}

    // Records that a live member shows this root. `members` is the size of the cluster.
    void observe(TimePoint now, const Bytes& member, std::uint64_t root, std::size_t members);
    // Records that a member is no longer live. Others are still asked for its root a few times.
    void lose(const Bytes& member);
    // Adds a member that has shown no root, but can be asked instead of one that does not answer.
    void add_relay(const Bytes& member) { peers_[member].is_live = true; }

    // Returns a pull that is due. Report its end with finish().
    std::optional<Pull> next(TimePoint now, std::uint64_t own_root);
    // `error` is empty if the peer has answered.
    void finish(TimePoint now, const Pull& pull, const std::string& error);
    TimePoint next_deadline() const;

    // Returns since when the oldest wanted root has been missing, or `never`.
    TimePoint waiting_since() const;
    const std::string& last_error() const { return last_error_; }

private:
    struct Peer {
        bool is_live = true;
        std::uint64_t root = 0;
        TimePoint wanted_since = never;
        TimePoint due = never;
        unsigned misses = 0;
        bool is_running = false;
    };

    const Bytes* choose_other(const Bytes& member);

    Random random_;
    std::map<Bytes, Peer> peers_;
    std::size_t running_ = 0;
    std::string last_error_;
};

}  // namespace muster::kv
