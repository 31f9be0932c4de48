// Schedule F28 is in docs/internals/election.md.
#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "agent/platform/os/read_file.h"
#include "agent/storage/backup/collect.h"
#include "agent/storage/backup/restore.h"
#include "agent/storage/journal/journal_db.h"
#include "agent/storage/store/data_dir.h"
#include "agent/storage/store/election_file.h"
#include "agent/storage/store/state_db.h"
#include "tests/support/temp_dir.h"
#include "tests/support/voter_file.h"

namespace muster::backup::test {

constexpr election::VoterId old_id{7};
constexpr election::VoterId new_id{8};
constexpr election::LastTerm last_term{election::ClusterId{UINT64_MAX}, 9};

// The backup of a sole voter, taken while its databases are open.
struct BackupFixture {
    BackupFixture() {
        const auto state = store::StateDb::open(source.file("state.db"), 0);
        SnapshotDelta delta;
        delta.state.name = "n1";
        delta.state.advertise = *Endpoint::parse("127.0.0.1", 7946);
        delta.state.last_term = last_term;
        REQUIRE(state->db->save(delta));
        const auto journal = journal::JournalDb::open(source.file("journal.db"), {});
        journal_id = journal->db->id();
        archive.files = {{"state.db", *state->db->copy()}, {"journal.db", *journal->db->copy()}};

        election::HardState voter;
        voter.name = "n1";
        voter.id = voter.voted_for = old_id;
        voter.term = 9;
        voter.record = election::bootstrap_record(election::ClusterId{1}, 1, {});
        voter.record->voters = {{"n1", old_id}};
        const election::AnnexPtr annex = election::Annex::from_rows({"row"});
        voter.record->annex = election::AnnexRef{annex->hash(), annex};
        add_election_state(voter, archive);
        for (const char* name : {"keyring", "member-data", "lock", "member-data.new", "notes"})
            std::ofstream(source.file(name)) << name;
        unknown = *add_remaining_files(source.file("."), archive);
    }

    std::map<std::string, Bytes> target_files() const {
        std::map<std::string, Bytes> files;
        for (const auto& entry : std::filesystem::directory_iterator(target.file(".")))
            files[entry.path().filename()] = *os::read_file(entry.path(), 1U << 20U);
        return files;
    }

    TempDir source;
    TempDir target;
    Archive archive{.member = "n1", .created = 1000, .files = {}};
    std::string journal_id;
    std::vector<std::string> unknown;
};

TEST_CASE_METHOD(BackupFixture, "Backup: it has the listed files, and names the unknown ones") {
    std::vector<std::string> names;
    names.reserve(archive.files.size());
    for (const auto& [name, content] : archive.files)
        names.push_back(name);
    CHECK(names == std::vector<std::string>{"election.annex", "election.state", "journal.db",
                                            "keyring", "member-data", "state.db"});
    CHECK(unknown == std::vector<std::string>{"notes"});
    CHECK(*decode_archive(encode(archive)) == archive);
}

TEST_CASE("Backup: every changed byte, truncation and foreign name is refused") {
    const Bytes intact = encode({"n1", 5, {{"keyring", "secret"}}});
    for (std::size_t at = 0; at < intact.size(); ++at) {
        Bytes changed = intact;
        changed[at] = static_cast<char>(changed[at] ^ 1);
        CHECK_FALSE(decode_archive(changed));
        CHECK_FALSE(decode_archive(intact.substr(0, at)));
    }
    for (const char* name : {"../keyring", "/etc/passwd", "lock", "state.db-wal", ""})
        CHECK_FALSE(decode_archive(encode({"n1", 5, {{name, "x"}}})));
}

TEST_CASE_METHOD(BackupFixture, "Restore: the voter and the journal get new ids (F28)") {
    const Result<Restored> restored = restore(archive, target.file("new/data"), 1500, new_id);
    REQUIRE(restored);
    CHECK(restored->was_voter);
    CHECK(restored->previous.empty());
    const election::HardState voter =
        store::ElectionFile::open(target.file("new/data/election.state"), "n1").found.slot->state;
    CHECK(voter.id == new_id);
    CHECK(voter.term == 9);
    CHECK(voter.term_floor == 9 + (16U << 20U) + 500);
    CHECK(voter.annex()->rows() == std::vector<BytesView>{"row"});
    const auto journal = journal::JournalDb::open(target.file("new/data/journal.db"), {});
    CHECK(journal->warnings.empty());
    CHECK(journal->db->id() != journal_id);
    CHECK(store::StateDb::open(target.file("new/data/state.db"), 0)->snapshot.last_term ==
          last_term);
}

TEST_CASE_METHOD(BackupFixture, "Restore: the previous files are set aside with their logs") {
    for (const char* name : {"state.db-wal", "member-data", "keyring-0123abcd", "notes"})
        std::ofstream(target.file(name)) << "previous";
    const Result<Restored> restored = restore(archive, target.file("."), 1500, new_id);
    REQUIRE(restored);
    for (const char* name : {"/state.db-wal", "/member-data"})
        CHECK(*os::read_file(restored->previous + name, 100) == "previous");
    std::filesystem::remove_all(restored->previous);
    std::map<std::string, Bytes> files = target_files();
    CHECK_FALSE(files.contains("state.db-wal"));
    CHECK(files["member-data"] == "member-data");
    CHECK(files["keyring-0123abcd"] == "previous");
    CHECK(files["notes"] == "previous");
}

TEST_CASE_METHOD(BackupFixture, "Restore: a directory in use or a bad database changes nothing") {
    std::ofstream(target.file("member-data")) << "previous";
    std::optional<Result<store::DataDir>> agent = store::DataDir::lock(target.file("."));
    const std::map<std::string, Bytes> before = target_files();
    CHECK_THAT(restore(archive, target.file("."), 0, new_id).error().text,
               Catch::Contains("is in use"));
    agent.reset();
    archive.files["journal.db"].replace(0, 100, 100, 'x');
    CHECK_THAT(restore(archive, target.file("."), 0, new_id).error().text,
               Catch::Contains("damaged"));
    CHECK(target_files() == before);
}

}  // namespace muster::backup::test
