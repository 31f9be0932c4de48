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
constexpr std::size_t most_rings = 64;
// A ring status queries all agents and retries the silent ones once. Both attempts must fit in
// ApiClient::request_timeout.
constexpr Duration inquiry_patience = std::chrono::seconds(2);
constexpr Duration inquiry_freshness = std::chrono::seconds(5);
// After this long an agent counts as started even if it has not joined. Its seeds may be gone.
constexpr Duration startup_patience = std::chrono::minutes(1);

// Minimum time between attempts to start the watch.
constexpr Duration follow_again = std::chrono::seconds(5);

std::string history_json(const api::ReadHistory& page) {
    return api::object([&](api::JsonEncoder& json) {
        json.natural_field("oldest", page.oldest);
        json.natural_field("newest", page.newest);
        // As in `watch`, a position beyond the end is clamped to the end.
        json.natural_field("next", std::min(page.next, page.newest + 1));
        json.boolean_field("more", page.more);
        json.key("changes");
        json.begin_list(page.changes.size());
        for (const api::ReadChange& change : page.changes)
            api::write(json, change);
        json.end_list();
    });
}

Result<std::string> shown_traces(const api::Value& body) {
    const Result<std::vector<api::ReadTrace>> traces = api::read_traces(body);
    return traces ? Result<std::string>(api::traces_json(*traces)) : traces.error();
}

Answer health(bool well, std::string_view words) {
    return answer(std::string(words) + "\n", well ? 200 : unavailable, plain_text);
}

}  // namespace

template <class T>
typename Cached<T>::Ask Site::asks(Upstream& upstream, api::Command command,
                                   Result<T> (*read)(const api::Value&)) {
    return [&upstream, command, read](const std::function<void(Result<T>)>& done) {
        upstream.ask(command, {}, [read, done](const Result<api::Value>& reply) {
            done(reply ? read(*reply) : Result<T>(reply.error()));
        });
    };
}

Site::Site(net::Clock& clock, const Connections& connections, std::function<void()> fed)
    : clock_(clock),
      questions_(connections.questions),
      past_(connections.past),
      waiting_(connections.waits),
      rings_asked_(connections.rings),
      inquiries_(connections.inquiries),
      changes_(connections.changes),
      fed_(std::move(fed)),
      members_(asks<Shown>(questions_, api::Command::Members, shown)),
      coordinates_(
          asks<api::ReadCoordinates>(questions_, api::Command::Coordinates, api::read_coordinates)),
      leader_(asks<api::ReadLeader>(questions_, api::Command::Leader, api::read_leader)),
      traces_(asks<std::string>(questions_, api::Command::Traces, shown_traces)),
      stats_(asks<api::ReadStats>(questions_, api::Command::Statistics, api::read_stats)),
      hooks_(asks<std::vector<api::ReadHook>>(questions_, api::Command::Hooks, api::read_hooks)) {
    follow();
}

bool Site::answer(const std::string& path, const Parameters& parameters, const Done& done) {
    using Answers = void (Site::*)(const Parameters&, const Done&);
    static const std::map<std::string, Answers, std::less<>> paths{
        {"/metrics", &Site::metrics_text}, {"/healthz/live", &Site::live},
        {"/healthz/ready", &Site::ready},  {"/healthz/startup", &Site::startup},
        {"/v1/members", &Site::members},   {"/v1/leader", &Site::leader},
        {"/v1/ring", &Site::ring},         {"/v1/ring/status", &Site::ring_status},
        {"/v1/history", &Site::history},   {"/v1/explain", &Site::explain},
        {"/v1/info", &Site::info},         {"/v1/coordinates", &Site::coordinates},
        {"/v1/trace", &Site::traces},
    };
    const auto found = paths.find(path);
    if (found == paths.end())
        return false;
    (this->*found->second)(parameters, done);
    return true;
}

// Returns 404 if the agent rejected the request, as for an unknown name or a time before the
// retained history. Returns 503 if the agent did not reply or cannot read its history.
Answer Site::refused(const Upstream& asked, const Error& error) {
    const bool is_absent = asked.has_refused() && !error.text.starts_with(api::history_unread);
    return refusal(is_absent ? not_found : unavailable, error.text);
}

