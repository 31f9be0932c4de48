// DataController serves member data. It delays a read until the selected copies are current, if the
// client asks for that.
#pragma once

#include <list>

#include "agent/features/diagnostics/data_findings.h"
#include "agent/frontends/api/backend/data.h"
#include "agent/frontends/api/backend/status.h"
#include "agent/runtime/data_writer.h"

namespace muster {

class DataController final : public api::DataBackend {
public:
    DataController(const EventLoop& loop, const NodeDriver& driver, DataWriter& writer)
        : loop_(loop), driver_(driver), writer_(writer) {}

    void read(api::DataRequest request, ReadDone done) override;
    void write(Bytes key, std::optional<Bytes> value, WriteDone done) override;

    void tick(TimePoint now);
    TimePoint next_deadline() const;

    api::Stats::mapped_type stats() const;
    diagnostics::DataFacts facts() const;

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
    std::list<Wait> waits_;            // by deadline
    std::uint64_t checked_index_ = 0;  // no wait could end at this index of the view
};

}  // namespace muster
