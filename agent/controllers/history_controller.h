// HistoryController serves the API's reads of the journal, and the live facts for `muster explain`.
#pragma once

#include "agent/api/backend/history.h"
#include "agent/diagnostics/decrypt_failures.h"
#include "agent/journal/journal.h"
#include "agent/os/clock.h"
#include "agent/runtime/node_driver.h"

namespace muster {

class HistoryController final : public api::HistoryBackend {
public:
    HistoryController(net::Clock& clock, const NodeDriver& driver, Journaling& journal,
                      const Undeciphered& decrypt_failures)
        : clock_(clock), driver_(driver), journal_(journal), decrypt_failures_(decrypt_failures) {}

    void changes(const journal::Question& query,
                 std::function<void(const Result<journal::Page>&)> done) override;
    void members_at(const journal::Moment& when,
                    std::function<void(const Result<journal::PastView>&)> done) override;
    history::Live live(const Bytes& member) const override;

private:
    net::Clock& clock_;
    const NodeDriver& driver_;
    Journaling& journal_;
    const Undeciphered& decrypt_failures_;
};

}  // namespace muster
