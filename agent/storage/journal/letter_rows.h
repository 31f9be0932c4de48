// LetterReader reads a dead letter's change, and the later ones that may have overtaken it
// (agent/features/history/overtaking.h). Internal to agent/storage/journal.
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