template <class T, class Request>
void Site::ask_past(api::Command command, const Request& request,
                    Result<T> (*read)(const api::Value& body),
                    std::function<std::string(const T&)> show, const Done& done) {
    std::string body;
    encode_body(request, body);
    past_.ask(command, body,
              [this, read, show = std::move(show), done](const Result<api::Value>& reply) {
                  if (!reply)
                      return done(refused(past_, reply.error()));
                  const Result<T> value = read(*reply);
                  if (!value)
                      return done(refusal(unavailable, value.error().text));
                  done(http::answer(show(*value)));
              });
}

// ---- members ----

Result<Site::Shown> Site::shown(const api::Value& body) {
    Result<api::ReadMembers> members = api::read_members(body);
    if (!members)
        return members.error();
    auto json = std::make_shared<const std::string>(api::members_json(*members));
    return Shown{*std::move(members), std::move(json)};
}

Answer Site::show(const Shown& all, const MembersQuestion& question) {
    if (question.filters())
        return http::answer(api::members_json(chosen(all.members, question)));
    return {.body = all.json};
}

void Site::members(const Parameters& parameters, const Done& done) {
    Result<MembersQuestion> question = members_question(parameters, wall_now());
    if (!question)
        return done(refusal(bad_request, question.error().text));
    if (question->at)
        return members_at(*question, done);
    const auto look = [this, question = *std::move(question),
                       done](const Result<Cached<Shown>::Shared>& all) {
        if (!all)
            return done(refusal(unavailable, all.error().text));
        seen_index_ = (*all)->members.index.value_or(0);
        // Reply at once to a higher index too. It comes from a run before the clock was set back,
        // and might never be reached.
        if (!question.after_index || *question.after_index != seen_index_)
            return done(show(**all, question));
        waits_.push_back({*question.after_index, clock_.now() + question.wait, question, done});
        wait_for_view();
    };
    members_.get(clock_.now(), look);
}

void Site::members_at(const MembersQuestion& question, const Done& done) {
    ask_past<api::ReadMembers>(
        api::Command::MembersAt, *question.at, api::read_members,
        [question](const api::ReadMembers& members) {
            return api::members_json(question.filters() ? chosen(members, question) : members);
        },
        done);
}

// Sends one request on behalf of all long polls. It waits for the next change of the view,
// regardless of their filters.
void Site::wait_for_view() {
    if (asking_ || waits_.empty() || clock_.now() < ask_again_at_)
        return;
    asking_ = true;
    ask_again_at_ = clock_.now() + Cached<Shown>::freshness;
    waiting_.ask_at(api::Command::Members, seen_index_ + 1, std::chrono::seconds(30),
                    [this](const Result<api::Value>& reply) {
                        asking_ = false;
                        Result<Shown> all = reply ? shown(*reply) : Result<Shown>(reply.error());
                        if (all)
                            view_came(std::make_shared<const Shown>(*std::move(all)));
                        turn(clock_.now());
                    });
}

void Site::view_came(const Cached<Shown>::Shared& all) {
    members_.put(clock_.now(), all);
    seen_index_ = all->members.index.value_or(0);
    std::list<Wait> over;
    for (auto each = waits_.begin(); each != waits_.end();) {
        const auto next = std::next(each);
        if (each->index < seen_index_)
            over.splice(over.end(), waits_, each);
        each = next;
    }
    for (const Wait& each : over)
        each.done(show(*all, each.question));
}

// An expired long poll receives the current view.
void Site::turn(TimePoint moment) {
    wait_for_view();
    if (!following_ && moment >= follow_at_ && !changes_.is_closed())
        follow();
    std::list<Wait> over;
    for (auto each = waits_.begin(); each != waits_.end();) {
        const auto next = std::next(each);
        if (each->deadline <= moment)
            over.splice(over.end(), waits_, each);
        each = next;
    }
    for (Wait& each : over) {
        members_.get(moment, [question = std::move(each.question), done = std::move(each.done)](
                                 const Result<Cached<Shown>::Shared>& all) {
            done(all ? show(**all, question) : refusal(unavailable, all.error().text));
        });
    }
}

// ---- other current state ----

