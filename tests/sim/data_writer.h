// DataWriter writes and deletes member data on random hosts in the background of a storm.
#pragma once

#include <chrono>
#include <string>

#include "agent/sim/world.h"

namespace muster::sim {

class DataWriter {
public:
    // A third of the seeds publish nothing. REQUIRES: `world` has a host whenever it runs, and does
    // not run after this object is destroyed.
    explicit DataWriter(World& world) : world_(world), random_(world.seed() ^ 0xDA7AU) {
        if (random_.below(3) != 0)
            schedule();
    }
    DataWriter(const DataWriter&) = delete;
    DataWriter& operator=(const DataWriter&) = delete;

    void stop() { is_stopped_ = true; }

private:
    void schedule() {
        world_.after(random_.below(Duration(std::chrono::seconds(6))), [this] { write(); });
    }

    void write() {
        if (is_stopped_)
            return;
        const auto host = static_cast<HostId>(random_.below(world_.size()));
        data::Values values;
        for (std::uint64_t keys = random_.below(4); keys > 0; --keys)
            values[std::to_string(keys)] = Bytes(random_.below(1000), 'v');
        if (world_.running(host)) {
            const Result<void> written = world_.set_data(host, values);
            MUSTER_ASSERT(written.has_value());
        }
        schedule();
    }

    World& world_;
    Random random_;
    bool is_stopped_ = false;
};

}  // namespace muster::sim
