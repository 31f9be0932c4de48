// Applies keyring requests (Effects::key_requests) one at a time. A change is made to a copy of the
// keyring, written to the keyring file, and only then installed in the seal.
//
// If the write fails, the keyring and the seal are unchanged and the requester gets an error. Each
// write runs on a short-lived thread, because a slow disk must never delay an ack.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "agent/core/cluster/messaging.h"
#include "agent/platform/net/asio_fwd.h"
#include "swim/wire/keyring.h"
#include "swim/wire/seal.h"

namespace muster {

class KeyringUpdater {
public:
    using Done = std::function<void(const cluster::KeyResult&)>;

    // Installs `ring` in the seal immediately. If `file` is empty, changes cannot be saved and are
    // rejected. A removed key is also purged from the unused keyring files in `data_dir`, if set.
    // REQUIRES: `loop` and `seal` outlive this object.
    KeyringUpdater(asio::io_context& loop, swim::Seal& seal, swim::Keyring ring, std::string file,
                   std::string data_dir = {});
    // Waits up to a second for a write in progress. The callbacks of that request and of queued
    // ones are not run.
    ~KeyringUpdater();

    // Queues a request. `done` is called once, on the event loop, and never from within this call.
    void perform(const cluster::KeyRequest& request, Done done);

    // Installs these keys at once, without writing them.
    void replace(swim::Keyring ring);

    const swim::Keyring& ring() const;
    // Returns true if the key material that muster allocates is locked in memory, out of swap.
    bool locked() const;

private:
    struct State;
    std::shared_ptr<State> state_;
};

}  // namespace muster
