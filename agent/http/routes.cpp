#include "agent/http/routes.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/api/messages/hook_reader.h"
#include "agent/api/messages/ring_messages.h"
#include "agent/api/messages/shapes.h"
#include "agent/api/messages/traces.h"
#include "agent/format/duration.h"
#include "agent/format/encoder.h"

namespace muster::http {

namespace {

// Bounds the per-ring caches, whose keys come from clients.
constexpr std::size_t max_cached_rings = 64;
// A ring status queries all agents and retries the silent ones once. Both attempts must fit in
// ApiClient::request_timeout.
constexpr Duration ring_status_timeout = std::chrono::seconds(2);
constexpr Duration ring_status_ttl = std::chrono::seconds(5);
// After this long an agent counts as started even if it has not joined. Its seeds may be gone.
constexpr Duration startup_timeout = std::chrono::minutes(1);

// Minimum time between attempts to start the watch.
constexpr Duration watch_retry_interval = std::chrono::seconds(5);

std::string history_json(const api::HistoryReply& page) {
    return api::object([&](format::JsonEncoder& json) {
        json.uint_field("oldest", page.oldest);
        json.uint_field("newest", page.newest);
        // As in `watch`, a position beyond the end is clamped to the end.
        json.uint_field("next", std::min(page.next, page.newest + 1));
        json.boolean_field("more", page.more);
        json.key("changes");
        json.begin_list(page.changes.size());
        for (const history::ChangeRecord& change : page.changes)
            history::write_json(json, change);
        json.end_list();
    });
}

Result<std::string> traces_to_json(const api::Value& body) {
    const Result<std::vector<api::TraceReply>> traces = api::read_traces(body);
    return traces ? Result<std::string>(api::traces_json(*traces)) : traces.error();
}

Response health(bool healthy, std::string_view text) {
    return make_response(std::string(text) + "\n", healthy ? 200 : unavailable, plain_text);
}

}  // namespace

template <class T>
typename ReplyCache<T>::Fetch Routes::make_fetch(ApiClient& client, api::Command command,
                                                 Result<T> (*read)(const api::Value&)) {
    return [&client, command, read](const std::function<void(Result<T>)>& done) {
        client.call(command, {}, [read, done](const Result<api::Value>& reply) {
            done(reply ? read(*reply) : Result<T>(reply.error()));
        });
    };
}

Routes::Routes(os::Clock& clock, const Connections& connections, std::function<void()> on_changes)
    : clock_(clock),
      current_client_(connections.current),
      past_client_(connections.past),
      long_poll_client_(connections.long_poll),
      ring_client_(connections.rings),
      broadcast_client_(connections.broadcast),
      watch_client_(connections.changes),
      on_changes_(std::move(on_changes)),
      members_(make_fetch<MemberList>(current_client_, api::Command::Members, read_member_list)),
      coordinates_(make_fetch<api::CoordinatesReply>(current_client_, api::Command::Coordinates,
                                                     api::read_coordinates)),
      leader_(
          make_fetch<api::LeaderReply>(current_client_, api::Command::Leader, api::read_leader)),
      traces_(make_fetch<std::string>(current_client_, api::Command::Traces, traces_to_json)),
      stats_(
          make_fetch<api::StatsReply>(current_client_, api::Command::Statistics, api::read_stats)),
      hooks_(make_fetch<std::vector<api::HookInfo>>(current_client_, api::Command::Hooks,
                                                    api::read_hooks)) {
    start_watch();
}

bool Routes::handle(const std::string& path, const QueryParams& parameters, const Done& done) {
    using Handler = void (Routes::*)(const QueryParams&, const Done&);
    static const std::map<std::string, Handler, std::less<>> paths{
        {"/metrics", &Routes::metrics_text}, {"/healthz/live", &Routes::live},
        {"/healthz/ready", &Routes::ready},  {"/healthz/startup", &Routes::startup},
        {"/v1/members", &Routes::members},   {"/v1/leader", &Routes::leader},
        {"/v1/ring", &Routes::ring},         {"/v1/ring/status", &Routes::ring_status},
        {"/v1/history", &Routes::history},   {"/v1/explain", &Routes::explain},
        {"/v1/info", &Routes::info},         {"/v1/coordinates", &Routes::coordinates},
        {"/v1/trace", &Routes::traces},
    };
    const auto found = paths.find(path);
    if (found == paths.end())
        return false;
    (this->*found->second)(parameters, done);
    return true;
}

// Returns 404 if the agent rejected the request, as for an unknown name or a time before the
// retained history. Returns 503 if the agent did not reply or cannot read its history.
Response Routes::api_error_response(const ApiClient& client, const Error& error) {
    const bool is_absent = client.was_rejected() && !error.text.starts_with(api::history_unread);
    return error_response(is_absent ? not_found : unavailable, error.text);
}

template <class T, class Request>
void Routes::query_past(api::Command command, const Request& request,
                        Result<T> (*read)(const api::Value& body),
                        std::function<std::string(const T&)> render, const Done& done) {
    std::string body;
    encode_body(request, body);
    past_client_.call(
        command, body,
        [this, read, show = std::move(render), done](const Result<api::Value>& reply) {
            if (!reply)
                return done(api_error_response(past_client_, reply.error()));
            const Result<T> value = read(*reply);
            if (!value)
                return done(error_response(unavailable, value.error().text));
            done(http::make_response(show(*value)));
        });
}

// ---- members ----

Result<Routes::MemberList> Routes::read_member_list(const api::Value& body) {
    Result<api::MembersReply> members = api::read_members(body);
    if (!members)
        return members.error();
    auto json = std::make_shared<const std::string>(api::members_json(*members));
    return MemberList{*std::move(members), std::move(json)};
}

Response Routes::members_response(const MemberList& all, const MembersQuery& query) {
    if (query.has_filters())
        return http::make_response(api::members_json(filter_members(all.members, query)));
    return {.body = all.json};
}

void Routes::members(const QueryParams& parameters, const Done& done) {
    Result<MembersQuery> query = parse_members_query(parameters, wall_now());
    if (!query)
        return done(error_response(bad_request, query.error().text));
    if (query->at)
        return members_at(*query, done);
    const auto on_members = [this, question = *std::move(query),
                             done](const Result<ReplyCache<MemberList>::Shared>& all) {
        if (!all)
            return done(error_response(unavailable, all.error().text));
        seen_index_ = (*all)->members.index.value_or(0);
        // Reply at once to a higher index too. It comes from a run before the clock was set back,
        // and might never be reached.
        if (!question.after_index || *question.after_index != seen_index_)
            return done(members_response(**all, question));
        long_polls_.push_back(
            {*question.after_index, clock_.now() + question.wait, question, done});
        poll_view();
    };
    members_.get(clock_.now(), on_members);
}

void Routes::members_at(const MembersQuery& query, const Done& done) {
    query_past<api::MembersReply>(
        api::Command::MembersAt, *query.at, api::read_members,
        [query](const api::MembersReply& members) {
            return api::members_json(query.has_filters() ? filter_members(members, query)
                                                         : members);
        },
        done);
}

// Sends one request on behalf of all long polls. It waits for the next change of the view,
// regardless of their filters.
void Routes::poll_view() {
    if (polling_ || long_polls_.empty() || clock_.now() < next_poll_at_)
        return;
    polling_ = true;
    next_poll_at_ = clock_.now() + ReplyCache<MemberList>::default_ttl;
    long_poll_client_.call_at_index(
        api::Command::Members, seen_index_ + 1, std::chrono::seconds(30),
        [this](const Result<api::Value>& reply) {
            polling_ = false;
            Result<MemberList> all =
                reply ? read_member_list(*reply) : Result<MemberList>(reply.error());
            if (all)
                on_view(std::make_shared<const MemberList>(*std::move(all)));
            tick(clock_.now());
        });
}

void Routes::on_view(const ReplyCache<MemberList>::Shared& all) {
    members_.put(clock_.now(), all);
    seen_index_ = all->members.index.value_or(0);
    std::list<LongPoll> finished;
    for (auto each = long_polls_.begin(); each != long_polls_.end();) {
        const auto next = std::next(each);
        if (each->index < seen_index_)
            finished.splice(finished.end(), long_polls_, each);
        each = next;
    }
    for (const LongPoll& each : finished)
        each.done(members_response(*all, each.query));
}

// An expired long poll receives the current view.
void Routes::tick(TimePoint now) {
    poll_view();
    if (!watching_ && now >= retry_watch_at_ && !watch_client_.is_closed())
        start_watch();
    std::list<LongPoll> finished;
    for (auto each = long_polls_.begin(); each != long_polls_.end();) {
        const auto next = std::next(each);
        if (each->deadline <= now)
            finished.splice(finished.end(), long_polls_, each);
        each = next;
    }
    for (LongPoll& each : finished) {
        members_.get(now, [question = std::move(each.query), done = std::move(each.done)](
                              const Result<ReplyCache<MemberList>::Shared>& all) {
            done(all ? members_response(**all, question)
                     : error_response(unavailable, all.error().text));
        });
    }
}

// ---- other current state ----

void Routes::coordinates(const QueryParams& parameters, const Done& done) {
    if (const auto error = check_no_params(parameters))
        return done(error_response(bad_request, error->text));
    coordinates_.get(clock_.now(),
                     [done](const Result<ReplyCache<api::CoordinatesReply>::Shared>& all) {
                         done(all ? http::make_response(api::coordinates_json(**all))
                                  : error_response(unavailable, all.error().text));
                     });
}

void Routes::traces(const QueryParams& parameters, const Done& done) {
    if (const auto error = check_no_params(parameters))
        return done(error_response(bad_request, error->text));
    traces_.get(clock_.now(), [done](const Result<ReplyCache<std::string>::Shared>& all) {
        done(all ? http::make_response(**all) : error_response(unavailable, all.error().text));
    });
}

void Routes::leader(const QueryParams& parameters, const Done& done) {
    if (const auto error = check_no_params(parameters))
        return done(error_response(bad_request, error->text));
    leader_.get(clock_.now(), [done](const Result<ReplyCache<api::LeaderReply>::Shared>& leader) {
        done(leader ? http::make_response(api::leader_json(**leader))
                    : error_response(unavailable, leader.error().text));
    });
}

template <class T, class Request>
ReplyCache<T>& Routes::ring_cache(ByRing<T>& rings, ApiClient& client, api::Command command,
                                  const Request& request, Result<T> (*read)(const api::Value& body),
                                  Duration ttl) {
    if (rings.size() >= max_cached_rings && !rings.contains(request.ring))
        std::erase_if(rings, [](const auto& each) { return each.second.waiting() == 0; });
    const auto fetch = [&client, command, request,
                        read](const std::function<void(Result<T>)>& done) {
        std::string body;
        encode_body(request, body);
        client.call(command, body, [read, done](const Result<api::Value>& reply) {
            done(reply ? read(*reply) : Result<T>(reply.error()));
        });
    };
    return rings.try_emplace(request.ring, fetch, ttl).first->second;
}

void Routes::ring(const QueryParams& parameters, const Done& done) {
    const Result<api::RingRequest> request = parse_ring_query(parameters, wall_now());
    if (!request)
        return done(error_response(bad_request, request.error().text));
    if (request->is_historical())
        return this->query_past<api::RingReply>(api::Command::Ring, *request, api::read_ring,
                                                api::ring_json, done);
    ring_cache(rings_, ring_client_, api::Command::Ring, *request, api::read_ring)
        .get(clock_.now(), [this, done](const Result<ReplyCache<api::RingReply>::Shared>& ring) {
            done(ring ? http::make_response(api::ring_json(**ring))
                      : api_error_response(ring_client_, ring.error()));
        });
}

// This queries all agents, so the result is cached for longer and the query has a short timeout.
void Routes::ring_status(const QueryParams& parameters, const Done& done) {
    const Result<Bytes> name = parse_ring_name(parameters);
    if (!name)
        return done(error_response(bad_request, name.error().text));
    ring_cache(ring_statuses_, broadcast_client_, api::Command::RingStatus,
               api::RingStatusRequest{.ring = *name, .timeout = ring_status_timeout},
               api::read_ring_status, ring_status_ttl)
        .get(clock_.now(),
             [this, done](const Result<ReplyCache<api::RingStatusReply>::Shared>& status) {
                 done(status ? http::make_response(api::ring_status_json(**status))
                             : api_error_response(broadcast_client_, status.error()));
             });
}

void Routes::info(const QueryParams& parameters, const Done& done) {
    if (const auto error = check_no_params(parameters))
        return done(error_response(bad_request, error->text));
    stats_.get(clock_.now(), [done](const Result<ReplyCache<api::StatsReply>::Shared>& stats) {
        done(stats ? http::make_response(api::stats_json(**stats))
                   : error_response(unavailable, stats.error().text));
    });
}

// ---- history ----

void Routes::history(const QueryParams& parameters, const Done& done) {
    const Result<api::HistoryRequest> request = parse_history_query(parameters, wall_now());
    if (!request)
        return done(error_response(bad_request, request.error().text));
    query_past<api::HistoryReply>(api::Command::History, *request, api::read_history, history_json,
                                  done);
}

void Routes::explain(const QueryParams& parameters, const Done& done) {
    const Result<api::ExplainRequest> request = parse_explain_query(parameters);
    if (!request)
        return done(error_response(bad_request, request.error().text));
    std::string body;
    encode_body(*request, body);
    past_client_.call(api::Command::Explain, body, [this, done](const Result<api::Value>& reply) {
        if (!reply)
            return done(api_error_response(past_client_, reply.error()));
        const Result<api::ExplainReply> explanation = api::read_story(*reply);
        done(explanation ? http::make_response(api::story_json(*explanation))
                         : error_response(unavailable, explanation.error().text));
    });
}

void Routes::changes_from(std::uint64_t seq,
                          std::function<void(const Result<api::HistoryReply>&)> done) {
    constexpr std::uint64_t page = 200;
    std::string body;
    encode_body(api::HistoryRequest{.from = seq, .limit = page}, body);
    past_client_.call(
        api::Command::History, body, [done = std::move(done)](const Result<api::Value>& reply) {
            done(reply ? api::read_history(*reply) : Result<api::HistoryReply>(reply.error()));
        });
}

// Starts a watch for all future changes, which fills the change buffer.
void Routes::start_watch() {
    watching_ = true;
    retry_watch_at_ = clock_.now() + watch_retry_interval;
    watch_client_.watch(
        {},
        [this](const Result<api::Value>& reply) {
            const Result<api::WatchReply> started =
                reply ? api::read_watch(*reply) : Result<api::WatchReply>(reply.error());
            watching_ = started.has_value();
            if (!started)
                return;
            if (journal_ != started->journal)
                change_buffer_.clear();
            change_buffer_.resume_at(started->from);
            journal_ = started->journal;
            journal_oldest_ = started->oldest;
            on_changes_();
        },
        [this](const Result<api::Value>& record) {
            const Result<api::WatchRecord> watched =
                record ? api::read_watched(*record) : Result<api::WatchRecord>(record.error());
            if (!watched) {
                watching_ = false;  // tick() restarts the watch
                return;
            }
            if (watched->gap)
                change_buffer_.clear();
            else if (watched->change)
                change_buffer_.add(to_buffered_change(*watched->change));
            on_changes_();
        });
}

// ---- metrics and health ----

void Routes::metrics_text(const QueryParams& parameters, const Done& done) {
    if (const auto error = check_no_params(parameters))
        return done(error_response(bad_request, error->text));
    const auto input = std::make_shared<MetricsInput>();
    const TimePoint now = clock_.now();
    // Fetch sequentially. The three requests share a connection, which replies in order anyway.
    stats_.get(now, [=, this](const Result<ReplyCache<api::StatsReply>::Shared>& stats) {
        if (!stats)
            return done(error_response(unavailable, stats.error().text));
        input->stats = **stats;
        leader_.get(now, [=, this](const Result<ReplyCache<api::LeaderReply>::Shared>& leader) {
            if (!leader)
                return done(error_response(unavailable, leader.error().text));
            input->leader = **leader;
            hooks_.get(now,
                       [=](const Result<ReplyCache<std::vector<api::HookInfo>>::Shared>& hooks) {
                           if (!hooks)
                               return done(error_response(unavailable, hooks.error().text));
                           input->hooks = **hooks;
                           done(http::make_response(metrics(*input), 200,
                                                    "text/plain; version=0.0.4; charset=utf-8"));
                       });
        });
    });
}

// Succeeds if the agent's event loop responds. Ignores the cluster's state, which a restart would
// not fix.
void Routes::live(const QueryParams& /*parameters*/, const Done& done) {
    stats_.get(clock_.now(), [done](const Result<ReplyCache<api::StatsReply>::Shared>& stats) {
        done(stats ? health(true, "ok") : health(false, stats.error().text));
    });
}

// Succeeds if the agent has joined and is neither leaving nor drained.
void Routes::ready(const QueryParams& /*parameters*/, const Done& done) {
    stats_.get(clock_.now(), [done](const Result<ReplyCache<api::StatsReply>::Shared>& stats) {
        if (!stats)
            return done(health(false, stats.error().text));
        if (api::stat(**stats, "life", "ending") == "true")
            return done(health(false, "the agent leaves the cluster"));
        if (api::stat(**stats, "life", "joined") != "true")
            return done(
                health(false, "the agent has met no other member yet (see `muster doctor`)"));
        if (api::stat(**stats, "life", "drained") == "true")
            return done(health(false, "this host is drained (until `muster drain off`)"));
        done(health(true, "ok"));
    });
}

// Succeeds once the agent has joined or has run for startup_timeout.
void Routes::startup(const QueryParams& /*parameters*/, const Done& done) {
    if (started_)
        return done(health(true, "ok"));
    stats_.get(
        clock_.now(), [this, done](const Result<ReplyCache<api::StatsReply>::Shared>& stats) {
            if (!stats)
                return done(health(false, stats.error().text));
            const Result<Duration> uptime =
                format::parse_duration(api::stat(**stats, "agent", "uptime"));
            started_ = api::stat(**stats, "life", "joined") == "true" ||
                       (uptime && *uptime >= startup_timeout);
            done(started_ ? health(true, "ok")
                          : health(false, "the agent looks for the members that it is to join"));
        });
}

}  // namespace muster::http
