// DataDriver connects member data (agent/features/data) to the member table and the gossip streams.
// It fetches the documents that members announce, and serves those that this node has. Pure.
#pragma once

#include <map>
#include <string>

#include "agent/core/cluster/cluster.h"
#include "agent/core/node/effects.h"
#include "agent/features/data/fetcher.h"
#include "agent/features/data/publisher.h"
#include "agent/features/data/replicas.h"
#include "swim/swim.h"

namespace muster {

class DataDriver {
public:
    DataDriver(const Bytes& self, std::size_t max_size, const data::Publisher& publisher,
               swim::Swim& swim, cluster::Cluster& cluster, Random random);

    // Call when a member's entry in the table has changed or was erased.
    void update_member(TimePoint now, const Bytes& name);
    // These return false if the stream has nothing to do with member data.
    bool receive_stream(TimePoint now, swim::StreamId id, const swim::StreamMessage& message,
                        Effects& effects);
    bool stream_failed(TimePoint now, swim::StreamId id, const std::string& error);
    // Reports changes and sends the requests that are due. Call at the end of every input.
    void poll(TimePoint now, Effects& effects);
    TimePoint next_deadline() const { return fetcher_.next_deadline(); }

    const data::Document* find(BytesView name) const { return replicas_.find(name); }
    // Fills all fields except those about this node's own document.
    data::Status status(TimePoint now) const;
    void check() const;

private:
    Bytes serve(BytesView payload);
    void receive_response(TimePoint now, swim::StreamId id, BytesView payload);
    void send(data::Fetch fetch, Effects& effects);

    const Bytes self_;
    const data::Publisher& publisher_;
    swim::Swim& swim_;
    cluster::Cluster& cluster_;
    data::Replicas replicas_;
    data::Fetcher fetcher_;
    std::map<swim::StreamId, data::Fetch> streams_;
    data::Status counters_;
};

}  // namespace muster
