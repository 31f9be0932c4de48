// A fake backend. The test sets its members and decides when requests complete.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/ring/ring.h"
#include "agent/core/ring/rings.h"
#include "agent/frontends/api/backend/backend.h"
#include "tests/unit/api/fake_backup.h"
#include "tests/unit/api/fake_data.h"
#include "tests/unit/api/fake_hooks.h"
#include "tests/unit/api/fake_locks.h"
#include "tests/unit/api/fake_registrations.h"
#include "tests/unit/api/fake_services.h"

namespace muster::api {

struct FakeMember {
    Bytes name;
    Endpoint endpoint;
    cluster::Tags tags;
    cluster::Status status = cluster::Status::Alive;
    bool suspect = false;
    std::uint32_t incarnation = 1;
};

struct FakeHosts final : HostBackend {
    void list(const HostsRequest& /*request*/, Done done) override { done(reply); }
    Result<HostsPublishReply> publish(const HostsPublishRequest& /*request*/) override {
        return Error{"this agent has no identity"};
    }
    HostsReply reply;
};

// Answers with `replies`. Other members cannot answer.
struct FakeRemote final : RemoteBackend {
    void forward(const ForwardRequest& request, Done done) override {
        requests.push_back(request);
        ForwardReply reply;
        for (const Bytes& member : request.members)
            if (!replies.contains(member))
                reply.replies.push_back({.member = member, .error = "it cannot answer"});
        for (const auto& [member, each] : replies)
            if (request.all || std::ranges::contains(request.members, member))
                reply.replies.push_back(each);
        done(reply);
    }
    template <class Reply>
    void answer(const Bytes& member, const Reply& reply) {
        replies[member] = {member, true, {}, {*parse_msgpack(encode(reply), {})}};
    }
    std::map<Bytes, ForwardedReply> replies;
    std::vector<ForwardRequest> requests;
};

// An agent that has not joined yet.
struct FakeKv final : KvBackend {
    static Error not_ready() { return {"not ready yet", ErrorCode::NotJoined}; }
    Result<KvGetReply> get(const KvGetRequest&) const override { return not_ready(); }
    Result<KvListReply> list(const KvListRequest&) const override { return not_ready(); }
    Result<KvStatusReply> status(const KvStatusRequest&) const override { return not_ready(); }
    void put(const KvPutRequest&, Client, Done done) override { done({}, not_ready()); }
    void remove(const KvDeleteRequest&, Client, Done done) override { done({}, not_ready()); }
};

class FakeBackend final : public MemberBackend,
                          public MessagingBackend,
                          public RingBackend,
                          public LeaderBackend,
                          public HistoryBackend,
                          public StatusBackend,
                          public events::EventSource {
public:
    FakeBackend();
    ~FakeBackend() override;

    // ---- set by the test ----

    std::vector<FakeMember> table;
    std::uint64_t view_index = 1;
    std::optional<std::uint64_t> start_of_pause;
    std::uint64_t held_back_changes = 0;
    bool records_leader = false;
    std::optional<history::Change> unfenced_leader;
    Stats sections;
    std::vector<std::string> warning_texts;
    Bytes name = "node-a";
    cluster::Tags own_tags;
    struct LogLine {
        LogLevel level;
        std::int64_t wall_ns;
        std::string text;
    };
    std::vector<LogLine> kept_log;
    std::function<void()> on_list;  // called whenever the members are listed
    bool replies_at_once = true;    // otherwise the completions wait in `pending`
    JoinOutcome join_outcome;
    std::string error;               // returned by the other requests
    cluster::LamportTime ltime = 1;  // of the next event or query
    Result<void> refusal;            // returned by respond()
    Result<void> force_leave_check;  // returned by check_force_leave()
    Bytes held_out;                  // the member that is held out
    cluster::KeyReport key_report;
    // If set, simulates the cluster's keyrings and overrides key_report.
    std::function<cluster::KeyReport(cluster::KeyAction, const Bytes& key)> keyrings;
    TimePoint clock{std::chrono::seconds(100)};
    std::function<void(std::size_t query)> on_query;  // called when a query is accepted
    std::map<Bytes, cluster::Coordinate> member_coordinates;
    election::LeaderStatus leader_view;
    election::Reply leader_reply;  // the reply to leader requests
    // If set, overrides `leader_reply`.
    std::function<election::Reply(const election::Request&)> on_leader_request;

    ring::Rings ring_views{{}, TimePoint{}};
    DrainState current_drain;
    Result<history::Page> history_page = history::Page{};
    Result<history::PastSnapshot> past_members = history::PastSnapshot{};
    std::map<Bytes, history::LiveStatus> live_statuses;  // other names are not members
    std::vector<Finding> doctor_findings;
    // If set, these override `history_page` and `past_members`.
    std::function<Result<history::Page>(const history::Query&)> on_history;
    std::function<Result<history::PastSnapshot>(const history::PointInTime&)> on_members_at;

    FakeHooks fake_hooks;
    FakeServices fake_services{*this};
    FakeLocks fake_locks;
    FakeRegistrations fake_registrations;
    FakeData fake_data;
    FakeHosts fake_hosts;
    FakeRemote fake_remote;
    FakeBackup fake_backup;
    FakeKv fake_kv;

    // The interfaces passed to the server.
    Backend interfaces{*this,
                       *this,
                       *this,
                       *this,
                       *this,
                       fake_hooks,
                       fake_hooks,
                       *this,
                       *this,
                       fake_services,
                       fake_locks,
                       fake_data,
                       fake_registrations,
                       fake_hosts,
                       fake_remote,
                       fake_backup,
                       fake_kv};

    // ---- inspected by the test ----

    std::deque<std::function<void()>> pending;
    std::vector<std::string> calls;
    std::vector<events::Subscriber*> subscribers;
    struct RecordedQuery {
        cluster::QueryRequest wanted;
        std::function<void(const cluster::QueryReply&)> answered;
    };
    std::vector<RecordedQuery> queries;
    std::vector<election::Request> leader_requests;

    void add(Bytes member, const char* endpoint, cluster::Tags tags = {});
    // Publishes a member event with the member's new state.
    void publish_member(MemberEvent::Kind kind, const FakeMember& member);
    void raise(std::uint64_t index);
    void log(LogLevel level, std::int64_t wall_ns, const std::string& text) const;
    void publish(const cluster::IncomingEvent& event) const;
    void publish(const cluster::IncomingQuery& query) const;
    void publish(const election::Event& event) const;
    void publish(const events::Reachability& reachability) const;
    void answer(std::size_t query, cluster::QueryReply::Kind kind, Bytes from = {},
                Bytes payload = {});
    void complete_one();

    // ---- Backend ----

    std::uint64_t index() const override;
    void list(std::vector<MemberView>& out) const override;
    election::LeaderStatus leader() const override;
    void leader_request(const election::Request& wanted,
                        std::function<void(const election::Reply&)> done) override;
    const Bytes& self() const override;
    std::int64_t wall_time(TimePoint at) const override;
    Stats stats() const override;
    std::vector<std::string> warnings() const override;
    void join(std::vector<std::string> seeds, bool replay,
              std::function<void(JoinOutcome)> done) override;
    void leave(bool for_good, std::function<void(const Result<void>&)> done) override;
    Result<void> check_force_leave(const Bytes& member) const override;
    bool is_held_out(const Bytes& member) const override;
    void member_request(const MemberRequest& request,
                        std::function<void(const Result<void>&)> done) override;
    void set_tags(const cluster::Tags& tags,
                  std::function<void(const Result<void>&)> done) override;
    const cluster::Tags& tags() const override;
    void user_event(const Bytes& event, const Bytes& payload, bool coalesce,
                    std::function<void(const Result<cluster::LamportTime>&)> done) override;
    Result<cluster::LamportTime> query(
        const cluster::QueryRequest& wanted,
        std::function<void(const cluster::QueryReply&)> answered) override;
    Result<void> respond(cluster::QueryHandle handle, const Bytes& payload) override;
    void keys(cluster::KeyAction action, const Bytes& key,
              std::function<void(const cluster::KeyReport&)> done) override;
    std::optional<cluster::Coordinate> coordinate(const Bytes& member) const override;
    std::vector<cluster::NamedCoordinate> coordinates() const override;
    void changes(const history::Query& question,
                 std::function<void(const Result<history::Page>&)> done) override;
    void members_at(const history::PointInTime& moment,
                    std::function<void(const Result<history::PastSnapshot>&)> done) override;
    history::LiveStatus live(const Bytes& member) const override;
    std::optional<std::uint64_t> paused_at() const override { return start_of_pause; }
    bool holds_back(const hooks::EventSet&, std::uint64_t& examined) const override {
        const bool has_new = examined < held_back_changes;
        examined = held_back_changes;
        return has_new;
    }
    std::optional<history::Change> request_unfenced_leader() override {
        records_leader = true;
        return unfenced_leader;
    }
    std::vector<Finding> findings(Audience audience) const override;
    const ring::Rings& rings() const override;
    // Runs the job at once, or adds it to `pending`.
    void submit(RingJob job) override;
    TimePoint now() const override;
    void drain(bool on, std::optional<Duration> time,
               std::function<void(const Result<void>&)> done) override;
    DrainState drain_state() const override;
    void publish_written(std::uint64_t newest) const;
    void change_ring(const events::RingChange& change) const;

    void subscribe(events::Subscriber& subscriber) override;
    void unsubscribe(events::Subscriber& subscriber) override;
    void replay_log(events::Subscriber& subscriber) const override;

private:
    Result<void> outcome() const { return error.empty() ? Result<void>() : Error{error}; }
    void finish(std::function<void()> completion);

    static constexpr swim::Versions versions{1, 5, 2, 2, 5, 5};
    mutable std::deque<Bytes> encoded_;
};

}  // namespace muster::api
