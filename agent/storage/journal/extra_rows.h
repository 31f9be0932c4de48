// ExtraRows stores each member's extra instances as the journal last saw them, so that their events
// alternate across restarts. The table is created on first use, outside the versioned schema.
#pragma once

#include <optional>

#include "agent/storage/store/sqlite.h"

namespace muster::journal {

// REQUIRES: it is used within one transaction. The methods return false on failure.
class ExtraRows {
public:
    explicit ExtraRows(store::Database& db) : db_(db) {}

    // `extras` is a result of history::encode_extras(), and is empty if there are none.
    bool read(BytesView member, Bytes& extras);
    bool write(BytesView member, BytesView extras);

private:
    store::Database& db_;
    std::optional<bool> has_table_;
};

}  // namespace muster::journal
