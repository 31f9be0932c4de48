#include "agent/storage/store/store.h"

#include <utility>

#include "agent/storage/store/background_close.h"
#include "agent/storage/store/marker.h"
#include "agent/storage/store/state_db.h"
#include "agent/storage/store/stored_files.h"

namespace muster::store {

namespace {

// Two would normally do, one running and one queued, because WriteThrottle waits for each write.
constexpr std::size_t max_snapshot_writes = 4;

}  // namespace

Store::Store(DataDir directory, std::unique_ptr<StateDb> state, Done done)
    : directory_(std::make_shared<DataDir>(std::move(directory))),
      state_(with_background_close<StateDb>(std::move(state))),
      worker_(max_snapshot_writes, [state = state_, report = std::move(done)](
                                       std::uint64_t ticket, const Result<void>& result) {
          report(ticket, result, state->take_loss());
      }) {}

Store::~Store() = default;

Result<Store::Opened> Store::open(const std::string& directory, std::int64_t wall_offset,
                                  Done done) {
    Result<DataDir> locked = DataDir::lock(directory);
    if (!locked)
        return locked.error();
    // Every start creates both databases, so this is not a first start.
    const std::string path = locked->file(files::state);
    const bool is_missing = !may_exist(path) && may_exist(locked->file(files::journal));
    Result<StateDb::Opened> state = StateDb::open(path, wall_offset);
    if (!state)
        return state.error();
    Opened out;
    out.store.reset(new Store(*std::move(locked), std::move(state->db), std::move(done)));
    out.snapshot = std::move(state->snapshot);
    out.warnings = std::move(state->warnings);
    if (is_missing)
        out.warnings.push_back(path + " is missing; starting without the saved state");
    out.failure = std::move(state->failure);
    return out;
}

bool Store::copy(std::uint64_t ticket, std::shared_ptr<Bytes> image) {
    return worker_.submit(ticket, [state = state_, out = std::move(image)]() -> Result<void> {
        Result<Bytes> copied = state->copy();
        if (!copied)
            return copied.error();
        *out = *std::move(copied);
        return {};
    });
}

bool Store::save(std::uint64_t ticket, SnapshotDelta delta, bool sync) {
    return worker_.submit(
        ticket,
        [directory = directory_, state = state_, sync,
         change = std::move(delta)]() -> Result<void> {
            if (!directory->exists()) {
                return Error{"the data directory " + directory->path() +
                             " was deleted or moved away while it was in use: restart musterd"};
            }
            const Result<void> saved = state->save(change);
            return saved && sync ? state->sync() : saved;
        });
}

}  // namespace muster::store
