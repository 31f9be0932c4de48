#include "agent/store/election_store.h"

#include <utility>

#include "agent/os/worker_thread.h"
#include "agent/store/election_file.h"
#include "swim/base/assert.h"

namespace muster {

namespace {

constexpr char file_name[] = "/election.state";
// The node has only one write in progress at a time.
constexpr std::size_t most_writes = 2;
constexpr Duration vote_patience_at_end = std::chrono::seconds(1);

}  // namespace

Voting::Voting(Post post, Ended ended) : post_(std::move(post)), ended_(std::move(ended)) {}

Voting::~Voting() = default;

Result<std::optional<election::Found>> Voting::open(const std::string& directory,
                                                    BytesView node_name, bool candidate) {
    using Nothing = std::optional<election::Found>;
    if (directory.empty())
        return Nothing();
    const std::string path = directory + file_name;
    if (!candidate && !store::ElectionFile::exists(path))
        return Nothing();
    store::ElectionFile::Opened opened = store::ElectionFile::open(path, node_name);
    if (opened.found.newer) {
        return Error{"cannot use " + path + ": it is of version " +
                     std::to_string(*opened.found.newer) +
                     ", and this musterd knows 1 (run the musterd that wrote it, or give this one "
                     "another --data-dir)"};
    }
    if (!candidate && !opened.found.slot)
        return Nothing();
    if (opened.failure)
        trouble_ = opened.failure->text;
    file_ = std::move(opened.file);
    worker_ = std::make_unique<store::Worker>(
        most_writes, [this](std::uint64_t ticket, const std::optional<Error>& error) {
            post_([this, ticket, error] {
                if (error)
                    trouble_ = error->text;
                ended_(ticket, error);
            });
        });
    return Nothing(std::move(opened.found));
}

void Voting::write(election::Write&& write) {
    const std::uint64_t ticket = write.ticket;
    const bool taken =
        worker_->submit(ticket, [file = file_, first = write.first, slot = std::move(write.slot)] {
            return file->write(first, slot);
        });
    MUSTER_ASSERT(taken);
}

void Voting::finish() {
    if (worker_)
        (void)worker_->flush(vote_patience_at_end);
}

}  // namespace muster
