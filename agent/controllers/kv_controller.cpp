#include "agent/controllers/kv_controller.h"

#include <algorithm>
#include <utility>

#include "agent/features/diagnostics/kv_findings.h"
#include "agent/features/kv/driver/kv_driver.h"
#include "swim/base/hex.h"

namespace muster {

namespace {

constexpr Duration max_writer_clock_skew = std::chrono::minutes(1);
constexpr std::size_t max_keys_in_event = 32;

const KvDriver& settings_of(const NodeDriver& driver) {
    return driver.node().feature<KvDriver>();
}

Error settings_not_ready(const NodeDriver& driver, const KvWriter& writer) {
    if (settings_of(driver).is_lost()) {
        return {
            "not ready yet: no member has sent the settings, and this agent cannot use its own "
            "copy: " +
                writer.load_error(),
            ErrorCode::NotJoined};
    }
    if (settings_of(driver).accepts_writes()) {
        return {
            "not ready yet: no member has sent settings, but a host that this agent has not "
            "reached may have them (`muster doctor` lists silent seeds; if the cluster is new, "
            "write any setting)",
            ErrorCode::NotJoined};
    }
    return {
        "not ready yet: this agent has not received the cluster's settings (see `muster doctor`)",
        ErrorCode::NotJoined};
}

std::vector<const kv::Record*> entries_with_prefix(const kv::Map& map, BytesView prefix) {
    std::vector<const kv::Record*> found;
    for (const auto& [hash, record] : map.records())
        if (record.entry && record.entry->key.starts_with(prefix))
            found.push_back(&record);
    std::ranges::sort(found,
                      [](const auto* a, const auto* b) { return a->entry->key < b->entry->key; });
    return found;
}

}  // namespace

// ---- events ----

void KvController::start() {
    if (settings_of(driver_).map().root() == 0)
        return;
    const history::Query query{
        .since_ns = {}, .member = history::settings_subject, .limit = 1, .newest = true};
    journal_.read(query, [this, stored = settings_of(driver_).map().content_hash()](
                             const Result<history::Page>& page) {
        if (page && !page->changes.empty() && page->changes.back().number_before == stored)
            return;
        for (const kv::Record* record : entries_with_prefix(settings_of(driver_).map(), {}))
            changed_.insert(record->entry->key);
        record_change();
    });
}

void KvController::tick(TimePoint now) {
    if (now >= next_deadline())
        record_change();
}

void KvController::record_change() {
    history::Change change;
    change.kind = history::Kind::KvChanged;
    change.subject = history::settings_subject;
    change.health = driver_.node().health();
    change.number_before = settings_of(driver_).map().content_hash();
    for (const Bytes& key : std::exchange(changed_, {}))
        if (change.others.size() < max_keys_in_event)
            change.others.push_back(key);
        else
            ++change.number;
    journal_.record(std::move(change));
    journal_.flush(loop_.now());
    events_.take(loop_.now());
}

// ---- requests ----

Result<api::KvGetReply> KvController::get(const api::KvGetRequest& request) const {
    if (!settings_of(driver_).is_ready())
        return settings_not_ready(driver_, writer_);
    const kv::Record* record = settings_of(driver_).map().find(request.key);
    return record != nullptr && record->entry ? api::KvGetReply{record->entry->value}
                                              : api::KvGetReply{};
}

Result<api::KvListReply> KvController::list(const api::KvListRequest& request) const {
    constexpr std::uint64_t latest_shown_ms = 9'000'000'000'000;  // nanoseconds must not overflow
    const KvDriver& settings = settings_of(driver_);
    if (!settings.is_ready())
        return settings_not_ready(driver_, writer_);
    api::KvListReply reply{driver_.node().index(), settings.version()};
    if (request.unless_version == reply.version)
        return reply;
    for (const kv::Record* record : entries_with_prefix(settings.map(), request.prefix)) {
        const auto& [key, value, writer] = *record->entry;
        const auto time_ms =
            static_cast<std::int64_t>(std::min(record->stamp.time_ms, latest_shown_ms));
        reply.entries.push_back({key, value, writer, time_ms * 1'000'000, record->index});
    }
    return reply;
}

Result<api::KvStatusReply> KvController::status(const api::KvStatusRequest& request) const {
    const kv::Stamp stamp{request.stamp.time_ms, request.stamp.id};
    const kv::Record* record = writer_.stored().find(request.key);
    if (record == nullptr || record->stamp < stamp) {
        const kv::Record* received = settings_of(driver_).map().find(request.key);
        if (received != nullptr && received->stamp >= stamp)
            writer_.hurry();
        return api::KvStatusReply{api::KvState::Missing};
    }
    return api::KvStatusReply{record->stamp == stamp ? api::KvState::Stored
                                                     : api::KvState::Superseded};
}

void KvController::put(const api::KvPutRequest& request, Client client, Done done) {
    write({request.key}, request.value, request.wait, std::move(client), std::move(done));
}

void KvController::remove(const api::KvDeleteRequest& request, Client client, Done done) {
    std::vector<Bytes> keys;
    if (request.recurse)
        for (const kv::Record* each : entries_with_prefix(settings_of(driver_).map(), *request.key))
            keys.push_back(each->entry->key);
    // Other members may still have keys that an earlier delete has removed here. A wait therefore
    // needs a write to ask about even if no key matches, and any key with the prefix will do.
    if (!request.recurse || (keys.empty() && request.wait > Duration::zero()))
        keys.push_back(request.key->empty() ? "/" : *request.key);
    write(std::move(keys), std::nullopt, request.wait, std::move(client), std::move(done));
}

// A write before the first pull would be stored, and a restart would then serve that partial map.
void KvController::write(std::vector<Bytes> keys, std::optional<Bytes> value, Duration wait,
                         Client client, Done done) {
    if (!settings_of(driver_).accepts_writes())
        return done({}, settings_not_ready(driver_, writer_));
    // A member pulls all records that differ at once, so the last key stands for the others.
    const auto on_stored = [this, key = keys.empty() ? Bytes() : keys.back(), wait,
                            client = std::move(client),
                            done = std::move(done)](const Result<kv::Stamp>& stamp) {
        if (!stamp)
            return done({}, stamp.error());
        api::KvWriteReply reply{{stamp->time_ms, stamp->id}};
        if (!settings_of(driver_).can_announce()) {
            reply.warning =
                "this member cannot set the tag 'muster.kv', so the write may take minutes to "
                "spread: remove some of its tags, or write on another member";
        }
        if (wait == Duration::zero())
            return done(reply, {});
        reply.superseded = status({key, reply.stamp})->state == api::KvState::Superseded;
        confirmer_.confirm({key, std::move(reply), wait, client, done});
    };
    writer_.write({std::move(keys), std::move(value), on_stored});
}

// ---- status ----

Duration KvController::behind_for() const {
    const TimePoint since = settings_of(driver_).puller().waiting_since();
    return since == never ? Duration() : loop_.now() - since;
}

void KvController::add_stats(api::Stats& stats) const {
    const KvDriver& settings = settings_of(driver_);
    if (const kv::Map& map = settings.map();
        map.root() != 0 || settings.is_lost() || behind_for() > Duration::zero()) {
        stats["kv"] = {{"keys", std::to_string(map.key_count())},
                       {"bytes", std::to_string(map.size())},
                       {"behind_s", std::to_string(behind_for() / std::chrono::seconds(1))},
                       {"lost", settings.is_lost() ? "1" : "0"},
                       {"root", hex16(map.root())}};
    }
}

void KvController::add_findings(diagnostics::Report& report) const {
    const KvDriver& settings = settings_of(driver_);
    const auto latest_ms = (Duration(loop_.clock().wall(loop_.now())) + max_writer_clock_skew) /
                           std::chrono::milliseconds(1);
    std::vector<Bytes> future_keys;
    for (const kv::Record* record : entries_with_prefix(settings.map(), {}))
        if (std::cmp_greater(record->stamp.time_ms, latest_ms))
            future_keys.push_back(record->entry->key);
    diagnose(diagnostics::KvFacts{.behind_for = behind_for(),
                                  .pull_error = settings.puller().last_error(),
                                  .store_error = writer_.last_error(),
                                  .is_full = settings.map().is_full(),
                                  .excess = settings.map().excess(),
                                  .loss = settings.is_lost() ? writer_.loss() : "",
                                  .future_keys = std::move(future_keys)},
             report);
}

}  // namespace muster
