#include "agent/controllers/data_controller.h"

#include <algorithm>
#include <utility>

#include "agent/core/ring/rings.h"
#include "agent/features/diagnostics/data_findings.h"
#include "agent/features/services/driver/publication.h"
#include "agent/features/services/driver/service_directory.h"

namespace muster {

namespace {

// Further reads return at once, and are marked as stale.
constexpr std::size_t max_data_waits = 256;
// What a key adds to a page besides its bytes. Many small keys take longer than one large value.
constexpr std::size_t data_key_cost = 64;

bool lacks_latest(data::State state) {
    return state != data::State::None && state != data::State::Current;
}

// Returns, by ring, the live members that have extra instances of its service.
std::map<Bytes, std::vector<Bytes>> extras_ignored_by_rings(const NodeDriver& driver) {
    std::vector<const ring::RingConfig*> rings;
    for (const ring::Tracker& tracker : driver.node().rings().all())
        if (!tracker.config().service.empty())
            rings.push_back(&tracker.config());
    std::map<Bytes, std::vector<Bytes>> ignored;
    for (const MemberView& member : driver.members()) {
        if (rings.empty() || member.status != cluster::Status::Alive || member.data == nullptr ||
            member.data->health.empty()) {
            continue;
        }
        const std::vector<services::Instance> instances = services::instances_of(host_of(member));
        for (const ring::RingConfig* ring_config : rings) {
            if (std::ranges::any_of(instances, [&](const auto& each) {
                    return each.extra && each.name.service == ring_config->service &&
                           each.has_tags(ring_config->filter);
                })) {
                ignored[ring_config->name].emplace_back(member.name);
            }
        }
    }
    return ignored;
}

}  // namespace

void DataController::restore(const NodeConfig& node) {
    const Snapshot& snapshot = node.snapshot;
    const data::Inheritance saved = data::Inheritance::restore(snapshot.inherited_data);
    const bool is_renamed = !snapshot.empty() && snapshot.name != node.swim.name;
    inherited_.owner = is_renamed ? snapshot.name : saved.owner;
    if (const auto stored = data::decode_values(node.data.saved);
        stored && saved.owner != node.swim.name) {
        for (const auto& [key, value] : stored->values)
            if (is_renamed || saved.keys.contains(key))
                inherited_.keys.insert(key);
    }
    snapshotter_.on_write([this](Snapshot& next) { next.inherited_data = inherited_.save(); });
}

void DataController::write(Bytes key, std::optional<Bytes> value, WriteDone done) {
    const auto on_written = [this, key, done = std::move(done)](const Result<bool>& changed) {
        if (changed && inherited_.keys.erase(key) > 0)
            snapshotter_.mark_dirty(loop_.now());
        changed ? done(api::DataWriteReply{*changed}) : done(changed.error());
    };
    writer_.write(std::move(key), std::move(value), on_written);
}

void DataController::read(api::DataRequest request, ReadDone done) {
    const Node& node = driver_.node();
    if (request.local)
        request.member = node.name();
    if (request.member != node.name() && !has_view(node.start_phase())) {
        return done(Error{
            "not joined yet: this agent does not know other members' data (see `muster doctor`)",
            ErrorCode::NotJoined});
    }
    if (!request.wait || waits_.size() >= max_data_waits || !awaits_data(request))
        return done(page(request));
    waits_.push_back({std::move(request), std::move(done), loop_.now() + api::max_data_wait});
}

std::vector<MemberView> DataController::selected_members(const api::DataRequest& request) const {
    if (!request.member.empty()) {
        const std::optional<MemberView> member = driver_.node().member(request.member);
        return member ? std::vector{*member} : std::vector<MemberView>();
    }
    std::vector<MemberView> members = driver_.members();
    std::erase_if(members, [&](const MemberView& each) {
        return (each.data == nullptr && !each.self) || each.name < request.from;
    });
    return members;
}

bool DataController::awaits_data(const api::DataRequest& request) const {
    const std::vector<MemberView> members = selected_members(request);
    return std::ranges::any_of(members, [](const MemberView& each) {
        return each.status == cluster::Status::Alive && each.data != nullptr &&
               each.data->values.is_awaited();
    });
}

Result<api::DataReply> DataController::page(const api::DataRequest& request) const {
    std::vector<MemberView> members = selected_members(request);
    if (members.empty() && !request.member.empty()) {
        return Error{"there is no member '" + format::printable(request.member) +
                     "' (see `muster members`)"};
    }
    std::ranges::sort(members, {}, &MemberView::name);
    api::DataReply reply{.index = driver_.node().index()};
    std::size_t size = 0;
    for (const MemberView& member : members) {
        if (size >= api::data_page_size) {
            reply.next = member.name;
            break;
        }
        const data::Section copy = member.data != nullptr ? member.data->values : data::Section();
        // A client reads its own writes before they are announced.
        const BytesView section =
            member.self ? driver_.node().feature<Publication>().publisher().stored() : copy.bytes();
        Result<data::VersionedValues> decoded = data::decode_values(section);
        api::MemberData entry{.member = Bytes(member.name),
                              .status = to_string(member.status),
                              .stale = !decoded || lacks_latest(copy.state),
                              .data = decoded ? std::move(decoded->values) : data::Values()};
        size += section.size() + data_key_cost * entry.data.size();
        std::erase_if(entry.data, [&](const auto& pair) {
            return !pair.first.starts_with(request.prefix) ||
                   (!request.key.empty() && pair.first != request.key);
        });
        if (entry.stale || !entry.data.empty())
            reply.members.push_back(std::move(entry));
    }
    return reply;
}

// Ends one wait per tick, so that many large replies cannot delay a probe.
void DataController::tick(TimePoint now) {
    if (!waits_.empty() && now < waits_.front().deadline &&
        checked_index_ == driver_.node().index()) {
        return;
    }
    const auto due = std::ranges::find_if(waits_, [&](const Wait& wait) {
        return now >= wait.deadline || !awaits_data(wait.request);
    });
    if (due == waits_.end()) {
        checked_index_ = driver_.node().index();
        return;
    }
    const Wait wait = std::move(*due);
    waits_.erase(due);
    wait.done(page(wait.request));
}

TimePoint DataController::next_deadline() const {
    if (waits_.empty())
        return never;
    return checked_index_ == driver_.node().index() ? waits_.front().deadline : TimePoint{};
}

void DataController::add_stats(api::Stats& stats) const {
    const data::Status status = data_status(driver_.node());
    stats["data"] = {{"documents", std::to_string(status.documents)},
                     {"local_bytes", std::to_string(status.local_size)},
                     {"cluster_bytes", std::to_string(status.cluster_size)},
                     {"max_cluster_bytes", std::to_string(status.max_cluster_size)},
                     {"stale", std::to_string(status.lagging.size())},
                     {"fetches", std::to_string(status.fetches)},
                     {"fetches_failed", std::to_string(status.fetches_failed)},
                     {"served", std::to_string(status.served)}};
}

void DataController::add_findings(diagnostics::Report& report) const {
    diagnose(diagnostics::DataFacts{.status = data_status(driver_.node()),
                                    .now = loop_.now(),
                                    .store_error = writer_.last_error(),
                                    .ignored_by_rings = extras_ignored_by_rings(driver_),
                                    .inherited = inherited_},
             report);
}

}  // namespace muster
