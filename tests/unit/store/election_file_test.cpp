// Tests that election.state keeps every acknowledged write through crashes and disk faults.
// Schedule F22 is in docs/internals/election.md.
#include "agent/storage/store/election_file.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <filesystem>
#include <fstream>

#include "tests/support/temp_dir.h"
#include "tests/support/voter_file.h"
#include "tests/unit/store/full_disk.h"

namespace {
off_t unreadable_at = -1;
}

// Replaces libc's pread(), and fails with EIO at the offset `unreadable_at`.
extern "C" ssize_t pread_or_fail(int fd, void* bytes, size_t size, off_t at) __asm__("pread");
ssize_t pread_or_fail(int fd, void* bytes, size_t size, off_t at) {
    if (at == unreadable_at) {
        errno = EIO;
        return -1;
    }
    return syscall(SYS_pread64, fd, bytes, size, at);
}

namespace muster::store {
namespace {

using election::HardState;
using election::slot_size;

HardState state(election::Term term) {
    HardState state;
    state.name = "n1";
    state.id = election::VoterId{7};
    state.term = term;
    state.longest_promise_ms = 817;
    return state;
}

ElectionFile::Opened open_election_file(const TempDir& directory, BytesView name = "n1") {
    return ElectionFile::open(directory.file("election.state"), name);
}

// Overwrites bytes of the file, as a torn write or a bad sector does.
void damage(const TempDir& directory, std::size_t at, std::size_t size) {
    std::fstream file(directory.file("election.state"),
                      std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(at));
    file << std::string(size, '\x5a');
    REQUIRE(file.good());
}

TEST_CASE("ElectionFile: a new file is preallocated and holds no state") {
    const TempDir directory;
    CHECK_FALSE(ElectionFile::exists(directory.file("election.state")));
    const auto opened = open_election_file(directory);
    CHECK_FALSE(opened.failure);
    CHECK_FALSE(opened.found.slot);
    CHECK(opened.found.problem.empty());
    struct stat found{};
    REQUIRE(stat(directory.file("election.state").c_str(), &found) == 0);
    CHECK(found.st_size == 2 * slot_size);
    CHECK((found.st_mode & 0777U) == 0600);
}

TEST_CASE("ElectionFile: writes are synchronous") {
    const TempDir directory;
    const auto opened = open_election_file(directory);
    int flags = 0;
    for (const auto& each : std::filesystem::directory_iterator("/proc/self/fd")) {
        std::error_code gone;
        if (std::filesystem::read_symlink(each, gone) == directory.file("election.state"))
            flags = fcntl(std::stoi(each.path().filename()), F_GETFL);
    }
    CHECK((flags & O_DSYNC) != 0);
}

TEST_CASE("ElectionFile: both slots hold the written state after a restart") {
    const TempDir directory;
    REQUIRE(open_election_file(directory).file->write(1, election::encode_slot(state(4), 9)));
    const auto again = open_election_file(directory);
    REQUIRE(again.found.slot);
    CHECK(again.found.in_both_slots);
    CHECK(again.found.slot->counter == 9);
    CHECK(again.found.slot->state == state(4));
}

TEST_CASE("ElectionFile: survives and reports one torn or corrupt slot (F22)") {
    const std::size_t bad = GENERATE(0U, 1U);
    const std::size_t where = GENERATE(0U, 20U, 100U, 4095U);
    const TempDir directory;
    REQUIRE(open_election_file(directory).file->write(0, election::encode_slot(state(4), 9)));
    damage(directory, bad * slot_size + where, 1);
    const auto again = open_election_file(directory);
    REQUIRE(again.found.slot);
    CHECK(again.found.slot->state == state(4));
    CHECK_FALSE(again.found.in_both_slots);
    CHECK(again.found.stale_slot == bad);
    CHECK_FALSE(again.found.problem.empty());
}

TEST_CASE("ElectionFile: uses the other slot if one is unreadable") {
    const std::size_t bad = GENERATE(0U, 1U);
    const TempDir directory;
    REQUIRE(open_election_file(directory).file->write(0, election::encode_slot(state(4), 9)));
    for (int starts = 0; starts < 2; ++starts) {
        unreadable_at = static_cast<off_t>(bad * slot_size);
        const auto again = open_election_file(directory);
        unreadable_at = -1;
        REQUIRE(again.found.slot);
        CHECK(again.found.slot->state == state(4));
        CHECK(again.found.stale_slot == bad);
        CHECK_FALSE(again.found.problem.empty());
    }
}

TEST_CASE("ElectionFile: two corrupt slots are reported and reset the voter") {
    const TempDir directory;
    REQUIRE(open_election_file(directory).file->write(0, election::encode_slot(state(4), 9)));
    damage(directory, 50, 1);
    damage(directory, slot_size + 50, 1);
    const auto again = open_election_file(directory);
    CHECK_FALSE(again.found.slot);
    CHECK(again.found.problem.contains("new voter id"));
    CHECK_FALSE(again.failure);
}

TEST_CASE("ElectionFile: ignores state that belongs to another node") {
    const TempDir directory;
    REQUIRE(open_election_file(directory).file->write(0, election::encode_slot(state(4), 9)));
    const auto again = open_election_file(directory, "n2");
    CHECK_FALSE(again.found.slot);
    CHECK(again.found.problem.contains("belongs to node \"n1\""));
}

// Simulates a crash at several offsets within the two slot writes. Later bytes keep their old
// values.
TEST_CASE("ElectionFile: a torn write leaves the old or the new state") {
    const std::size_t first = GENERATE(0U, 1U);
    const std::size_t written = GENERATE(0U, 1U, 30U, 4095U, 4096U, 4097U, 4130U, 8191U, 8192U);
    const TempDir directory;
    REQUIRE(open_election_file(directory).file->write(0, election::encode_slot(state(4), 9)));
    const Bytes next = election::encode_slot(state(5), 10);
    {
        std::fstream file(directory.file("election.state"),
                          std::ios::in | std::ios::out | std::ios::binary);
        for (std::size_t done = 0; done < written; ++done) {
            const std::size_t slot = done < slot_size ? first : 1 - first;
            file.seekp(static_cast<std::streamoff>(slot * slot_size + done % slot_size));
            file.put(next[done % slot_size]);
        }
        REQUIRE(file.good());
    }
    const auto again = open_election_file(directory);
    REQUIRE(again.found.slot);
    const bool whole = again.found.slot->state == state(5);
    CHECK((whole || again.found.slot->state == state(4)));
    CHECK((whole || written < 2 * slot_size));
    CHECK((!whole || written >= slot_size - 4));  // the checksum is at the slot's end
    CHECK((written != 2 * slot_size || again.found.in_both_slots));
}

TEST_CASE("ElectionFile: SIGKILL during a write loses no acknowledged state") {
    const TempDir directory;
    REQUIRE(open_election_file(directory).file->write(0, election::encode_slot(state(1), 1)));
    int progress[2];
    REQUIRE(pipe(progress) == 0);
    const pid_t child = fork();
    if (child == 0) {
        auto opened = open_election_file(directory);
        for (unsigned char term = 2;; ++term) {
            if (!opened.file->write(0, election::encode_slot(state(term), term)))
                _exit(1);
            (void)!write(progress[1], &term, 1);
            if (term == 250)
                pause();
        }
    }
    unsigned char stored = 0;
    while (stored < 40)
        REQUIRE(read(progress[0], &stored, 1) == 1);
    kill(child, SIGKILL);
    int status = 0;
    REQUIRE(waitpid(child, &status, 0) == child);
    CHECK(WIFSIGNALED(status));
    close(progress[0]);
    close(progress[1]);
    const auto again = open_election_file(directory);
    REQUIRE(again.found.slot);
    CHECK(again.found.slot->state.term >= stored);
}

TEST_CASE("ElectionFile: preallocation lets writes succeed on a full disk") {
    const TempDir directory;
    const auto opened = open_election_file(directory);
    const FullDisk full(2 * slot_size);
    CHECK(opened.file->write(0, election::encode_slot(state(4), 9)));
    const auto again = open_election_file(directory);
    CHECK_FALSE(again.failure);
    REQUIRE(again.found.slot);
    CHECK(again.found.slot->state == state(4));
}

TEST_CASE("ElectionFile: the annex is preallocated and is found in either slot") {
    const TempDir directory;
    const auto opened = open_election_file(directory);
    CHECK(std::filesystem::file_size(directory.file("election.annex")) ==
          2 * election::max_annex_size);
    const election::AnnexPtr annex = election::Annex::from_rows({"row"});
    HardState stored = state(4);
    stored.record = election::bootstrap_record(election::ClusterId{1}, 1, {});
    stored.record->voters = {{"n1", stored.id}};
    stored.record->annex = election::AnnexRef{annex->hash(), annex};
    const std::size_t slot = GENERATE(0U, 1U);
    REQUIRE(opened.file->write_annex(slot, *annex));
    REQUIRE(opened.file->write(0, election::encode_slot(stored, 9)));
    REQUIRE(opened.file->write_annex(1 - slot, *election::Annex::from_rows({"next"})));
    const election::LoadedState found = open_election_file(directory).found;
    CHECK(found.slot.value().state == stored);
    CHECK(found.annex_slot == slot);
    std::filesystem::remove(directory.file("election.annex"));
    CHECK(open_election_file(directory).found.slot.value().state.lacks_annex());
    REQUIRE(opened.file->write_annex(slot, *annex));
    CHECK(open_election_file(directory).found.slot.value().state == stored);
}

TEST_CASE("ElectionFile: writing the annex needs no free descriptor") {
    const TempDir directory;
    const auto opened = open_election_file(directory);
    const election::AnnexPtr annex = election::Annex::from_rows({"row"});
    rlimit before{};
    REQUIRE(getrlimit(RLIMIT_NOFILE, &before) == 0);
    const rlimit none{0, before.rlim_max};
    const int limited = setrlimit(RLIMIT_NOFILE, &none);
    const Result<void> written = opened.file->write_annex(0, *annex);
    const int restored = setrlimit(RLIMIT_NOFILE, &before);
    REQUIRE((limited == 0 && restored == 0));
    CHECK(written);
}

TEST_CASE("ElectionFile: a failed write leaves an intact slot") {
    const TempDir directory;
    const auto opened = open_election_file(directory);
    REQUIRE(opened.file->write(0, election::encode_slot(state(4), 9)));
    {
        const FullDisk full(slot_size);  // the second slot is past the limit
        const Result<void> result = opened.file->write(0, election::encode_slot(state(5), 10));
        REQUIRE(!result);
        CHECK(result.error().text.starts_with("cannot write " + directory.file("election.state") +
                                              ": "));
    }
    const auto again = open_election_file(directory);
    REQUIRE(again.found.slot);
    CHECK(again.found.slot->state == state(5));  // unacknowledged, but kept in one slot
    CHECK_FALSE(again.found.in_both_slots);
    CHECK(again.found.stale_slot == 1);
}

TEST_CASE("ElectionFile: a retry resumes at the slot that failed") {
    const TempDir directory;
    const auto opened = open_election_file(directory);
    const election::Write job{1, 0, election::encode_slot(state(5), 1)};
    {
        const FullDisk full(slot_size);  // the second slot is past the limit
        REQUIRE_FALSE(opened.file->perform(job));
    }
    // A retry that wrote the first slot again would remove this.
    std::fstream(directory.file("election.state"), std::ios::in | std::ios::out) << "marked";
    REQUIRE(opened.file->perform(job));
    const auto again = open_election_file(directory);
    CHECK(again.found.slot.value().state == state(5));
    CHECK(again.found.stale_slot == 0);
    CHECK_FALSE(again.found.in_both_slots);
}

TEST_CASE("ElectionFile: writes fail if the file cannot be created") {
    const auto opened = ElectionFile::open("/nonexistent/muster/election.state", "n1");
    REQUIRE(opened.failure);
    CHECK(opened.failure->text ==
          "cannot open /nonexistent/muster/election.state: No such file or directory");
    CHECK_FALSE(opened.file->write(0, election::encode_slot(state(4), 9)));
}

TEST_CASE("ElectionFile: extends a partially created file") {
    const TempDir directory;
    std::ofstream(directory.file("election.state")) << std::string(5000, '\0');
    const auto opened = open_election_file(directory);
    CHECK_FALSE(opened.failure);
    CHECK(opened.found.problem.empty());
    const FullDisk full(2 * slot_size);
    CHECK(opened.file->write(0, election::encode_slot(state(4), 9)));
}

}  // namespace
}  // namespace muster::store
