// Routes maps HTTP paths to requests of the agent's local API and turns the replies into responses.
// Each feature adds its routes from its file in routes/, and describes them in page/openapi.yaml.
//
// Clients share a reply about the current state until the agent announces a change. The long polls
// of the view share one request to the agent, and LongPolls has all others. Routes does not use
// evhttp and never blocks.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <any>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/frontends/dns/counters.h"
#include "agent/frontends/http/api_client.h"
#include "agent/frontends/http/change_buffer.h"
#include "agent/frontends/http/commands.h"
#include "agent/frontends/http/query_params.h"
#include "agent/frontends/http/reply_cache.h"
#include "agent/frontends/http/response.h"
#include "swim/base/time.h"

namespace muster::http {

namespace commands = api::commands;
using Done = std::function<void(const Response&)>;

inline constexpr std::string_view settings_path = "/v1/kv";

// A reply of any command.
struct CachedReply {
    // Without the tag, anything would convert to this type, and std::expected could not hold it.
    CachedReply(std::in_place_t /*tag*/, std::any value) : reply(std::move(value)) {}

    std::any reply;
    mutable std::shared_ptr<const std::string> json;  // rendered on first use
    mutable std::optional<Response> indexed;          // likewise

    template <class Reply>
    const Reply& as() const {
        return std::any_cast<const Reply&>(reply);
    }
    template <class Reply>
    Response response() const {
        if (!json)
            json = std::make_shared<const std::string>(to_json(as<Reply>()));
        return {.body = json};
    }
    template <class Reply>
    Response response(Response (*render)(Reply)) const {
        if (!indexed)
            indexed = render(as<Reply>());
        return *indexed;
    }
};

// Returns 404 if the agent rejected the request, as for an unknown name or a time before the
// retained history. Returns 503 if the agent did not reply or cannot read its history, and for a
// command without arguments, where nothing can be unknown.
Response failure_response(const api::CommandInfo& command, const Error& error);

class Routes {
public:
    // Each kind of request has its own connection, because a slow request delays those behind it.
    struct Connections {
        ApiClient& current;    // current state; the agent replies at once
        ApiClient& past;       // history queries, which wait for the disk
        ApiClient& long_poll;  // waits for the view to change
        ApiClient& rings;      // rings, which may have to be built first, and member data
        ApiClient& broadcast;  // queries to other agents, which may not reply
        ApiClient& changes;    // the watch; starting it waits for the disk
        ApiClient& locks;      // the list of locks, which comes from the leader
        ApiClient& leader;     // the leader, for which a non-voter may have to ask the voters
        ApiClient& doctor;     // the findings, which wait for the disk

        std::function<std::uint64_t()> revision;  // see Config::revision
    };
    // `on_changes` is called when the change buffer grows or is reset, and when the watch starts.
    // `dns_counters` is null if DNS is off. REQUIRES: `clock`, the connections and the counters
    // outlive this object.
    Routes(os::Clock& clock, Connections connections, std::function<void()> on_changes,
           const dns::Counters* dns_counters = nullptr);
    Routes(const Routes&) = delete;
    Routes& operator=(const Routes&) = delete;

    // Handles a request for `path`, which excludes the query string. May call `done` before
    // returning. Returns false if no route matches.
    bool handle(const std::string& path, const QueryParams& parameters, const Done& done);
    // Completes the long polls that are due and restarts the watch if it has failed. Call
    // periodically.
    void tick(TimePoint now);

    // ---- watching the history ----

    // Starts or stops the watch. It should run only while there are clients for it, because it
    // makes the agent write every change at once.
    void set_watch_needed(bool needed);
    // Adds `unfenced-leader` to the watch, which makes the agent record it.
    void watch_unfenced_leader();
    // Returns the watch's latest `unfenced-leader`, unless voters have taken over since.
    const std::optional<history::ChangeRecord>& unfenced_leader() const { return unfenced_leader_; }
    // Returns true until the first attempt to start the watch has succeeded or failed.
    bool is_watch_starting() const { return watch_starting_; }
    // Returns where a new stream begins while it has to wait (see api::WatchReply::paused).
    std::optional<std::uint64_t> paused_at() const { return paused_at_; }
    // Returns a number that identifies the watch's last record if that is a delay, or else 0.
    std::uint64_t delay() const { return is_delayed_ ? delays_ : 0; }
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

