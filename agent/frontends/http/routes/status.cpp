// The routes about the agent itself: its state, its findings, its metrics and its health.
#include "agent/frontends/http/metrics.h"
#include "agent/frontends/http/routes.h"
#include "agent/platform/format/duration.h"

namespace muster::http {
namespace {

constexpr Duration doctor_ttl = std::chrono::seconds(1);
// A new leader is announced. Long polls need this check only for details such as `reachable`.
constexpr Duration leader_check_interval = std::chrono::milliseconds(500);
// After this long an agent counts as started even if it has not joined. Its seeds may be gone.
constexpr Duration startup_timeout = std::chrono::minutes(1);

struct DoctorRequest {
    std::optional<bool> notes;  // if true, the response also has the notes
};

// Omits the evidence. It quotes the output of checks, which may hold a password, and these routes
// have no authentication. The agent has left the hooks' output out of the notes.
std::string public_findings_json(const api::DoctorReply& reply, const DoctorRequest& request) {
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
        if (request.notes.value_or(false))
            api::json_field(json, "notes", api::shown_notes(reply));
    });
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

void serve_doctor(Routes& routes, DoctorRequest request, const Done& done) {
    const auto respond = [request, done](const Routes::Cached& cached) {
        done(cached
                 ? make_response(public_findings_json((*cached)->as<api::DoctorReply>(), request))
                 : failure_response(commands::doctor, cached.error()));
    };
    routes.get(respond, routes.connections().doctor, commands::doctor, {}, doctor_ttl);
}

// Completes the input and responds. The other metrics are served even if the services are not
// known, as before the agent has joined.
void complete_metrics(Routes& routes, const std::shared_ptr<MetricsInput>& input,
                      const std::shared_ptr<ServiceCounter>& counter, const Done& done) {
    const auto on_local = [=, &routes](const Routes::Cached& local) {
        if (local)
            input->local_instances = (*local)->as<api::ServicesReply>().instances;
        if (routes.dns_counters() != nullptr)
            input->dns_counters = *routes.dns_counters();
        done(make_response(metrics(*input), 200, "text/plain; version=0.0.4; charset=utf-8"));
    };
    const auto on_all = [=, &routes](const Routes::Cached& all) {
        if (all)
            input->services = counter->count(routes.now(), (*all)->as<api::ServicesReply>());
        routes.get(on_local, routes.connections().current, commands::services, {.local = true});
    };
    routes.get(on_all, routes.connections().current, commands::services);
}

void serve_metrics(const std::shared_ptr<ServiceCounter>& counter, Routes& routes, api::NoBody,
                   const Done& done) {
    const auto input = std::make_shared<MetricsInput>();
    const auto on_leader = [=, &routes](const Routes::Cached& leader) {
        if (!leader)
            return done(error_response(unavailable, leader.error().text));
        input->leader = (*leader)->as<api::LeaderReply>();
        routes.with_current(commands::hooks, done, [=, &routes](const CachedReply& list) {
            input->hooks = list.as<api::HooksReply>().hooks;
            complete_metrics(routes, input, counter, done);
        });
    };
    routes.with_current(commands::stats, done, [=, &routes](const CachedReply& stats) {
        input->stats = stats.as<api::StatsReply>();
        routes.get(on_leader, routes.connections().leader, commands::leader);
    });
}

// The reason can say how long ago there was a leader.
Response leader_response(api::LeaderReply reply) {
    std::string json = to_json(reply);
    reply.lease_ms = reply.age_ms = 0;
    reply.reason.clear();
    return indexed_response(std::move(json), to_json(reply));
}

void serve_leader(Routes& routes, api::NoBody, const Done& done) {
    const auto respond = [done](const Routes::Cached& cached) {
        done(cached ? (*cached)->response(leader_response)
                    : failure_response(commands::leader, cached.error()));
    };
    routes.get(respond, routes.connections().leader, commands::leader);
}

// Returns a handler that responds with the problem that `judge` finds in the agent's stats, if any.
template <class Judge>
Routes::Handler health_check(Routes& routes, const Judge& judge) {
    return [&routes, judge](const QueryParams&, const Done& done) {
        const auto respond = [=](const Routes::Cached& stats) {
            done(health_response(stats ? judge((*stats)->as<api::StatsReply>())
                                       : std::string_view(stats.error().text)));
        };
        routes.get(respond, routes.connections().current, commands::stats);
    };
}

}  // namespace

void add_status_routes(Routes& routes) {
    routes.add_current("/v1/info", commands::stats);
    routes.add_followed<api::NoBody>("/v1/leader", {}, serve_leader, leader_check_interval);
    routes.add<DoctorRequest>("/v1/doctor", {param("notes", &DoctorRequest::notes)}, serve_doctor);
    const auto counter = std::make_shared<ServiceCounter>();
    routes.add<api::NoBody>("/metrics", {}, std::bind_front(serve_metrics, counter));
    // Live ignores the cluster's state, which a restart would not fix.
    routes.add("/healthz/live", health_check(routes, [](auto&) { return std::string_view(); }));
    routes.add("/healthz/ready", health_check(routes, readiness_problem));
    // Once the startup check has passed, it passes for good.
    const auto started = std::make_shared<bool>(false);
    const Routes::Handler check = health_check(routes, [started](const api::StatsReply& stats) {
        *started = has_started(stats);
        return std::string_view(*started ? "" : "the agent is still trying to join the cluster");
    });
    routes.add("/healthz/startup", [=](const QueryParams& parameters, const Done& done) {
        *started ? done(health_response({})) : check(parameters, done);
    });
}

}  // namespace muster::http