void Site::coordinates(const Parameters& parameters, const Done& done) {
    if (const auto error = nothing_asked(parameters))
        return done(refusal(bad_request, error->text));
    coordinates_.get(clock_.now(), [done](const Result<Cached<api::ReadCoordinates>::Shared>& all) {
        done(all ? http::answer(api::coordinates_json(**all))
                 : refusal(unavailable, all.error().text));
    });
}

void Site::traces(const Parameters& parameters, const Done& done) {
    if (const auto error = nothing_asked(parameters))
        return done(refusal(bad_request, error->text));
    traces_.get(clock_.now(), [done](const Result<Cached<std::string>::Shared>& all) {
        done(all ? http::answer(**all) : refusal(unavailable, all.error().text));
    });
}

void Site::leader(const Parameters& parameters, const Done& done) {
    if (const auto error = nothing_asked(parameters))
        return done(refusal(bad_request, error->text));
    leader_.get(clock_.now(), [done](const Result<Cached<api::ReadLeader>::Shared>& leader) {
        done(leader ? http::answer(api::leader_json(**leader))
                    : refusal(unavailable, leader.error().text));
    });
}

template <class T, class Request>
Cached<T>& Site::of_ring(ByRing<T>& rings, Upstream& upstream, api::Command command,
                         const Request& request, Result<T> (*read)(const api::Value& body),
                         Duration fresh_for) {
    if (rings.size() >= most_rings && !rings.contains(request.ring))
        std::erase_if(rings, [](const auto& each) { return each.second.waiting() == 0; });
    const auto ask = [&upstream, command, request,
                      read](const std::function<void(Result<T>)>& asked) {
        std::string body;
        encode_body(request, body);
        upstream.ask(command, body, [read, asked](const Result<api::Value>& reply) {
            asked(reply ? read(*reply) : Result<T>(reply.error()));
        });
    };
    return rings.try_emplace(request.ring, ask, fresh_for).first->second;
}

void Site::ring(const Parameters& parameters, const Done& done) {
    const Result<api::RingRequest> request = ring_question(parameters, wall_now());
    if (!request)
        return done(refusal(bad_request, request.error().text));
    if (request->is_of_past())
        return this->ask_past<api::ReadRing>(api::Command::Ring, *request, api::read_ring,
                                             api::ring_json, done);
    of_ring(rings_, rings_asked_, api::Command::Ring, *request, api::read_ring)
        .get(clock_.now(), [this, done](const Result<Cached<api::ReadRing>::Shared>& ring) {
            done(ring ? http::answer(api::ring_json(**ring)) : refused(rings_asked_, ring.error()));
        });
}

// This queries all agents, so the result is cached for longer and the query has a short timeout.
void Site::ring_status(const Parameters& parameters, const Done& done) {
    const Result<Bytes> name = ring_name(parameters);
    if (!name)
        return done(refusal(bad_request, name.error().text));
    of_ring(agreements_, inquiries_, api::Command::RingStatus,
            api::RingStatusRequest{.ring = *name, .timeout = inquiry_patience},
            api::read_ring_status, inquiry_freshness)
        .get(clock_.now(), [this, done](const Result<Cached<api::ReadRingStatus>::Shared>& status) {
            done(status ? http::answer(api::ring_status_json(**status))
                        : refused(inquiries_, status.error()));
        });
}

void Site::info(const Parameters& parameters, const Done& done) {
    if (const auto error = nothing_asked(parameters))
        return done(refusal(bad_request, error->text));
    stats_.get(clock_.now(), [done](const Result<Cached<api::ReadStats>::Shared>& stats) {
        done(stats ? http::answer(api::stats_json(**stats))
                   : refusal(unavailable, stats.error().text));
    });
}

// ---- history ----

void Site::history(const Parameters& parameters, const Done& done) {
    const Result<api::HistoryRequest> request = history_question(parameters, wall_now());
    if (!request)
        return done(refusal(bad_request, request.error().text));
    ask_past<api::ReadHistory>(api::Command::History, *request, api::read_history, history_json,
                               done);
}

void Site::explain(const Parameters& parameters, const Done& done) {
    const Result<api::ExplainRequest> request = explain_question(parameters);
    if (!request)
        return done(refusal(bad_request, request.error().text));
    std::string body;
    encode_body(*request, body);
    past_.ask(api::Command::Explain, body, [this, done](const Result<api::Value>& reply) {
        if (!reply)
            return done(refused(past_, reply.error()));
        const Result<api::ReadStory> story = api::read_story(*reply);
        done(story ? http::answer(api::story_json(*story))
                   : refusal(unavailable, story.error().text));
    });
}

