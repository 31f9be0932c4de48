#include "agent/features/history/member_snapshot.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "agent/features/history/marks.h"
#include "swim/base/assert.h"
#include "swim/wire/msgpack.h"

namespace muster::history {

namespace {

constexpr std::uint64_t checkpoint_version = 1;
constexpr std::size_t entry_fields = 8;

Change change_to(const Bytes& name, const MemberEntry& current, MemberState from,
                 std::string_view cause) {
    Change change;
    switch (current.state) {
        case MemberState::Alive:
            change.kind = from == MemberState::Alive     ? Kind::MemberUpdate
                          : from == MemberState::Suspect ? Kind::MemberCleared
                                                         : Kind::MemberJoin;
            break;
        case MemberState::Suspect:
            change.kind = Kind::MemberSuspect;
            break;
        case MemberState::Left:
            change.kind = Kind::MemberLeave;
            break;
        case MemberState::None:
        case MemberState::Failed:
            change.kind = Kind::MemberFailed;
            break;
    }
    change.subject = name;
    change.from = from;
    change.to = current.state;
    change.incarnation = current.incarnation;
    change.endpoint = current.endpoint;
    change.versions = current.versions;
    change.tags = current.tags;
    change.cause = cause;
    return change;
}

bool is_unchanged(const MemberEntry& before, const MemberEntry& current) {
    return before.state == current.state && before.endpoint == current.endpoint &&
           before.tags == current.tags;
}

// Appends the changes that turn `before`, which may be null, into `current`.
void append_changes(const Bytes& name, const MemberEntry* before, const MemberEntry& current,
                    std::string_view cause, std::vector<Change>& changes) {
    const MemberState from = before != nullptr ? before->state : MemberState::None;
    const bool joins_or_updates = is_live(current.state) && (before == nullptr || !is_live(from) ||
                                                             before->endpoint != current.endpoint ||
                                                             before->tags != current.tags);
    Change change = change_to(name, current, from, cause);
    if (before != nullptr && before->tags != current.tags)
        change.tags_before = before->tags;
    if (joins_or_updates) {
        change.kind = is_live(from) ? Kind::MemberUpdate : Kind::MemberJoin;
        change.to = MemberState::Alive;
    }
    changes.push_back(std::move(change));
    if (joins_or_updates && current.state == MemberState::Suspect)
        changes.push_back(change_to(name, current, MemberState::Alive, cause));
}

bool read_entry(swim::MsgpackReader& reader, MemberSnapshot& snapshot) {
    std::size_t count = 0;
    BytesView name;
    std::uint64_t state = 0;
    BytesView ip;
    std::uint64_t port = 0;
    BytesView tags;
    BytesView versions;
    std::uint64_t incarnation = 0;
    std::int64_t since = 0;
    if (!reader.read_array(count) || count != entry_fields || !reader.read_string(name) ||
        !reader.read_uint(state, static_cast<std::uint64_t>(last_member_state)) ||
        !reader.read_string(ip) ||
        !reader.read_uint(port, std::numeric_limits<std::uint16_t>::max()) ||
        !reader.read_string(tags) || !reader.read_string(versions) ||
        !reader.read_uint(incarnation, std::numeric_limits<std::uint32_t>::max()) ||
        !reader.read_int(since)) {
        return false;
    }
    MemberEntry entry;
    entry.state = static_cast<MemberState>(state);
    entry.endpoint =
        Endpoint::from_bytes(ip, static_cast<std::uint16_t>(port)).value_or(Endpoint());
    entry.tags = tags;
    entry.versions = swim::Versions::from_bytes(versions);
    entry.incarnation = static_cast<std::uint32_t>(incarnation);
    entry.since_ns = since;
    snapshot.emplace(name, std::move(entry));
    return true;
}

}  // namespace

std::optional<MemberEntry> entry_after(const MemberEntry* before, const Change& change) {
    MUSTER_ASSERT(is_member_event(change.kind));
    if (change.to == MemberState::None)
        return std::nullopt;
    MemberEntry entry;
    entry.state = change.to;
    entry.endpoint = change.endpoint;
    entry.tags = change.tags;
    entry.versions = change.versions;
    entry.incarnation = change.incarnation;
    const bool same_state = before != nullptr && before->state == change.to;
    entry.since_ns = same_state ? before->since_ns : change.wall_ns;
    return entry;
}

bool is_new(const MemberEntry* before, const Change& change) {
    if (change.kind != Kind::MemberJoin || before == nullptr)
        return true;
    return before->state != change.to || before->endpoint != change.endpoint ||
           before->tags != change.tags;
}

void fill_previous(const MemberEntry* before, Change& change) {
    change.from = before != nullptr ? before->state : MemberState::None;
    if (before != nullptr && before->tags != change.tags)
        change.tags_before = before->tags;
    if (change.kind != Kind::MemberJoin || before == nullptr || !is_live(before->state))
        return;
    const bool is_updated = change.tags_before || before->endpoint != change.endpoint;
    change.kind = is_updated ? Kind::MemberUpdate : Kind::MemberCleared;
    change.cause = cause_restart;
    change.by.clear();
    change.number = 0;  // the voter was never gone (see mark_voter_majority())
}

void apply(const Change& change, MemberSnapshot& snapshot) {
    if (follows_boot(change)) {
        for (auto& [name, entry] : snapshot)
            if (entry.state == MemberState::Alive)
                entry.since_ns = change.wall_ns;
    }
    if (!is_member_event(change.kind))
        return;
    const auto found = snapshot.find(change.subject);
    std::optional<MemberEntry> entry =
        entry_after(found != snapshot.end() ? &found->second : nullptr, change);
    if (entry)
        snapshot.insert_or_assign(change.subject, *std::move(entry));
    else if (found != snapshot.end())
        snapshot.erase(found);
}

std::vector<Change> diff(const MemberSnapshot& before, const MemberSnapshot& current,
                         std::string_view cause) {
    std::vector<Change> changes;
    for (const auto& [name, entry] : before) {
        if (!current.contains(name)) {
            Change change = change_to(name, entry, entry.state, cause);
            change.kind = Kind::MemberReap;
            change.to = MemberState::None;
            changes.push_back(std::move(change));
        }
    }
    for (const auto& [name, entry] : current) {
        const auto found = before.find(name);
        if (found == before.end())
            append_changes(name, nullptr, entry, cause, changes);
        else if (!is_unchanged(found->second, entry))
            append_changes(name, &found->second, entry, cause, changes);
    }
    return changes;
}

MemberSnapshot with_recorded_members(MemberSnapshot view, const MemberSnapshot& recorded) {
    for (const auto& [name, entry] : recorded) {
        const auto found = view.find(name);
        if (is_live(entry.state) && (found == view.end() || !is_live(found->second.state)))
            view.insert_or_assign(name, entry);
    }
    return view;
}

Bytes encode_snapshot(const MemberSnapshot& snapshot) {
    Bytes out;
    swim::write_array(2, out);
    swim::write_uint(checkpoint_version, out);
    swim::write_array(snapshot.size(), out);
    for (const auto& [name, entry] : snapshot) {
        const std::array<char, 6> versions = entry.versions.to_bytes();
        swim::write_array(entry_fields, out);
        swim::write_string(name, out);
        swim::write_uint(static_cast<std::uint64_t>(entry.state), out);
        swim::write_string(entry.endpoint.ip(), out);
        swim::write_uint(entry.endpoint.port(), out);
        swim::write_string(entry.tags, out);
        swim::write_string({versions.data(), versions.size()}, out);
        swim::write_uint(entry.incarnation, out);
        swim::write_uint(static_cast<std::uint64_t>(std::max<std::int64_t>(entry.since_ns, 0)),
                         out);
    }
    return out;
}

std::optional<MemberSnapshot> decode_snapshot(BytesView bytes) {
    swim::Scratch scratch;
    swim::MsgpackReader reader(bytes, scratch);
    std::size_t count = 0;
    std::uint64_t version = 0;
    std::size_t members = 0;
    if (!reader.read_array(count) || count != 2 || !reader.read_uint(version, checkpoint_version) ||
        version != checkpoint_version || !reader.read_array(members)) {
        return std::nullopt;
    }
    MemberSnapshot snapshot;
    for (std::size_t i = 0; i < members; ++i)
        if (!read_entry(reader, snapshot))
            return std::nullopt;
    if (reader.consumed() != bytes.size())
        return std::nullopt;
    return snapshot;
}

Bytes encode_names(const std::vector<Bytes>& names) {
    Bytes out;
    for (const Bytes& name : names)
        swim::write_string(name, out);
    return out;
}

std::vector<Bytes> decode_names(BytesView bytes) {
    swim::Scratch scratch;
    swim::MsgpackReader reader(bytes, scratch);
    std::vector<Bytes> names;
    BytesView name;
    while (reader.consumed() < bytes.size() && reader.read_string(name))
        names.emplace_back(name);
    return names;
}

}  // namespace muster::history