    // ---- for the features' routes ----

    using Handler = std::function<void(const QueryParams&, const Done&)>;
    using Cache = ReplyCache<CachedReply>;
    using Cached = Result<Cache::Shared>;

    void add(std::string_view path, Handler handler) { handlers_[path] = std::move(handler); }
    // The route responds with the error of `parse(parameters)`, or passes its result to `serve`.
    template <class Parse, class Serve>
    void add(std::string_view path, const Parse& parse, const Serve& serve) {
        add(path, [=, this](const QueryParams& parameters, const Done& done) {
            const auto request = parse(parameters);
            request ? serve(*this, *request, done)
                    : done(error_response(bad_request, request.error().text));
        });
    }
    template <class Request, class Serve>
    void add(std::string_view path, std::initializer_list<Param<Request>> params,
             const Serve& serve) {
        add(
            path,
            [this, all = Params<Request>(params)](const QueryParams& given) {
                return parse_params(all, given, wall_now());
            },
            serve);
    }
    // How often a long poll must repeat the request, to notice what the agent does not announce.
    // Without an interval, the response changes only with the events, the view and the rings.
    using Interval = std::optional<Duration>;
    // Lets clients wait for a change. The route must respond with indexed_response() or an error.
    void follow(std::string_view path, Interval interval = {}) { followed_[path] = interval; }
    // Returns null if clients cannot wait in that way.
    const Interval* followed(std::string_view path) const;
    template <class Request, class Serve>
    void add_followed(std::string_view path, Params<Request> params, const Serve& serve,
                      Interval interval = {}) {
        add(
            path,
            [this, all = with_wait_params(std::move(params))](const QueryParams& given) {
                return parse_params(all, given, wall_now());
            },
            serve);
        follow(path, interval);
    }
    // The route has no parameters, and responds with the JSON of the command's cached reply.
    template <class Request, class Reply>
    void add_current(std::string_view path, const api::Command<Request, Reply>& command) {
        add<Request>(path, {}, [&command](Routes& self, const Request& request, const Done& done) {
            self.serve_cached(self.connections_.current, command, request, done);
        });
    }

    // Passes the command's reply to `use`. The reply includes all that the agent has announced.
    // What changes without an announcement, such as a counter, may be up to `ttl` old.
    template <class Use, class Request, class Reply>
    void get(const Use& use, ApiClient& client, const api::Command<Request, Reply>& command,
             const Request& request = {}, Duration ttl = Cache::default_ttl) {
        cache(client, command, request, ttl).get(now(), use, connections_.revision());
    }
    // Responds with a reply that is up to `ttl` old. If there is a `revision`, only a change of
    // that ends the reply sooner, and other announcements do not.
    template <class Request, class Reply>
    void serve_cached(ApiClient& client, const api::Command<Request, Reply>& command,
                      const Request& request, const Done& done, Duration ttl = Cache::default_ttl,
                      std::optional<std::uint64_t> revision = {}) {
        const auto respond = [&command, done](const Cached& cached) {
            done(cached ? (*cached)->response<Reply>() : failure_response(command, cached.error()));
        };
        cache(client, command, request, ttl)
            .get(now(), respond, revision.value_or(connections_.revision()));
    }
    template <class Request, class Reply>
    void serve_past(const api::Command<Request, Reply>& command, const Request& request,
                    const Done& done) const {
        connections_.past.call(command, request, [&command, done](const Result<Reply>& reply) {
            done(reply ? make_response(to_json(*reply)) : failure_response(command, reply.error()));
        });
    }
    // Passes the cached reply of `command` without arguments to `use`, or responds with an error.
    template <class Request, class Reply, class Use>
    void with_current(const api::Command<Request, Reply>& command, const Done& done,
                      const Use& use) {
        const auto on_reply = [done, use](const Cached& cached) {
            cached ? use(**cached) : done(error_response(unavailable, cached.error().text));
        };
        get(on_reply, connections_.current, command);
    }

