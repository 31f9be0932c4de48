// Routes maps HTTP paths to requests of the agent's local API and turns the replies into responses.
//
// Replies about the current state are cached briefly and shared between clients. All long polls
// share one request to the agent. Routes does not use evhttp and never blocks.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "agent/api/messages/ring_reader.h"
#include "agent/http/api_client.h"
#include "agent/http/change_buffer.h"
#include "agent/http/metrics.h"
#include "agent/http/query_params.h"
#include "agent/http/reply_cache.h"
#include "agent/http/response.h"
#include "swim/base/time.h"

namespace muster::http {

class Routes {
public:
    using Done = std::function<void(const Response&)>;

    // Each kind of request has its own connection, because a slow request delays those behind it.
    struct Connections {
        ApiClient& current;    // current state; the agent replies at once
        ApiClient& past;       // history queries, which wait for the disk
        ApiClient& long_poll;  // waits for the view to change
        ApiClient& rings;      // rings, which may have to be built first
        ApiClient& broadcast;  // queries to other agents, which may not reply
        ApiClient& changes;    // the watch; starting it waits for the disk
    };
    // `on_changes` is called when the change buffer grows or is reset, and when the watch starts.
    // REQUIRES: `clock` and the connections outlive this object.
    Routes(os::Clock& clock, const Connections& connections, std::function<void()> on_changes);

    // Handles a request for `path`, which excludes the query string. May call `done` before
    // returning. Returns false if no route matches.
    bool handle(const std::string& path, const QueryParams& parameters, const Done& done);
    // Completes expired long polls and restarts the watch if it has failed. Call periodically.
    void tick(TimePoint now);
    std::size_t long_polls() const { return long_polls_.size(); }

    // ---- watching the history ----

    const ChangeBuffer& change_buffer() const { return change_buffer_; }
    // Returns the journal's ID, or an empty string if it is not known yet.
    const Bytes& journal() const { return journal_; }
    // Returns the journal's oldest sequence number at the time the watch started.
    std::uint64_t journal_oldest() const { return journal_oldest_; }
    // Reads at most one page of changes from the journal, starting at `seq`.
    void changes_from(std::uint64_t seq,
                      std::function<void(const Result<api::HistoryReply>&)> done);

private:
    struct MemberList {
        api::MembersReply members;
        std::shared_ptr<const std::string> json;  // shared between responses
    };
    struct LongPoll {
        std::uint64_t index = 0;
        TimePoint deadline{};
        MembersQuery query;
        Done done;
    };

    template <class T>
    static typename ReplyCache<T>::Fetch make_fetch(ApiClient& client, api::Command command,
                                                    Result<T> (*read)(const api::Value&));
    static Response api_error_response(const ApiClient& client, const Error& error);
    template <class T, class Request>
    void query_past(api::Command command, const Request& request,
                    Result<T> (*read)(const api::Value& body),
                    std::function<std::string(const T&)> render, const Done& done);

    // One cache per ring name. ring_cache() returns the one for `request.ring`, creating it if
    // needed.
    template <class T>
    using ByRing = std::map<Bytes, ReplyCache<T>>;
    template <class T, class Request>
    static ReplyCache<T>& ring_cache(ByRing<T>& rings, ApiClient& client, api::Command command,
                                     const Request& request,
                                     Result<T> (*read)(const api::Value& body),
                                     Duration ttl = ReplyCache<T>::default_ttl);

    void members(const QueryParams& parameters, const Done& done);
    void members_at(const MembersQuery& query, const Done& done);
    void coordinates(const QueryParams& parameters, const Done& done);
    void traces(const QueryParams& parameters, const Done& done);
    void leader(const QueryParams& parameters, const Done& done);
    void ring(const QueryParams& parameters, const Done& done);
    void ring_status(const QueryParams& parameters, const Done& done);
    void history(const QueryParams& parameters, const Done& done);
    void explain(const QueryParams& parameters, const Done& done);
    void info(const QueryParams& parameters, const Done& done);
    void metrics_text(const QueryParams& parameters, const Done& done);
    void live(const QueryParams& parameters, const Done& done);
    void ready(const QueryParams& parameters, const Done& done);
    void startup(const QueryParams& parameters, const Done& done);
    void poll_view();
    void on_view(const ReplyCache<MemberList>::Shared& all);
    void start_watch();

    static Result<MemberList> read_member_list(const api::Value& body);
    static Response members_response(const MemberList& all, const MembersQuery& query);

    std::int64_t wall_now() { return clock_.wall(clock_.now()); }

    os::Clock& clock_;
    ApiClient& current_client_;
    ApiClient& past_client_;
    ApiClient& long_poll_client_;
    ApiClient& ring_client_;
    ApiClient& broadcast_client_;
    ApiClient& watch_client_;
    std::function<void()> on_changes_;
    ReplyCache<MemberList> members_;
    ReplyCache<api::CoordinatesReply> coordinates_;
    ReplyCache<api::LeaderReply> leader_;
    ReplyCache<std::string> traces_;
    ReplyCache<api::StatsReply> stats_;
    ReplyCache<std::vector<api::HookInfo>> hooks_;
    ByRing<api::RingReply> rings_;
    ByRing<api::RingStatusReply> ring_statuses_;
    std::list<LongPoll> long_polls_;
    bool polling_ = false;  // a long poll request to the agent is in flight
    TimePoint next_poll_at_{};
    std::uint64_t seen_index_ = 0;  // index of the last view received
    ChangeBuffer change_buffer_;
    Bytes journal_;
    std::uint64_t journal_oldest_ = 1;
    bool watching_ = false;
    TimePoint retry_watch_at_{};
    bool started_ = false;  // the startup check has passed once
};

}  // namespace muster::http
