// ElectionFile stores a voter's hard state in election.state. The file has two 4 KiB slots that are
// written in turn, so one is intact however a write is interrupted.
// agent/core/election/hard_state.h defines a slot's contents and chooses between the two.
//
// The file is filled with zeros when it is created, so a node with a full disk can still vote. It
// is opened with O_DSYNC. SQLite is not used because its WAL may lose the last commits.
// The record's annex is in election.annex beside it, which has two slots of 256 KiB. Their space is
// reserved at startup too, so that a job cannot stop a voter whose disk has filled up.
//
// A failed write may have torn one slot. Its retry resumes at that slot, so the intact copies are
// not at risk.
//
// Thread safety: calls block. Use from one thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "agent/core/election/event.h"
#include "agent/core/election/hard_state.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::store {

class ElectionFile {
public:
    struct Opened;

    // Opens or creates `path` and reads the state of the node `node_name`. Always returns a file.
    // If it is not writable, `Opened::failure` is set and every write returns that error.
    static Opened open(const std::string& path, BytesView node_name);
    // Returns true if the file exists, meaning that the node was a voter or candidate in an earlier
    // run.
    static bool exists(const std::string& path);
    ~ElectionFile();
    ElectionFile(const ElectionFile&) = delete;
    ElectionFile& operator=(const ElectionFile&) = delete;

    // Performs all steps of `job`, or the remaining ones if it has just failed.
    Result<void> perform(const election::Write& job);
    // Writes `slot` to position `first` (0 or 1) and then to the other. Returns once both
    // copies are on disk.
    // REQUIRES: slot.size() == election::slot_size
    Result<void> write(std::size_t first, BytesView slot);
    // Writes `annex` to one slot (0 or 1) of the annex file. Returns once it is on disk.
    Result<void> write_annex(std::size_t slot, const election::Annex& annex);

private:
    ElectionFile(std::string path, int fd) : path_(std::move(path)), fd_(fd) {}
    Result<void> write_slot(std::size_t position, BytesView slot);
    int open_annex();

    const std::string path_;
    int fd_;
    int annex_fd_ = -1;           // stays open, so that a lack of descriptors cannot fail a write
    std::optional<Error> error_;  // why the file could not be opened for writing
    std::uint64_t ticket_ = 0;    // of the last job
    unsigned steps_done_ = 0;     // of that job
};

struct ElectionFile::Opened {
    std::unique_ptr<ElectionFile> file;
    election::LoadedState found;
    bool has_state = false;   // a slot is intact, though it may belong to another node name
    bool is_damaged = false;  // the file existed, but is truncated or unreadable and has no state
    std::optional<Error> failure;  // set if not writable; the node will not vote
};

}  // namespace muster::store
