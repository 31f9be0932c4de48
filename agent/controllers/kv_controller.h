// KvController serves the shared settings, and records their changes in the history.
#pragma once

#include <set>

#include "agent/controllers/kv_confirmer.h"
#include "agent/controllers/status_source.h"
#include "agent/frontends/api/backend/kv.h"
#include "agent/runtime/kv_writer.h"
#include "agent/storage/journal/journal.h"
#include "swim/base/token_bucket.h"

namespace muster {

class KvController final : public api::KvBackend, public StatusSource {
public:
    KvController(EventLoop& loop, const NodeDriver& driver, KvWriter& writer,
                 KvConfirmer& confirmer, journal::Journal& journal)
        : loop_(loop), driver_(driver), writer_(writer), confirmer_(confirmer), journal_(journal) {}

    // Records a change if the previous run stored settings that the history lacks.
    void start();
    void on_changed(const std::vector<Bytes>& keys) { changed_.insert_range(keys); }
    void tick(TimePoint now);
    TimePoint next_deadline() const { return changed_.empty() ? never : events_.next_token(); }

    Result<api::KvGetReply> get(const api::KvGetRequest& request) const override;
    Result<api::KvListReply> list(const api::KvListRequest& request) const override;
    Result<api::KvStatusReply> status(const api::KvStatusRequest& request) const override;
    void put(const api::KvPutRequest& request, Client client, Done done) override;
    void remove(const api::KvDeleteRequest& request, Client client, Done done) override;

    void add_stats(api::Stats& stats) const override;
    void add_findings(diagnostics::Report& report) const override;

private:
    void write(std::vector<Bytes> keys, std::optional<Bytes> value, Duration wait, Client client,
               Done done);
    void record_change();
    Duration behind_for() const;

    EventLoop& loop_;
    const NodeDriver& driver_;
    KvWriter& writer_;
    KvConfirmer& confirmer_;
    journal::Journal& journal_;
    std::set<Bytes> changed_;  // since the last event
    TokenBucket events_{std::chrono::milliseconds(250), 4};
};

}  // namespace muster
