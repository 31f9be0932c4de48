// Routes maps HTTP paths to requests of the agent's local API and turns the replies into responses.
//
// Replies about the current state are cached briefly and shared between clients. All long polls
// share one request to the agent. Routes does not use evhttp and never blocks.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <any>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>

#include "agent/frontends/api/protocol/locks.h"
#include "agent/frontends/api/protocol/ring.h"
#include "agent/frontends/dns/counters.h"
#include "agent/frontends/http/api_client.h"
#include "agent/frontends/http/change_buffer.h"
#include "agent/frontends/http/metrics.h"
#include "agent/frontends/http/query_params.h"
#include "agent/frontends/http/reply_cache.h"
#include "agent/frontends/http/response.h"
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
        ApiClient& rings;      // rings, which may have to be built first, and member data
        ApiClient& broadcast;  // queries to other agents, which may not reply
        ApiClient& changes;    // the watch; starting it waits for the disk
        ApiClient& locks;      // the list of locks, which comes from the leader
    };
    // `on_changes` is called when the change buffer grows or is reset, and when the watch starts.
    // `dns_counters` is null if DNS is off. REQUIRES: `clock`, the connections and the counters
    // outlive this object.
    Routes(os::Clock& clock, const Connections& connections, std::function<void()> on_changes,
           const dns::Counters* dns_counters = nullptr);
    Routes(const Routes&) = delete;
    Routes& operator=(const Routes&) = delete;

    // Handles a request for `path`, which excludes the query string. May call `done` before
    // returning. Returns false if no route matches.
    bool handle(const std::string& path, const QueryParams& parameters, const Done& done);
    // Completes the long polls that are due and restarts the watch if it has failed. Call
    // periodically.
    void tick(TimePoint now);
    std::size_t long_polls() const { return long_polls_.size(); }

    // ---- watching the history ----

    // Starts or stops the watch. It should run only while there are clients for it, because it
    // makes the agent write every change at once.
    void set_watch_needed(bool needed);
    // Returns true until the first attempt to start the watch has succeeded or failed.
    bool is_watch_starting() const { return watch_starting_; }
    const ChangeBuffer& change_buffer() const { return change_buffer_; }
    // Returns the journal's ID, or an empty string if it is not known yet.
    const Bytes& journal() const { return journal_; }
    // Returns the journal's oldest sequence number at the time the watch started.
    std::uint64_t journal_oldest() const { return journal_oldest_; }
    // Returns the sequence number of the next change that the watch will receive, or 0 if the watch
    // has not started yet.
    std::uint64_t next_change() const { return next_change_; }
    // Reads at most one page of changes from the journal, starting at `seq`.
    void changes_from(std::uint64_t seq, ApiClient::Callback<api::HistoryReply> done);

private:
    using Handler = std::function<void(const QueryParams&, const Done&)>;
    template <class Request>
    using ParamsOf = std::type_identity_t<Params<Request>>;

    // A reply of any command.
    struct CachedReply {
        std::any reply;
        mutable std::shared_ptr<const std::string> json = {};  // rendered on first use

        template <class Reply>
        const Reply& as() const {
            return std::any_cast<const Reply&>(reply);
        }
        template <class Reply>
        Response response() const;
    };
    using Cache = ReplyCache<CachedReply>;
    struct LongPoll {
        std::uint64_t index = 0;
        TimePoint deadline{};
        std::function<void()> respond;  // sends the current state
    };

    void add_routes();

    // These build the table's handlers. current() and past() respond with the JSON of a command's
    // reply, and current() caches it. custom() passes the parsed request to a function.
    template <class Request, class Reply>
    Handler current(const api::Command<Request, Reply>& command, ParamsOf<Request> params = {});
    template <class Request, class Reply>
    Handler past(const api::Command<Request, Reply>& command, ParamsOf<Request> params);
    template <class Request>
    Handler custom(Params<Request> params, std::function<void(const Request&, const Done&)> serve);

    // Returns the cache for a request, creating it if needed.
    template <class Request, class Reply>
    Cache& cache(ApiClient& client, const api::Command<Request, Reply>& command,
                 const Request& request = {}, Duration ttl = Cache::default_ttl);
    template <class Request, class Reply>
    void serve_cached(ApiClient& client, const api::Command<Request, Reply>& command,
                      const Request& request, const Done& done, Duration ttl = Cache::default_ttl);
    template <class Request, class Reply>
    void serve_past(const api::Command<Request, Reply>& command, const Request& request,
                    const Done& done);
    // Passes the cached reply of `command` without arguments to `use`, or responds with an error.
    template <class Request, class Reply, class Use>
    void with_current(const api::Command<Request, Reply>& command, const Done& done, Use use);

    void serve_members(const QueryParams& parameters, const Done& done);
    void serve_data(const QueryParams& parameters, const Done& done);
    void serve_history(const QueryParams& parameters, const Done& done);
    void serve_services(const QueryParams& parameters, const Done& done);
    void serve_discovery(const QueryParams& parameters, const Done& done);
    void serve_pick(const QueryParams& parameters, const Done& done) const;
    void serve_owners(const QueryParams& parameters, const Done& done) const;
    void serve_ring(const api::RingRequest& request, const Done& done);
    void serve_ring_status(api::RingStatusRequest request, const Done& done);
    void serve_locks(const api::LocksRequest& request, const Done& done);
    void serve_jobs(const Done& done);
    void serve_doctor(const Done& done);
    void serve_metrics(const Done& done);
    void add_service_metrics(const std::shared_ptr<MetricsInput>& input, const Done& done);
    enum class Health : std::uint8_t { Live, Ready, Startup };
    void serve_health(Health check, const Done& done);

    static Response members_response(const CachedReply& all, const MembersQuery& query);
    static Response services_response(const CachedReply& all, const ServicesQuery& query);
    void add_long_poll(std::uint64_t index, Duration wait, std::function<void()> respond);
    void poll_view();
    void on_view(api::MembersReply members);
    std::list<LongPoll> take_long_polls(const std::function<bool(const LongPoll&)>& is_due);
    void start_watch();

    std::int64_t wall_now() { return clock_.wall(clock_.now()); }

    os::Clock& clock_;
    Connections connections_;
    std::function<void()> on_changes_;
    const dns::Counters* dns_counters_;
    std::map<std::string_view, Handler> handlers_;  // by path
    // By command name and encoded request.
    std::map<std::string_view, std::map<std::string, Cache>> caches_;
    ServiceCounter service_counter_;
    std::list<LongPoll> long_polls_;
    bool polling_ = false;  // a long poll request to the agent is in flight
    TimePoint next_poll_at_{};
    std::uint64_t seen_index_ = 0;  // the highest index that a reply has had
    ChangeBuffer change_buffer_;
    Bytes journal_;
    std::uint64_t journal_oldest_ = 1;
    std::uint64_t next_change_ = 0;
    bool watch_needed_ = false;
    bool watch_starting_ = false;
    bool watching_ = false;
    TimePoint retry_watch_at_{};
    bool started_ = false;  // the startup check has passed once
};

}  // namespace muster::http
