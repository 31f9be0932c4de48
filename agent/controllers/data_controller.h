// DataController serves member data. It delays a read until the selected copies are current, if the
// client asks for that.
#pragma once

#include <list>

#include "agent/controllers/status_source.h"
#include "agent/features/data/inheritance.h"
#include "agent/frontends/api/backend/data.h"
#include "agent/runtime/data_writer.h"
#include "agent/storage/store/snapshotter.h"

namespace muster {

class DataController final : public api::DataBackend, public StatusSource {
public:
    DataController(const EventLoop& loop, const NodeDriver& driver, DataWriter& writer,
                   store::Snapshotter& snapshotter)
        : loop_(loop), driver_(driver), writer_(writer), snapshotter_(snapshotter) {}

    // Notes which of the stored keys were set under another name.
    void restore(const NodeConfig& node);

    void read(api::DataRequest request, ReadDone done) override;
    void write(Bytes key, std::optional<Bytes> value, WriteDone done) override;

    void tick(TimePoint now);
    TimePoint next_deadline() const;

    void add_stats(api::Stats& stats) const override;
    void add_findings(diagnostics::Report& report) const override;

private:
    struct Wait {
        api::DataRequest request;
        ReadDone done;
        TimePoint deadline;
    };

    std::vector<MemberView> selected_members(const api::DataRequest& request) const;
    bool awaits_data(const api::DataRequest& request) const;
    Result<api::DataReply> page(const api::DataRequest& request) const;

    const EventLoop& loop_;
    const NodeDriver& driver_;
    DataWriter& writer_;
    store::Snapshotter& snapshotter_;
    data::Inheritance inherited_;
    std::list<Wait> waits_;            // by deadline
    std::uint64_t checked_index_ = 0;  // no wait could end at this index of the view
};

}  // namespace muster
