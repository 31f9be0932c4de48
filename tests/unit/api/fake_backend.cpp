#include "tests/unit/api/fake_backend.h"

#include <algorithm>
#include <chrono>

namespace muster::api {

FakeBackend::FakeBackend() = default;

FakeBackend::~FakeBackend() = default;

void FakeBackend::add(Bytes member, const char* endpoint, cluster::Tags tags) {
    table.push_back({.name = std::move(member),
                     .endpoint = *Endpoint::parse(endpoint, 7946),
                     .tags = std::move(tags)});
    ++view_index;
}

void FakeBackend::publish_member(MemberEvent::Kind kind, const FakeMember& member) {
    const Bytes tags = *cluster::encode_tags(member.tags);
    MemberEvent event{.kind = kind,
                      .index = ++view_index,
                      .name = member.name,
                      .endpoint = member.endpoint,
                      .tags = tags,
                      .tags_before = {},
                      .versions = versions,
                      .from = cluster::Status::Alive,
                      .to = member.status,
                      .incarnation = member.incarnation,
                      .cause = {.kind = swim::CauseKind::Accused, .by = "node-z", .others = {}}};
    for (events::Subscriber* subscriber : std::vector(subscribers))
        subscriber->on_event(event);
    raise(view_index);
}

void FakeBackend::raise(std::uint64_t index) {
    view_index = index;
    for (events::Subscriber* subscriber : std::vector(subscribers))
        subscriber->on_view(index);
}

void FakeBackend::log(LogLevel level, std::int64_t wall_ns, const std::string& text) const {
    for (events::Subscriber* subscriber : std::vector(subscribers))
        subscriber->on_log(level, wall_ns, text);
}

void FakeBackend::publish(const cluster::IncomingEvent& event) const {
    for (events::Subscriber* subscriber : std::vector(subscribers))
        subscriber->on_event(event);
}

void FakeBackend::publish(const cluster::IncomingQuery& query) const {
    for (events::Subscriber* subscriber : std::vector(subscribers))
        subscriber->on_event(query);
}

void FakeBackend::publish(const election::Event& event) const {
    for (events::Subscriber* subscriber : std::vector(subscribers))
        subscriber->on_event(event);
}

void FakeBackend::publish(const events::Reachability& reachability) const {
    for (events::Subscriber* subscriber : std::vector(subscribers))
        subscriber->on_event(reachability);
}

void FakeBackend::answer(std::size_t query, cluster::QueryReply::Kind kind, Bytes from,
                         Bytes payload) {
    queries.at(query).answered({query, kind, std::move(from), std::move(payload)});
}

void FakeBackend::complete_one() {
    const auto completion = std::move(pending.front());
    pending.pop_front();
    completion();
}

std::uint64_t FakeBackend::index() const {
    return view_index;
}

void FakeBackend::list(std::vector<MemberView>& out) const {
    if (on_list)
        on_list();
    encoded_.clear();
    for (const FakeMember& member : table)
        encoded_.push_back(*cluster::encode_tags(member.tags));
    for (std::size_t i = 0; i < table.size(); ++i) {
        MemberView& view = out.emplace_back();
        view.name = table[i].name;
        view.endpoint = table[i].endpoint;
        view.tags = encoded_[i];
        view.versions = versions;
        view.status = table[i].status;
        view.suspect = table[i].suspect;
        view.incarnation = table[i].incarnation;
        view.since = TimePoint(std::chrono::seconds(5));
        view.self = table[i].name == name;
    }
}

election::LeaderStatus FakeBackend::leader() const {
    return leader_view;
}

void FakeBackend::leader_request(const election::Request& wanted,
                                 std::function<void(const election::Reply&)> done) {
    calls.emplace_back("lead");
    leader_requests.push_back(wanted);
    finish([this, done = std::move(done), wanted] {
        done(on_leader_request ? on_leader_request(wanted) : leader_reply);
    });
}

const Bytes& FakeBackend::self() const {
    return name;
}

std::int64_t FakeBackend::wall_time(TimePoint at) const {
    return at.time_since_epoch().count();
}

Stats FakeBackend::stats() const {
    return sections;
}

std::vector<std::string> FakeBackend::warnings() const {
    return warning_texts;
}

void FakeBackend::join(std::vector<std::string> seeds, bool replay,
                       std::function<void(JoinOutcome)> done) {
    calls.emplace_back(replay ? "join, replay" : "join");
    for (const std::string& seed : seeds)
        calls.back() += " " + seed;
    finish([this, done = std::move(done)] { done(join_outcome); });
}

void FakeBackend::leave(bool for_good, std::function<void(const Result<void>&)> done) {
    calls.emplace_back(for_good ? "leave, for good" : "leave");
    finish([this, done = std::move(done)] { done(outcome()); });
}

Result<void> FakeBackend::check_force_leave(const Bytes& /*member*/) const {
    return force_leave_check;
}

bool FakeBackend::is_held_out(const Bytes& member) const {
    return held_out == member;
}

void FakeBackend::member_request(const MemberRequest& request, Done done) {
    if (const auto* forced = std::get_if<ForceLeave>(&request))
        calls.push_back("force-leave " + forced->name + (forced->prune ? " prune" : ""));
    else
        calls.push_back("release-hold " + std::get<ReleaseHold>(request).name);
    finish([this, done = std::move(done)] { done(outcome()); });
}

void FakeBackend::set_tags(const cluster::Tags& tags,
                           std::function<void(const Result<void>&)> done) {
    calls.emplace_back("tags");
    if (error.empty())
        own_tags = tags;
    finish([this, done = std::move(done)] { done(outcome()); });
}

const cluster::Tags& FakeBackend::tags() const {
    return own_tags;
}

void FakeBackend::user_event(const Bytes& event, const Bytes& payload, bool coalesce,
                             std::function<void(const Result<cluster::LamportTime>&)> done) {
    calls.push_back("event " + event + " " + payload + (coalesce ? " coalesce" : ""));
    if (!error.empty())
        return done(Error{error});
    done(ltime);
}

Result<cluster::LamportTime> FakeBackend::query(
    const cluster::QueryRequest& wanted, std::function<void(const cluster::QueryReply&)> answered) {
    calls.push_back("query " + wanted.name + " " + wanted.payload);
    if (!error.empty())
        return Error{error};
    queries.push_back({wanted, std::move(answered)});
    if (on_query)
        on_query(queries.size() - 1);
    return ltime;
}

Result<void> FakeBackend::respond(cluster::QueryHandle handle, const Bytes& payload) {
    calls.push_back("respond " + std::to_string(handle) + " " + payload);
    return refusal;
}

void FakeBackend::keys(cluster::KeyAction action, const Bytes& key,
                       std::function<void(const cluster::KeyReport&)> done) {
    constexpr const char* names[] = {"install", "use", "remove", "list"};
    calls.push_back(std::string("keys ") + names[static_cast<int>(action)] + " " + key);
    if (keyrings)
        key_report = keyrings(action, key);
    finish([this, done = std::move(done)] { done(key_report); });
}

std::optional<cluster::Coordinate> FakeBackend::coordinate(const Bytes& member) const {
    const auto found = member_coordinates.find(member);
    return found != member_coordinates.end() ? std::optional(found->second) : std::nullopt;
}

std::vector<cluster::NamedCoordinate> FakeBackend::coordinates() const {
    std::vector<cluster::NamedCoordinate> known;
    known.reserve(member_coordinates.size());
    for (const auto& [member, coordinate] : member_coordinates)
        known.push_back({member, coordinate});
    return known;
}

void FakeBackend::changes(const history::Query& question,
                          std::function<void(const Result<history::Page>&)> done) {
    calls.push_back("history " + question.member + " " + std::to_string(question.from));
    finish([this, question, done = std::move(done)] {
        done(on_history ? on_history(question) : history_page);
    });
}

void FakeBackend::members_at(const history::PointInTime& moment,
                             std::function<void(const Result<history::PastSnapshot>&)> done) {
    calls.push_back("members-at " + std::to_string(moment.seq.value_or(0)));
    finish([this, moment, done = std::move(done)] {
        done(on_members_at ? on_members_at(moment) : past_members);
    });
}

history::LiveStatus FakeBackend::live(const Bytes& member) const {
    const auto known = live_statuses.find(member);
    return known != live_statuses.end() ? known->second : history::LiveStatus{};
}

std::vector<Finding> FakeBackend::findings(Audience /*audience*/) const {
    return doctor_findings;
}

const ring::Rings& FakeBackend::rings() const {
    return ring_views;
}

void FakeBackend::submit(RingJob job) {
    calls.push_back("ask-ring " + job.ring + (job.is_quick ? " quick" : ""));
    const auto answer = [job = std::move(job)] {
        std::vector<ring::SharedRing> built;
        for (const ring::SharedMembers& set : job.sets) {
            const auto ring = ring::Ring::build(set);
            if (!ring)
                return job.done(ring.error());
            built.push_back(*ring);
        }
        job.work(built);
        job.done({});
    };
    if (replies_at_once)
        return answer();
    pending.emplace_back(answer);
}

TimePoint FakeBackend::now() const {
    return clock;
}

void FakeBackend::drain(bool on, std::optional<Duration> time,
                        std::function<void(const Result<void>&)> done) {
    calls.emplace_back(on ? "drain on" : "drain off");
    current_drain = {.active = on, .until = std::nullopt};
    if (on)
        current_drain.until = time ? now() + *time : never;
    done(outcome());
}

DrainState FakeBackend::drain_state() const {
    return current_drain;
}

void FakeBackend::publish_written(std::uint64_t newest) const {
    for (events::Subscriber* subscriber : std::vector(subscribers))
        subscriber->on_written(newest);
}

void FakeBackend::change_ring(const events::RingChange& change) const {
    for (events::Subscriber* subscriber : std::vector(subscribers))
        subscriber->on_event(change);
}

void FakeBackend::subscribe(events::Subscriber& subscriber) {
    subscribers.push_back(&subscriber);
}

void FakeBackend::unsubscribe(events::Subscriber& subscriber) {
    std::erase(subscribers, &subscriber);
}

void FakeBackend::replay_log(events::Subscriber& subscriber) const {
    for (const LogLine& line : kept_log)
        subscriber.on_log(line.level, line.wall_ns, line.text);
}

void FakeBackend::finish(std::function<void()> completion) {
    if (replies_at_once)
        completion();
    else
        pending.push_back(std::move(completion));
}

// ---- hooks ----

FakeHooks::FakeHooks() = default;

FakeHooks::~FakeHooks() = default;

const std::vector<hooks::Spec>& FakeHooks::hook_specs() const {
    return specs;
}

std::vector<hooks::HookStatus> FakeHooks::hook_status() const {
    return statuses;
}

std::string FakeHooks::outbox_error() const {
    return outbox_failure;
}

void FakeHooks::dead_letters(
    const std::string& hook,
    std::function<void(const Result<std::vector<history::DeadLetter>>&)> done) {
    calls.push_back("dead " + hook);
    done(letters);
}

void FakeHooks::replay_delivery(const std::string& hook, std::uint64_t seq) {
    calls.push_back("replay " + hook + " " + std::to_string(seq));
}

void FakeHooks::drop_delivery(const std::string& hook, std::uint64_t seq) {
    calls.push_back("drop " + hook + " " + std::to_string(seq));
}

void FakeHooks::test_hook(const std::string& hook,
                          std::function<void(const Result<hooks::HookTest>&)> done) {
    calls.push_back("test " + hook);
    done(tested);
}

void FakeHooks::reload(ReloadDone done) {
    calls.emplace_back("reload");
    done(reloaded);
}

const std::vector<ConfigEntry>& FakeHooks::configuration() const {
    return entries;
}

}  // namespace muster::api
