// Opens the input as a persisted file. The first byte selects a keyring (even), state.db (1 mod 4)
// or journal.db (3 mod 4). The file must load or be rejected with an error. Data written over it
// must be readable.
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>

#include "agent/storage/journal/journal_db.h"
#include "agent/storage/store/keyring_file.h"
#include "agent/storage/store/state_db.h"
#include "swim/base/assert.h"
#include "tests/support/temp_dir.h"

using namespace muster;

namespace {

void keyring(BytesView content) {
    const TempDir directory(std::filesystem::temp_directory_path());
    const std::string path = directory.put("keyring", content);
    const Result<swim::Keyring> read = store::load_keyring(path);
    if (!read) {
        MUSTER_ASSERT(!read.error().text.empty());
        return;
    }
    MUSTER_ASSERT(store::save_keyring(path, *read));
    const Result<swim::Keyring> again = store::load_keyring(path);
    MUSTER_ASSERT(again && again->keys().size() == read->keys().size());
}

void state(BytesView content) {
    const TempDir directory(std::filesystem::temp_directory_path());
    const std::string path = directory.put("state.db", content);
    {
        const Result<store::StateDb::Opened> opened = store::StateDb::open(path, 0);
        if (!opened) {
            MUSTER_ASSERT(!opened.error().text.empty());
            return;
        }
        SnapshotDelta change;
        change.full = true;
        change.state.name = "n1";
        change.state.incarnation = 7;
        change.state.advertise = *Endpoint::from_bytes({"\x0a\x00\x00\x01", 4}, 7946);
        cluster::SavedMember& other = change.state.members.emplace_back();
        other.name = "n2";
        other.endpoint = *Endpoint::from_bytes({"\x0a\x00\x00\x02", 4}, 7946);
        other.status = cluster::Status::Failed;
        // The save may fail on corruption that SQLite detects late, but it must give a reason.
        if (auto result = opened->db->save(change); !result) {
            MUSTER_ASSERT(!result.error().text.empty());
            return;
        }
    }
    const Result<store::StateDb::Opened> again = store::StateDb::open(path, 0);
    MUSTER_ASSERT(again && again->warnings.empty() && !again->failure);
    MUSTER_ASSERT(again->snapshot.name == "n1" && again->snapshot.incarnation == 7);
    MUSTER_ASSERT(again->snapshot.members.size() == 1 && again->snapshot.members[0].name == "n2");
}

void journal_db(BytesView content) {
    const TempDir directory(std::filesystem::temp_directory_path());
    const std::string path = directory.put("journal.db", content);
    journal::Batch batch;
    history::Change& change = batch.changes.emplace_back();
    change.kind = history::Kind::Conflict;
    change.subject = "n2";
    std::uint64_t seq = 0;
    {
        const Result<journal::JournalDb::Opened> opened = journal::JournalDb::open(path, {});
        if (!opened) {
            MUSTER_ASSERT(!opened.error().text.empty());
            return;
        }
        // If SQLite detects corruption only now, the file is set aside with a reason and replaced.
        Result<history::AppendResult> put = opened->db->append(batch);
        if (!put) {
            MUSTER_ASSERT(!put.error().text.empty());
            put = opened->db->append(batch);
        }
        if (!put) {  // an unwritable file is set aside only if it is corrupt
            MUSTER_ASSERT(!put.error().text.empty());
            return;
        }
        seq = put->newest;
    }
    const Result<journal::JournalDb::Opened> again = journal::JournalDb::open(path, {});
    MUSTER_ASSERT(again && !again->failure);
    history::Query question;
    question.from = seq;
    const Result<history::Page> page = again->db->read(question);
    MUSTER_ASSERT(page && !page->changes.empty() && page->changes.front().subject == "n2");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    if (size == 0)
        return 0;
    const BytesView content(reinterpret_cast<const char*>(bytes) + 1, size - 1);
    if (bytes[0] % 2 == 0)
        keyring(content);
    else if (bytes[0] % 4 == 3)
        journal_db(content);
    else
        state(content);
    return 0;
}
