#include "agent/runtime/keyring_updater.h"

#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <cstdint>
#include <deque>
#include <optional>
#include <system_error>

#include "agent/core/cluster/queries/key_change.h"
#include "agent/platform/os/locked_memory.h"
#include "agent/platform/os/worker_thread.h"
#include "agent/storage/store/keyring_file.h"

namespace muster {

namespace {

// Bounds the queue, because any peer that has a key can send requests at any rate.
constexpr std::size_t max_queued = 64;
// Without a file, a restart would bring back a key that the other members have removed.
constexpr char no_file[] =
    "this agent has no keyring file, so a key change would be lost on restart (give it a data "
    "directory, or put the key in a file and set `keyring`)";

}  // namespace

struct KeyringUpdater::State : std::enable_shared_from_this<State> {
    State(asio::io_context& a_loop, swim::Seal& a_seal, swim::Keyring a_ring, std::string a_file)
        : loop(a_loop), seal(a_seal), ring(std::move(a_ring)), file(std::move(a_file)) {
        install_keys();
    }

    struct Job {
        cluster::KeyRequest request;
        Done done;
    };

    void install_keys();
    void begin_next();
    std::optional<swim::Key> key_to_purge() const;
    void write(const swim::Keyring& updated, const cluster::KeyResult& response);
    void on_written(const swim::Keyring& updated, const cluster::KeyResult& response,
                    const Result<void>& result);
    void finish(const cluster::KeyResult& response);

    asio::io_context& loop;
    swim::Seal& seal;
    swim::Keyring ring;
    std::string file;
    std::string data_dir;
    std::deque<Job> jobs;                      // the front job is in progress
    std::unique_ptr<os::WorkerThread> writer;  // exists during a write
    bool closed = false;
    bool locked = true;
};

// Installs the current keyring in the seal and locks the key material in memory.
void KeyringUpdater::State::install_keys() {
    seal.set_keys(ring);
    const std::span<const swim::Key> keys = ring.keys();
    locked = os::lock_memory({reinterpret_cast<const char*>(keys.data()), keys.size_bytes()});
    const std::span<const swim::Cipher> ciphers = seal.ciphers();
    locked =
        os::lock_memory({reinterpret_cast<const char*>(ciphers.data()), ciphers.size_bytes()}) &&
        locked;
    for (const swim::Cipher& cipher : ciphers)
        locked = os::lock_memory(cipher.key_schedule()) && locked;
}

// An unused file can have a key that the keyring has lost long ago, so every removal purges.
// REQUIRES: the request in progress is valid.
std::optional<swim::Key> KeyringUpdater::State::key_to_purge() const {
    const cluster::KeyRequest& request = jobs.front().request;
    if (request.action != cluster::KeyAction::Remove || data_dir.empty())
        return std::nullopt;
    return *swim::Key::from_bytes(request.key);
}

void KeyringUpdater::State::begin_next() {
    asio::post(loop, [self = shared_from_this()] {
        if (self->closed)
            return;
        swim::Keyring updated = self->ring;
        cluster::KeyResult response = cluster::change_keys(updated, self->jobs.front().request);
        if (!response.ok || (updated == self->ring && !self->key_to_purge()))
            return self->finish(response);
        if (self->file.empty())
            return self->finish({false, no_file, {}});
        self->write(updated, response);
    });
}

void KeyringUpdater::State::write(const swim::Keyring& updated,
                                  const cluster::KeyResult& response) {
    // The job must not use this object, because a disk that hangs makes it outlive the agent.
    const auto reply = std::make_shared<cluster::KeyResult>(response);
    const auto job = [path = file, directory = data_dir, updated, reply, changed = updated != ring,
                      removed = key_to_purge()] {
        Result<void> result = changed ? store::save_keyring(path, updated) : Result<void>();
        if (result && removed) {
            if (auto purged = store::purge_key(directory, *removed, updated); !purged)
                reply->message = "the key may remain in an unused file: " + purged.error().text;
        }
        return result;
    };
    const auto post_result = [this, updated, reply](std::uint64_t, const Result<void>& result) {
        asio::post(loop, [self = shared_from_this(), updated, reply, result] {
            if (self->closed)
                return;
            self->writer.reset();
            self->on_written(updated, *reply, result);
        });
    };
    try {
        writer = std::make_unique<os::WorkerThread>(1, post_result);
    } catch (const std::system_error& error) {
        return on_written(updated, response,
                          Error{std::string("cannot start a thread: ") + error.what()});
    }
    (void)writer->submit(0, job);  // its queue is empty
}

void KeyringUpdater::State::on_written(const swim::Keyring& updated,
                                       const cluster::KeyResult& response,
                                       const Result<void>& result) {
    if (!result)
        return finish({false, "Failed to write keyring file: " + result.error().text, {}});
    if (updated != ring) {
        ring = updated;
        install_keys();
    }
    finish(response);
}

void KeyringUpdater::State::finish(const cluster::KeyResult& response) {
    const Done done = std::move(jobs.front().done);
    swim::wipe(jobs.front().request.key);
    jobs.pop_front();
    if (!jobs.empty())
        begin_next();
    done(response);
}

KeyringUpdater::KeyringUpdater(asio::io_context& loop, swim::Seal& seal, swim::Keyring ring,
                               std::string file, std::string data_dir)
    : state_(std::make_shared<State>(loop, seal, std::move(ring), std::move(file))) {
    state_->data_dir = std::move(data_dir);
}

KeyringUpdater::~KeyringUpdater() {
    state_->closed = true;
    state_->writer.reset();
}

void KeyringUpdater::perform(const cluster::KeyRequest& request, Done done) {
    State& s = *state_;
    if (s.jobs.size() == max_queued) {
        asio::post(s.loop, [done = std::move(done)] {
            done({false, "too many keyring changes are pending (try again)", {}});
        });
        return;
    }
    s.jobs.push_back({request, std::move(done)});
    if (s.jobs.size() == 1)
        s.begin_next();
}

void KeyringUpdater::replace(swim::Keyring ring) {
    state_->ring = std::move(ring);
    state_->install_keys();
}

bool KeyringUpdater::locked() const {
    return state_->locked;
}

const swim::Keyring& KeyringUpdater::ring() const {
    return state_->ring;
}

}  // namespace muster
