#include "agent/storage/store/election_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <utility>

#include "agent/storage/store/stored_files.h"
#include "swim/base/assert.h"

namespace muster::store {

namespace {

constexpr std::size_t slots = 2;
constexpr std::size_t file_size = slots * election::slot_size;

// Reads up to `size` bytes, fewer at the end of the file. On a second read error, returns invalid
// contents so that the slot counts as damaged. A blank slot would claim that no state was written.
Bytes read_at(int fd, std::size_t offset, std::size_t size) {
    Bytes bytes(size, '\0');
    std::size_t total = 0;
    bool has_failed = false;
    while (total < size) {
        const ssize_t got =
            pread(fd, bytes.data() + total, size - total, static_cast<off_t>(offset + total));
        if (got < 0 && (errno == EINTR || !std::exchange(has_failed, true)))
            continue;
        if (got < 0)
            return "unreadable";
        if (got == 0)
            break;
        total += static_cast<std::size_t>(got);
    }
    bytes.resize(total);
    return bytes;
}

// Returns 0 on success, or an errno value.
int write_at(int fd, std::size_t offset, BytesView bytes) {
    while (!bytes.empty()) {
        const ssize_t written = pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(offset));
        if (written < 0 && errno == EINTR)
            continue;
        if (written <= 0)
            return written < 0 ? errno : ENOSPC;
        offset += static_cast<std::size_t>(written);
        bytes.remove_prefix(static_cast<std::size_t>(written));
    }
    return 0;
}

// Returns 0 on success, or an errno value.
int sync_directory_of(const std::string& path) {
    const std::string directory = path.substr(0, path.rfind('/'));
    const int dir_fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir_fd < 0)
        return errno;
    const int result = fsync(dir_fd) == 0 ? 0 : errno;
    close(dir_fd);
    return result;
}

// Extends the file to its full size, then syncs it and its directory. Returns 0 or an errno value.
int reserve(int fd, const std::string& path) {
    struct stat file{};
    if (fstat(fd, &file) != 0)
        return errno;
    const auto present = static_cast<std::size_t>(file.st_size);
    if (present >= file_size)
        return 0;
    if (const int error = write_at(fd, present, Bytes(file_size - present, '\0')); error != 0)
        return error;
    if (fsync(fd) != 0)
        return errno;
    return sync_directory_of(path);
}

Error election_file_error(const std::string& what, int error) {
    return Error{what + ": " + std::generic_category().message(error)};
}

std::string annex_path(const std::string& state_path) {
    return state_path.substr(0, state_path.rfind('/') + 1) + files::annex;
}

void load_annex(const std::string& state_path, election::LoadedState& loaded) {
    if (!loaded.slot || !loaded.slot->state.lacks_annex())
        return;
    Bytes contents[slots];
    if (const int fd = ::open(annex_path(state_path).c_str(), O_RDONLY | O_CLOEXEC); fd >= 0) {
        for (std::size_t i = 0; i < slots; ++i)
            contents[i] = read_at(fd, i * election::max_annex_size, election::max_annex_size);
        close(fd);
    }
    election::choose_annex(contents[0], contents[1], loaded);
}

// Returns true if the annex file has its full size. Most clusters never use it, so the last free
// space is left to the databases.
bool reserve_annex(int fd) {
    constexpr std::size_t size = slots * election::max_annex_size;
    struct stat file{};
    if (fstat(fd, &file) == 0 && static_cast<std::size_t>(file.st_size) >= size)
        return true;
    struct statvfs disk{};
    return fstatvfs(fd, &disk) == 0 && disk.f_bavail * disk.f_frsize >= 4 * size &&
           posix_fallocate(fd, 0, size) == 0;
}

}  // namespace

bool ElectionFile::exists(const std::string& path) {
    return access(path.c_str(), F_OK) == 0;
}

ElectionFile::Opened ElectionFile::open(const std::string& path, BytesView node_name) {
    Opened out;
    const bool existed = exists(path);
    int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_DSYNC | O_CLOEXEC, 0600);
    int error = fd < 0 ? errno : 0;
    // A file that is not writable may still provide the node's identity and past votes.
    if (fd < 0)
        fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    const Bytes first = fd < 0 ? Bytes() : read_at(fd, 0, election::slot_size);
    const Bytes second = fd < 0 ? Bytes() : read_at(fd, election::slot_size, election::slot_size);
    out.found = election::choose_slot(first, second, node_name);
    load_annex(path, out.found);
    out.has_state =
        election::decode_slot(first).has_value() || election::decode_slot(second).has_value();
    out.is_damaged = existed && !out.has_state &&
                     (second.size() < election::slot_size || !out.found.problem.empty());
    out.file.reset(new ElectionFile(path, fd));
    if (error == 0)
        error = reserve(fd, path);
    if (error != 0)
        out.failure = out.file->error_ = election_file_error("cannot open " + path, error);
    out.found.annex_reserved = error == 0 && !out.found.newer_version &&
                               out.file->open_annex() == 0 && reserve_annex(out.file->annex_fd_);
    return out;
}

ElectionFile::~ElectionFile() {
    if (fd_ >= 0)
        close(fd_);
    if (annex_fd_ >= 0)
        close(annex_fd_);
}

Result<void> ElectionFile::perform(const election::Write& job) {
    if (std::exchange(ticket_, job.ticket) != job.ticket)
        steps_done_ = 0;
    for (; steps_done_ < 4; ++steps_done_) {
        Result<void> result;
        if (steps_done_ == 1 || steps_done_ == 2) {
            result = write_slot(steps_done_ == 1 ? job.first : 1 - job.first, job.slot);
        } else if (job.annex) {
            result =
                write_annex(steps_done_ == 0 ? job.annex_slot : 1 - job.annex_slot, *job.annex);
        }
        if (!result)
            return result;
    }
    return {};
}

Result<void> ElectionFile::write(std::size_t first, BytesView slot) {
    const Result<void> result = write_slot(first, slot);
    return result ? write_slot(1 - first, slot) : result;
}

Result<void> ElectionFile::write_slot(std::size_t position, BytesView slot) {
    MUSTER_ASSERT(position < slots && slot.size() == election::slot_size);
    if (error_)
        return *error_;
    if (const int error = write_at(fd_, position * election::slot_size, slot); error != 0)
        return election_file_error("cannot write " + path_, error);
    return {};
}

// Opens the annex file unless it is open, and creates it again if it was deleted. Returns 0 or an
// errno value.
int ElectionFile::open_annex() {
    struct stat file{};
    if (annex_fd_ >= 0) {
        if (fstat(annex_fd_, &file) == 0 && file.st_nlink > 0)
            return 0;
        close(annex_fd_);
    }
    annex_fd_ = ::open(annex_path(path_).c_str(), O_RDWR | O_CREAT | O_DSYNC | O_CLOEXEC, 0600);
    if (annex_fd_ < 0)
        return errno;
    // The file grows only after its directory has been synced.
    const bool is_synced = fstat(annex_fd_, &file) == 0 && file.st_size > 0;
    const int error = is_synced ? 0 : sync_directory_of(path_);
    if (error != 0)
        close(std::exchange(annex_fd_, -1));
    return error;
}

Result<void> ElectionFile::write_annex(std::size_t slot, const election::Annex& annex) {
    MUSTER_ASSERT(slot < slots);
    if (error_)
        return *error_;
    int error = open_annex();
    if (error == 0)
        error = write_at(annex_fd_, slot * election::max_annex_size, annex.bytes());
    if (error != 0)
        return election_file_error("cannot write " + annex_path(path_), error);
    return {};
}

}  // namespace muster::store