    // Responds with `render(reply, query)` for the reply of `command` without arguments. If its
    // index is the query's, it first waits for the view to change. A higher index comes from a run
    // before the clock was set back, and might never be reached, so it does not wait.
    template <class Request, class Reply, class Query, class Render>
    void serve_view(const api::Command<Request, Reply>& command, const Query& query,
                    const Done& done, Render render) {
        const auto respond = [=](const CachedReply& all) { done(render(all, query)); };
        with_current(command, done, [=, this, &command](const CachedReply& all) {
            if (query.after_index != std::optional(all.as<Reply>().index).value_or(0))
                return respond(all);
            add_long_poll(*query.after_index, query.wait,
                          [=, this, &command] { with_current(command, done, respond); });
        });
    }
    // Calls `respond` once the view's index exceeds `index`, or after `wait`.
    void add_long_poll(std::uint64_t index, Duration wait, std::function<void()> respond);

    const Connections& connections() const { return connections_; }
    const dns::Counters* dns_counters() const { return dns_counters_; }
    TimePoint now() { return clock_.now(); }
    std::int64_t wall_now() { return clock_.wall(now()); }

private:
    // Bounds the caches of one command, whose keys come from clients.
    static constexpr std::size_t max_cached_requests = 64;

    struct LongPoll {
        std::uint64_t index = 0;
        TimePoint deadline{};
        std::function<void()> respond;  // sends the current state
    };

    // Returns the cache for a request, creating it if needed.
    template <class Request, class Reply>
    Cache& cache(ApiClient& client, const api::Command<Request, Reply>& command,
                 const Request& request = {}, Duration ttl = Cache::default_ttl) {
        std::map<std::string, Cache>& caches = caches_[command.name];
        const std::string key = command.encode_request(request);
        if (caches.size() >= max_cached_requests && !caches.contains(key))
            std::erase_if(caches, [](const auto& each) { return each.second.waiting() == 0; });
        const auto fetch = [&client, &command, request](const auto& done) {
            client.call(command, request, [done](Result<Reply> reply) {
                done(reply ? Result(CachedReply{std::in_place, std::move(*reply)}) : reply.error());
            });
        };
        return caches.try_emplace(key, fetch, ttl).first->second;
    }
    void poll_view();
    std::list<LongPoll> take_long_polls(const std::function<bool(const LongPoll&)>& is_due);
    void start_watch();
    void on_watched(const history::ChangeRecord& change);

    os::Clock& clock_;
    Connections connections_;
    std::function<void()> on_changes_;
    const dns::Counters* dns_counters_;
    std::map<std::string_view, Handler> handlers_;   // by path
    std::map<std::string_view, Interval> followed_;  // by path
    // By command name and encoded request.
    std::map<std::string_view, std::map<std::string, Cache>> caches_;
    std::list<LongPoll> long_polls_;
    bool polling_ = false;  // a long poll request to the agent is in flight
    TimePoint next_poll_at_{};
    std::uint64_t seen_index_ = 0;  // the highest index that a reply has had
    ChangeBuffer change_buffer_;
    std::optional<history::ChangeRecord> unfenced_leader_;
    Bytes journal_;
    std::uint64_t journal_oldest_ = 1;
    std::uint64_t next_change_ = 0;
    bool watch_needed_ = false;
    bool watch_starting_ = false;
    std::optional<std::uint64_t> paused_at_;
    std::uint64_t delays_ = 0;
    bool is_delayed_ = false;
    bool watches_leader_ = false;
    bool watching_ = false;
    TimePoint retry_watch_at_{};
};

void add_data_routes(Routes& routes);
void add_history_routes(Routes& routes);
void add_host_routes(Routes& routes);
void add_kv_routes(Routes& routes);
void add_lock_routes(Routes& routes);
void add_member_routes(Routes& routes);
void add_ring_routes(Routes& routes);
void add_service_routes(Routes& routes);
void add_status_routes(Routes& routes);

}  // namespace muster::http
