#include "agent/frontends/http/routes.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/frontends/api/protocol/history_range.h"
#include "agent/frontends/api/protocol/trace.h"
#include "agent/frontends/http/commands.h"
#include "agent/frontends/http/services.h"
#include "agent/platform/format/duration.h"
#include "agent/platform/format/encoder.h"

namespace muster::http {

namespace {

namespace commands = api::commands;

// Bounds the caches of one command, whose keys come from clients.
constexpr std::size_t max_cached_requests = 64;
// A ring status queries all agents and retries the silent ones once. Both attempts must fit in
// ApiClient::request_timeout.
constexpr Duration ring_status_timeout = std::chrono::seconds(2);
constexpr Duration ring_status_ttl = std::chrono::seconds(5);
// Listing the locks takes one round trip to the leader for each page.
constexpr Duration locks_ttl = std::chrono::seconds(1);
// Listing the jobs may also search the history.
constexpr Duration jobs_ttl = std::chrono::seconds(5);
constexpr Duration doctor_ttl = std::chrono::seconds(1);
// After this long an agent counts as started even if it has not joined. Its seeds may be gone.
constexpr Duration startup_timeout = std::chrono::minutes(1);

// Minimum time between attempts to start the watch.
constexpr Duration watch_retry_interval = std::chrono::seconds(5);

std::string to_json(const api::HistoryReply& page) {
    return api::json_object([&](format::JsonEncoder& json) {
        json.uint_field("oldest", page.oldest);
        json.uint_field("newest", page.newest);
        // As in `watch`, a position beyond the end is clamped to the end.
        json.uint_field("next", std::min(page.next, page.newest + 1));
        json.boolean_field("more", page.more);
        api::json_field(json, "changes", page.changes);
    });
}

// Returns what `muster ring owners` prints for one key.
std::string owners_json(const Bytes& key, const api::RingOwnersReply& reply) {
    return api::json_object([&](format::JsonEncoder& json) {
        json.text_field("ring", reply.ring);
        json.text_field("fingerprint", reply.fingerprint);
        json.text_field("key", key);
        json.text_list_field("owners",
                             reply.owners.empty() ? std::vector<Bytes>() : reply.owners[0]);
    });
}

// Omits the evidence. It quotes the output of checks, which may hold a password, and these routes
// have no authentication.
std::string public_findings_json(const api::DoctorReply& reply) {
    return api::json_object([&](format::JsonEncoder& json) {
        json.key("findings");
        json.begin_list(reply.findings.size());
        for (const api::Finding& each : reply.findings) {
            json.begin_map(2);
            json.text_field("finding", each.finding);
            json.text_field("remedy", each.remedy);
            json.end_map();
        }
        json.end_list();
    });
}

// Returns 404 if the agent rejected the request, as for an unknown name or a time before the
// retained history. Returns 503 if the agent did not reply or cannot read its history, and for a
// command without arguments, where nothing can be unknown.
Response failure_response(const api::CommandInfo& command, const Error& error) {
    const bool is_absent = command.has_request_body && !is_temporary(error) &&
                           (error.code == ErrorCode::Other || error.code == ErrorCode::NoInstance);
    return error_response(is_absent ? not_found : unavailable, error.text);
}

// A cluster that cannot have locks has none, so the list is empty and says why.
Response locks_failure_response(const Error& error, std::string_view list) {
    if (error.code != ErrorCode::NoVoters && error.code != ErrorCode::LocksUnsupported)
        return error_response(unavailable, error.text);
    return make_response(api::json_object([&](format::JsonEncoder& json) {
        api::json_field(json, list, std::vector<api::LockInfo>());
        json.text_field("reason", error.text);
        json.text_field("code", api::error_code_name(error.code));
    }));
}

// Returns why the agent is not ready, or an empty string if it is.
std::string_view readiness_problem(const api::StatsReply& stats) {
    if (api::stat(stats, "life", "ending") == "true")
        return "the agent is shutting down";
    if (api::stat(stats, "life", "joined") != "true")
        return "the agent has not joined any other member yet (see `muster doctor`)";
    if (api::stat(stats, "life", "drained") == "true")
        return "this host is drained (run `muster drain off` to undo that)";
    if (api::stat(stats, "life", "held_out") == "true")
        return "the other members hold this host out (see `muster doctor`)";
    return {};
}

bool has_started(const api::StatsReply& stats) {
    const Result<Duration> uptime = format::parse_duration(api::stat(stats, "agent", "uptime"));
    return api::stat(stats, "life", "joined") == "true" || (uptime && *uptime >= startup_timeout);
}

Response health_response(std::string_view problem) {
    if (problem.empty())
        return make_response("ok\n", 200, plain_text);
    return make_response(std::string(problem) + "\n", unavailable, plain_text);
}

}  // namespace

// The route table. The server handles /v1/watch and the page's files itself. Describe each route in
// page/openapi.yaml too.
void Routes::add_routes() {
    using api::ExplainRequest, api::RingRequest, api::RingStatusRequest;
    const auto health = [this](Health check) {
        return [this, check](const QueryParams&, const Done& done) { serve_health(check, done); };
    };
    handlers_ = {
        {"/v1/info", current(commands::stats)},
        {"/v1/leader", current(commands::leader)},
        {"/v1/coordinates", current(commands::coordinates)},
        {"/v1/trace", current(commands::traces)},
        {"/v1/explain",
         past(commands::explain, {param("member", &ExplainRequest::member, /*required=*/true)})},
        {"/v1/data", std::bind_front(&Routes::serve_data, this)},
        {"/v1/history", std::bind_front(&Routes::serve_history, this)},
        {"/v1/ring",
         custom<RingRequest>({{"at", set_at<RingRequest>}, param("ring", &RingRequest::ring)},
                             std::bind_front(&Routes::serve_ring, this))},
        {"/v1/ring/status",
         custom<RingStatusRequest>({param("ring", &RingStatusRequest::ring)},
                                   std::bind_front(&Routes::serve_ring_status, this))},
        {"/v1/locks", custom<api::LocksRequest>({param("name", &api::LocksRequest::name)},
                                                std::bind_front(&Routes::serve_locks, this))},
        {"/v1/jobs",
         custom<api::NoBody>({}, [this](api::NoBody, const Done& done) { serve_jobs(done); })},
        {"/v1/members", std::bind_front(&Routes::serve_members, this)},
        {"/v1/services", std::bind_front(&Routes::serve_services, this)},
        {"/v1/sd", std::bind_front(&Routes::serve_discovery, this)},
        {"/v1/pick", std::bind_front(&Routes::serve_pick, this)},
        {"/v1/ring/owners", std::bind_front(&Routes::serve_owners, this)},
        {"/v1/doctor",
         custom<api::NoBody>({}, [this](api::NoBody, const Done& done) { serve_doctor(done); })},
        {"/metrics",
         custom<api::NoBody>({}, [this](api::NoBody, const Done& done) { serve_metrics(done); })},
        {"/healthz/live", health(Health::Live)},
        {"/healthz/ready", health(Health::Ready)},
        {"/healthz/startup", health(Health::Startup)},
    };
}

Routes::Routes(os::Clock& clock, const Connections& connections, std::function<void()> on_changes,
               const dns::Counters* dns_counters)
    : clock_(clock),
      connections_(connections),
      on_changes_(std::move(on_changes)),
      dns_counters_(dns_counters) {
    add_routes();
}

bool Routes::handle(const std::string& path, const QueryParams& parameters, const Done& done) {
    const auto found = handlers_.find(path);
    if (found == handlers_.end())
        return false;
    found->second(parameters, done);
    return true;
}

template <class Request, class Reply>
Routes::Handler Routes::current(const api::Command<Request, Reply>& command,
                                ParamsOf<Request> params) {
    return custom<Request>(std::move(params),
                           [this, &command](const Request& request, const Done& done) {
                               serve_cached(connections_.current, command, request, done);
                           });
}

template <class Request, class Reply>
Routes::Handler Routes::past(const api::Command<Request, Reply>& command,
                             ParamsOf<Request> params) {
    return custom<Request>(std::move(params),
                           [this, &command](const Request& request, const Done& done) {
                               serve_past(command, request, done);
                           });
}

template <class Request>
Routes::Handler Routes::custom(Params<Request> params,
                               std::function<void(const Request&, const Done&)> serve) {
    return [this, params, serve](const QueryParams& parameters, const Done& done) {
        const Result<Request> request = parse_params(params, parameters, wall_now());
        request ? serve(*request, done) : done(error_response(bad_request, request.error().text));
    };
}

template <class Reply>
Response Routes::CachedReply::response() const {
    if (!json)
        json = std::make_shared<const std::string>(to_json(as<Reply>()));
    return {.body = json};
}

template <class Request, class Reply>
Routes::Cache& Routes::cache(ApiClient& client, const api::Command<Request, Reply>& command,
                             const Request& request, Duration ttl) {
    std::map<std::string, Cache>& caches = caches_[command.name];
    const std::string key = command.encode_request(request);
    if (caches.size() >= max_cached_requests && !caches.contains(key))
        std::erase_if(caches, [](const auto& each) { return each.second.waiting() == 0; });
    const auto fetch = [&client, &command, request](const auto& done) {
        client.call(command, request, [done](Result<Reply> reply) {
            done(reply ? Result(CachedReply{*std::move(reply)}) : reply.error());
        });
    };
    return caches.try_emplace(key, fetch, ttl).first->second;
}

template <class Request, class Reply>
void Routes::serve_cached(ApiClient& client, const api::Command<Request, Reply>& command,
                          const Request& request, const Done& done, Duration ttl) {
    const auto respond = [&command, done](const Result<Cache::Shared>& cached) {
        done(cached ? (*cached)->response<Reply>() : failure_response(command, cached.error()));
    };
    cache(client, command, request, ttl).get(clock_.now(), respond);
}

template <class Request, class Reply>
void Routes::serve_past(const api::Command<Request, Reply>& command, const Request& request,
                        const Done& done) {
    connections_.past.call(command, request, [&command, done](const Result<Reply>& reply) {
        done(reply ? make_response(to_json(*reply)) : failure_response(command, reply.error()));
    });
}

template <class Request, class Reply, class Use>
void Routes::with_current(const api::Command<Request, Reply>& command, const Done& done, Use use) {
    const auto on_reply = [done, use](const Result<Cache::Shared>& cached) {
        cached ? use(**cached) : done(error_response(unavailable, cached.error().text));
    };
    cache(connections_.current, command).get(clock_.now(), on_reply);
}

// ---- members ----

Response Routes::members_response(const CachedReply& all, const MembersQuery& query) {
    if (query.has_filters())
        return make_response(to_json(filter_members(all.as<api::MembersReply>(), query)));
    return all.response<api::MembersReply>();
}

void Routes::serve_members(const QueryParams& parameters, const Done& done) {
    const Result<MembersQuery> parsed = parse_members_query(parameters, wall_now());
    if (!parsed)
        return done(error_response(bad_request, parsed.error().text));
    const MembersQuery& query = *parsed;
    if (query.at) {
        const auto respond = [query, done](Result<api::MembersReply> all) {
            done(all ? members_response({*std::move(all)}, query)
                     : failure_response(commands::members_at, all.error()));
        };
        return connections_.past.call(commands::members_at, *query.at, respond);
    }
    with_current(commands::members, done, [this, query, done](const CachedReply& all) {
        const std::uint64_t index = all.as<api::MembersReply>().index.value_or(0);
        // Reply at once to a higher index too. It comes from a run before the clock was set back,
        // and might never be reached.
        if (query.after_index != index)
            return done(members_response(all, query));
        add_long_poll(index, query.wait, [this, query, done] {
            with_current(commands::members, done, [query, done](const CachedReply& latest) {
                done(members_response(latest, query));
            });
        });
    });
}

// ---- services ----

Response Routes::services_response(const CachedReply& all, const ServicesQuery& query) {
    if (!query.has_filters())
        return all.response<api::ServicesReply>();
    const Result<api::ServicesReply> reply = filter_services(all.as<api::ServicesReply>(), query);
    return reply ? make_response(to_json(*reply)) : error_response(unavailable, reply.error().text);
}

void Routes::serve_services(const QueryParams& parameters, const Done& done) {
    const Result<ServicesQuery> parsed = parse_services_query(parameters);
    if (!parsed)
        return done(error_response(bad_request, parsed.error().text));
    const ServicesQuery& query = *parsed;
    with_current(commands::services, done, [this, query, done](const CachedReply& all) {
        const std::uint64_t index = all.as<api::ServicesReply>().index;
        if (query.after_index != index)
            return done(services_response(all, query));
        add_long_poll(index, query.wait, [this, query, done] {
            with_current(commands::services, done, [query, done](const CachedReply& latest) {
                done(services_response(latest, query));
            });
        });
    });
}

void Routes::serve_discovery(const QueryParams& parameters, const Done& done) {
    const Result<ServicesQuery> parsed = parse_discovery_query(parameters);
    if (!parsed)
        return done(error_response(bad_request, parsed.error().text));
    with_current(commands::services, done, [query = *parsed, done](const CachedReply& all) {
        const Result<api::ServicesReply> reply =
            filter_services(all.as<api::ServicesReply>(), query);
        done(reply ? make_response(target_groups(*reply))
                   : error_response(unavailable, reply.error().text));
    });
}

// ---- member data ----

void Routes::serve_data(const QueryParams& parameters, const Done& done) {
    const Result<DataQuery> parsed = parse_data_query(parameters);
    if (!parsed)
        return done(error_response(bad_request, parsed.error().text));
    const auto respond = [this, query = *parsed, done](const Result<Cache::Shared>& cached) {
        if (!cached)
            return done(failure_response(commands::data, cached.error()));
        if (query.after_index != (*cached)->as<api::DataReply>().index)
            return done((*cached)->response<api::DataReply>());
        add_long_poll(*query.after_index, query.wait, [this, query, done] {
            serve_cached(connections_.rings, commands::data, query.request(), done);
        });
    };
    cache(connections_.rings, commands::data, parsed->request()).get(clock_.now(), respond);
}

// Not cached, because consecutive picks must differ.
void Routes::serve_pick(const QueryParams& parameters, const Done& done) const {
    const Result<api::PickRequest> request = parse_pick_query(parameters);
    if (!request)
        return done(error_response(bad_request, request.error().text));
    connections_.current.call(commands::pick, *request,
                              [done](const Result<api::PickReply>& reply) {
                                  done(reply ? make_response(to_json(*reply))
                                             : failure_response(commands::pick, reply.error()));
                              });
}

// ---- long polls ----

// Calls `respond` once the view's index exceeds `index`, or after `wait`.
void Routes::add_long_poll(std::uint64_t index, Duration wait, std::function<void()> respond) {
    seen_index_ = std::max(seen_index_, index);
    long_polls_.push_back({index, clock_.now() + wait, std::move(respond)});
    poll_view();
}

// Sends one request on behalf of all long polls. It waits for the next change of the view,
// regardless of their filters.
void Routes::poll_view() {
    if (polling_ || long_polls_.empty() || clock_.now() < next_poll_at_)
        return;
    polling_ = true;
    next_poll_at_ = clock_.now() + Cache::default_ttl;
    const auto on_reply = [this](Result<api::MembersReply> reply) {
        polling_ = false;
        if (reply)
            on_view(*std::move(reply));
        tick(clock_.now());
    };
    connections_.long_poll.call(commands::members, {}, on_reply, seen_index_ + 1,
                                std::chrono::seconds(30));
}

void Routes::on_view(api::MembersReply members) {
    seen_index_ = std::max(seen_index_, members.index.value_or(0));
    const auto all = std::make_shared<const CachedReply>(CachedReply{std::move(members)});
    for (auto& [request, cached] : caches_[commands::data.name])
        cached.expire();
    cache(connections_.current, commands::members).put(clock_.now(), all);
    cache(connections_.current, commands::services).expire();
}

// Removes the long polls that are due and returns them.
std::list<Routes::LongPoll> Routes::take_long_polls(
    const std::function<bool(const LongPoll&)>& is_due) {
    std::list<LongPoll> due;
    for (auto next = long_polls_.begin(); next != long_polls_.end();)
        if (const auto each = next++; is_due(*each))
            due.splice(due.end(), long_polls_, each);
    return due;
}

void Routes::tick(TimePoint now) {
    if (watch_needed_ && !watching_ && now >= retry_watch_at_ && !connections_.changes.is_closed())
        start_watch();
    const auto is_due = [this, now](const LongPoll& poll) {
        return poll.index < seen_index_ || poll.deadline <= now;
    };
    for (const LongPoll& each : take_long_polls(is_due))
        each.respond();
    poll_view();
}

// ---- rings ----

void Routes::serve_ring(const api::RingRequest& request, const Done& done) {
    if (request.is_historical())
        return serve_past(commands::ring, request, done);
    serve_cached(connections_.rings, commands::ring, request, done);
}

void Routes::serve_owners(const QueryParams& parameters, const Done& done) const {
    const Result<api::RingOwnersRequest> request = parse_owners_query(parameters);
    if (!request)
        return done(error_response(bad_request, request.error().text));
    const auto respond = [key = request->keys[0], done](const Result<api::RingOwnersReply>& reply) {
        done(reply ? make_response(owners_json(key, *reply))
                   : failure_response(commands::ring_owners, reply.error()));
    };
    connections_.rings.call(commands::ring_owners, *request, respond);
}

// This queries all agents, so the result is cached for longer and the query has a short timeout.
void Routes::serve_ring_status(api::RingStatusRequest request, const Done& done) {
    request.timeout = ring_status_timeout;
    serve_cached(connections_.broadcast, commands::ring_status, request, done, ring_status_ttl);
}

// ---- locks ----

// All clients share one list of all locks, so the load on the leader does not depend on the names
// that they ask for.
void Routes::serve_locks(const api::LocksRequest& request, const Done& done) {
    if (auto result = request.validate(); !result)
        return done(error_response(bad_request, result.error().text));
    const auto respond = [name = request.name, done](const Result<Cache::Shared>& cached) {
        if (!cached)
            return done(locks_failure_response(cached.error(), "locks"));
        if (name.empty())
            return done((*cached)->response<api::LocksReply>());
        const auto& all = (*cached)->as<api::LocksReply>();
        api::LocksReply selected;
        std::copy_if(all.locks.begin(), all.locks.end(), std::back_inserter(selected.locks),
                     [&name](const api::LockInfo& lock) { return lock.name == name; });
        done(make_response(to_json(selected)));
    };
    cache(connections_.locks, commands::locks, {}, locks_ttl).get(clock_.now(), respond);
}

void Routes::serve_jobs(const Done& done) {
    const auto respond = [done](const Result<Cache::Shared>& cached) {
        done(cached ? (*cached)->response<api::JobsReply>()
                    : locks_failure_response(cached.error(), "jobs"));
    };
    cache(connections_.locks, commands::jobs, {}, jobs_ttl).get(clock_.now(), respond);
}

// ---- history ----

void Routes::serve_history(const QueryParams& parameters, const Done& done) {
    const Result<HistoryQuery> query = parse_history_query(parameters, wall_now());
    if (!query)
        return done(error_response(bad_request, query.error().text));
    const auto respond = [until_ns = query->until_ns, done](Result<api::HistoryReply> page) {
        if (!page)
            return done(failure_response(commands::history, page.error()));
        if (until_ns)
            api::clip_page(*page, *until_ns);
        done(make_response(to_json(*page)));
    };
    const api::HistoryRequest& request = *query;
    connections_.past.call(commands::history, request, respond);
}

void Routes::changes_from(std::uint64_t seq, ApiClient::Callback<api::HistoryReply> done) {
    constexpr std::uint64_t page = 200;
    connections_.past.call(commands::history, {.from = seq, .limit = page}, std::move(done));
}

void Routes::set_watch_needed(bool needed) {
    if (std::exchange(watch_needed_, needed) == needed)
        return;
    watch_starting_ = needed;
    if (needed)
        return start_watch();
    connections_.changes.stop_watch();
    watching_ = false;
    change_buffer_.clear();
    journal_.clear();
    next_change_ = 0;
}

// Starts a watch for all future changes, which fills the change buffer.
void Routes::start_watch() {
    watching_ = true;
    retry_watch_at_ = clock_.now() + watch_retry_interval;
    connections_.changes.watch(
        {},
        [this](const Result<api::WatchReply>& started) {
            watching_ = started.has_value();
            watch_starting_ = false;
            if (!started)
                return on_changes_();
            if (journal_ != started->journal)
                change_buffer_.clear();
            change_buffer_.resume_at(started->from);
            journal_ = started->journal;
            journal_oldest_ = started->oldest;
            next_change_ = started->from;
            on_changes_();
        },
        [this](const Result<api::WatchRecord>& watched) {
            if (!watched) {
                watching_ = false;  // tick() restarts the watch
                return;
            }
            if (watched->gap) {
                change_buffer_.clear();
                next_change_ = watched->gap->to + 1;
            } else if (watched->change) {
                change_buffer_.add(to_buffered_change(*watched->change));
                next_change_ = watched->change->seq + 1;
            }
            on_changes_();
        });
}

// ---- metrics and health ----

void Routes::serve_doctor(const Done& done) {
    const auto respond = [done](const Result<Cache::Shared>& cached) {
        done(cached ? make_response(public_findings_json((*cached)->as<api::DoctorReply>()))
                    : failure_response(commands::doctor, cached.error()));
    };
    cache(connections_.current, commands::doctor, {}, doctor_ttl).get(clock_.now(), respond);
}

void Routes::serve_metrics(const Done& done) {
    const auto input = std::make_shared<MetricsInput>();
    // Fetch sequentially. The requests share a connection, which replies in order anyway.
    with_current(commands::stats, done, [=, this](const CachedReply& stats) {
        input->stats = stats.as<api::StatsReply>();
        with_current(commands::leader, done, [=, this](const CachedReply& leader) {
            input->leader = leader.as<api::LeaderReply>();
            with_current(commands::hooks, done, [=, this](const CachedReply& list) {
                input->hooks = list.as<api::HooksReply>().hooks;
                add_service_metrics(input, done);
            });
        });
    });
}

// Completes the input and responds. The other metrics are served even if the services are not
// known, as before the agent has joined.
void Routes::add_service_metrics(const std::shared_ptr<MetricsInput>& input, const Done& done) {
    const auto on_local = [=, this](const Result<Cache::Shared>& local) {
        if (local)
            input->local_instances = (*local)->as<api::ServicesReply>().instances;
        if (dns_counters_ != nullptr)
            input->dns_counters = *dns_counters_;
        done(make_response(metrics(*input), 200, "text/plain; version=0.0.4; charset=utf-8"));
    };
    const auto on_all = [=, this](const Result<Cache::Shared>& all) {
        if (all) {
            input->services =
                service_counter_.count(clock_.now(), (*all)->as<api::ServicesReply>());
        }
        cache(connections_.current, commands::services, {.local = true})
            .get(clock_.now(), on_local);
    };
    cache(connections_.current, commands::services).get(clock_.now(), on_all);
}

// Live succeeds if the agent's event loop responds. It ignores the cluster's state, which a restart
// would not fix. Ready succeeds if the agent has joined and is not leaving, drained or held out.
// Startup succeeds once the agent has joined or has run for startup_timeout.
void Routes::serve_health(Health check, const Done& done) {
    if (check == Health::Startup && started_)
        return done(health_response({}));
    const auto respond = [this, check, done](const Result<Cache::Shared>& cached) {
        if (!cached)
            return done(health_response(cached.error().text));
        const auto& stats = (*cached)->as<api::StatsReply>();
        if (check != Health::Startup)
            return done(health_response(check == Health::Ready ? readiness_problem(stats) : ""));
        started_ = has_started(stats);
        done(health_response(started_ ? "" : "the agent is still trying to join the cluster"));
    };
    cache(connections_.current, commands::stats).get(clock_.now(), respond);
}

}  // namespace muster::http
