// OvertakenLetters counts each hook's overtaken dead letters ahead of time, because `muster doctor`
// must not wait for the disk. It reads nothing while there are no dead letters.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "agent/features/hooks/spec.h"
#include "agent/storage/journal/journal.h"

namespace muster::hooks {

class OvertakenLetters {
public:
    explicit OvertakenLetters(journal::Journal& journal) : journal_(journal) {}

    // Counts again if the journal has changed, at most every few seconds.
    void tick(TimePoint now, const std::vector<Spec>& specs);
    std::size_t count(const std::string& hook) const;

private:
    journal::Journal& journal_;
    std::map<std::string, std::size_t> counts_;
    std::pair<std::uint64_t, std::size_t> counted_;  // the newest change, and the number of letters
    TimePoint next_count_ = TimePoint::min();        // `never` during a read
};

}  // namespace muster::hooks
