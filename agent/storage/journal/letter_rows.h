// LetterReader reads a dead letter's change, and the later ones that its replay may have to repeat
// (agent/features/history/overtaking.h). Internal to agent/storage/journal.
//
// A hook's filter may select any of the subject's earlier tags, so this reads the subject's whole
// history. Use it only for a replay.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "agent/features/history/change.h"
#include "agent/storage/store/sqlite.h"

namespace muster::journal {

// REQUIRES: no change is written while it exists, because it reads each subject only once.
class LetterReader {
public:
    struct Letter {
        history::Change change;
        const std::vector<history::Change>* related = nullptr;  // owned by the reader
    };

    explicit LetterReader(store::Database& db) : db_(db) {}

    // Returns false on failure. Leaves `out` empty if the change is not stored.
    bool read(std::uint64_t seq, std::optional<Letter>& out);

private:
    store::Database& db_;
    std::map<std::pair<history::KindBits, Bytes>, std::vector<history::Change>> related_;
};

}  // namespace muster::journal
