// RemovedLetters watches the dead letters of the hooks that are no longer configured. It logs them,
// and lets them expire in a cluster that has no events.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/features/hooks/spec.h"
#include "agent/storage/journal/journal.h"
#include "swim/base/notice.h"

namespace muster::hooks {

class RemovedLetters {
public:
    RemovedLetters(journal::Journal& journal, LogFn log)
        : journal_(journal), log_(std::move(log)) {}

    // Returns the number of letters of each removed hook that has any.
    std::map<std::string, std::size_t> counts(const std::vector<Spec>& specs) const;
    // Counts `letters` for a hook that was just removed, until the journal has written that.
    void expect(const std::string& hook, std::size_t letters);
    // Call after each write to the journal.
    void on_written(TimePoint now, const std::vector<Spec>& specs);
    // It needs no deadline, because the agent ticks for each probe.
    void tick(TimePoint now);

private:
    journal::Journal& journal_;
    const LogFn log_;
    std::map<std::string, std::size_t> expected_;
    std::map<std::string, std::size_t> logged_;
    TimePoint next_write_ = never;
};

}  // namespace muster::hooks