void Site::changes_from(std::uint64_t seq,
                        std::function<void(const Result<api::ReadHistory>&)> done) {
    constexpr std::uint64_t page = 200;
    std::string body;
    encode_body(api::HistoryRequest{.from = seq, .limit = page}, body);
    past_.ask(api::Command::History, body,
              [done = std::move(done)](const Result<api::Value>& reply) {
                  done(reply ? api::read_history(*reply) : Result<api::ReadHistory>(reply.error()));
              });
}

// Starts a watch for all future changes, which fills the change buffer.
void Site::follow() {
    following_ = true;
    follow_at_ = clock_.now() + follow_again;
    changes_.watch(
        {},
        [this](const Result<api::Value>& reply) {
            const Result<api::ReadWatch> begun =
                reply ? api::read_watch(*reply) : Result<api::ReadWatch>(reply.error());
            following_ = begun.has_value();
            if (!begun)
                return;
            if (journal_ != begun->journal)
                feed_.clear();
            feed_.go_on_from(begun->from);
            journal_ = begun->journal;
            journal_begins_ = begun->oldest;
            fed_();
        },
        [this](const Result<api::Value>& record) {
            const Result<api::ReadWatched> watched =
                record ? api::read_watched(*record) : Result<api::ReadWatched>(record.error());
            if (!watched) {
                following_ = false;  // tick() restarts the watch
                return;
            }
            if (watched->gap)
                feed_.clear();
            else if (watched->change)
                feed_.add(fed(*watched->change));
            fed_();
        });
}

// ---- metrics and health ----

void Site::metrics_text(const Parameters& parameters, const Done& done) {
    if (const auto error = nothing_asked(parameters))
        return done(refusal(bad_request, error->text));
    const auto measured = std::make_shared<Measured>();
    const TimePoint moment = clock_.now();
    // Fetch sequentially. The three requests share a connection, which replies in order anyway.
    stats_.get(moment, [=, this](const Result<Cached<api::ReadStats>::Shared>& stats) {
        if (!stats)
            return done(refusal(unavailable, stats.error().text));
        measured->stats = **stats;
        leader_.get(moment, [=, this](const Result<Cached<api::ReadLeader>::Shared>& leader) {
            if (!leader)
                return done(refusal(unavailable, leader.error().text));
            measured->leader = **leader;
            hooks_.get(moment,
                       [=](const Result<Cached<std::vector<api::ReadHook>>::Shared>& hooks) {
                           if (!hooks)
                               return done(refusal(unavailable, hooks.error().text));
                           measured->hooks = **hooks;
                           done(http::answer(metrics(*measured), 200,
                                             "text/plain; version=0.0.4; charset=utf-8"));
                       });
        });
    });
}

// Succeeds if the agent's event loop responds. Ignores the cluster's state, which a restart would
// not fix.
void Site::live(const Parameters& /*parameters*/, const Done& done) {
    stats_.get(clock_.now(), [done](const Result<Cached<api::ReadStats>::Shared>& stats) {
        done(stats ? health(true, "ok") : health(false, stats.error().text));
    });
}

// Succeeds if the agent has joined and is neither leaving nor drained.
void Site::ready(const Parameters& /*parameters*/, const Done& done) {
    stats_.get(clock_.now(), [done](const Result<Cached<api::ReadStats>::Shared>& stats) {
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
void Site::startup(const Parameters& /*parameters*/, const Done& done) {
    if (started_)
        return done(health(true, "ok"));
    stats_.get(clock_.now(), [this, done](const Result<Cached<api::ReadStats>::Shared>& stats) {
        if (!stats)
            return done(health(false, stats.error().text));
        const Result<Duration> uptime = api::parse_duration(api::stat(**stats, "agent", "uptime"));
        started_ = api::stat(**stats, "life", "joined") == "true" ||
                   (uptime && *uptime >= startup_patience);
        done(started_ ? health(true, "ok")
                      : health(false, "the agent looks for the members that it is to join"));
    });
}

}  // namespace muster::http
