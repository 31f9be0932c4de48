#include "agent/controllers/service_controller.h"

#include <sys/prctl.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "agent/controllers/completions.h"
#include "agent/features/diagnostics/service_findings.h"
#include "agent/features/services/announcer.h"
#include "agent/features/services/driver/publication.h"

namespace muster {

// An instance that has just been added may not be announced yet, so this does not read the
// instances from the agent's tags.
std::vector<api::InstanceInfo> ServiceController::local_instances() const {
    const Node& node = driver_.node();
    services::Host host{
        .name = node.name(),
        .endpoint = node.advertise(),
        .tags = {},
        .status = node.leaving() ? cluster::Status::Leaving : cluster::Status::Alive};
    std::vector<api::InstanceInfo> all;
    for (const auto& [name, entry] : monitor_.instances().all()) {
        host.held_out = node.own_hold() && monitor_.is_offered_elsewhere(name.service);
        const services::ServiceTag tag =
            entry.spec.tag(node.feature<Publication>().announcer().is_up(name));
        const bool is_drained = node.draining() || monitor_.instances().is_drained(name);
        api::InstanceInfo& info =
            all.emplace_back(api::InstanceInfo::of(services::instance_of(host, is_drained, tag)));
        info.tags = node.tags();
        info.set_description(monitor_.instances().description_of(entry));
        info.extra = node.feature<Publication>().announcer().wanted().is_extra(name);
        info.drained = monitor_.instances().is_drained(name);
        info.check = check_info(entry);
    }
    return all;
}

api::CheckState ServiceController::check_state(const services::Check& check) const {
    api::CheckState state{.id = check.spec().id,
                          .name = check.spec().name,
                          .notes = check.spec().notes,
                          .kind = check.spec().kind_name(),
                          .passing = check.passing(),
                          .output = check.output()};
    if (check.checked_at())
        state.checked_ns = loop_.clock().stable_wall(*check.checked_at());
    return state;
}

api::CheckInfo ServiceController::check_info(const services::LocalInstances::Entry& entry) const {
    api::CheckState deciding{.kind = services::to_string(services::CheckKind::None)};
    if (const services::Check* const check = entry.deciding_check())
        deciding = check_state(*check);
    api::CheckInfo info{.kind = deciding.kind,
                        .declared = entry.declared,
                        .passing = entry.passing(),
                        .checked_ns = deciding.checked_ns,
                        .output = deciding.output,
                        .drained = monitor_.instances().is_drained(entry.spec.name),
                        .declared_tags = entry.spec.description.tags};
    for (const services::Check& check : entry.checks)
        info.all.push_back(check_state(check));
    const TimePoint now = loop_.now();
    const services::Damper::Series series = monitor_.instances().damper().series(entry.spec.name);
    if (entry.passing() && series.damped && series.release_time() > now)
        info.up_in = series.release_time() - now;
    return info;
}

std::optional<std::uint32_t> ServiceController::instance_user(
    const services::InstanceName& name) const {
    const auto& all = monitor_.instances().all();
    const auto found = all.find(name);
    return found != all.end() ? found->second.spec.uid : std::nullopt;
}

Result<api::ServiceBackend::Detach> ServiceController::attach(
    const api::ServiceAttachRequest& request, std::int32_t pid, std::function<void()> on_revoked) {
    services::AttachTerms terms = request.terms();
    terms.pid = pid;
    return monitor_.attach({request.name, request.id}, terms, std::move(on_revoked));
}

void ServiceController::drain(const api::ServiceDrainRequest& request,
                              std::function<void(const Result<void>&)> done) {
    if (auto result = monitor_.drain({request.name, request.id}, !request.undo, request.time);
        !result) {
        return done(result);
    }
    when_stored_and_announced(std::move(done));
}

void ServiceController::edit_tags(const api::ServiceTagsRequest& request,
                                  std::function<void(const Result<api::ServiceTagsReply>&)> done) {
    const services::InstanceName name{request.name, request.id};
    if (auto result = monitor_.edit_tags(name, request.add, request.remove, request.reset); !result)
        return done(result.error());
    const services::LocalInstances& instances = monitor_.instances();
    const api::ServiceTagsReply reply{instances.description_of(instances.all().at(name)).tags};
    // A request that only reads the tags must work on a failing disk.
    if (request.add.empty() && request.remove.empty() && !request.reset)
        return done(reply);
    when_stored_and_announced([reply, done = std::move(done)](const Result<void>& stored) {
        stored ? done(reply) : done(stored.error());
    });
}

void ServiceController::report(const api::ServiceReportRequest& request,
                               std::function<void(const Result<void>&)> done) {
    const std::uint64_t before = monitor_.instances().revision();
    if (auto result = monitor_.report({request.name, request.id},
                                      {request.up.value_or(false), request.note}, request.check);
        !result) {
        return done(result);
    }
    const auto reply = [this, reported = std::move(done)] {
        when_announced([reported] { reported({}); });
    };
    // A mere renewal is not worth a sync.
    if (monitor_.instances().revision() == before)
        reply();
    else
        barrier_.after_snapshot(reply);
}

void ServiceController::when_stored_and_announced(std::function<void(const Result<void>&)> done) {
    confirm_stored(loop_, snapshotter_, [this, done = std::move(done)](const Result<void>& stored) {
        when_announced([done, stored] { done(stored); });
    });
}

void ServiceController::when_announced(std::function<void()> done) {
    monitor_.publish();
    const TimePoint due =
        driver_.node().feature<Publication>().announcer().next_deadline(TimePoint::min());
    if (due == never)
        done();
    else
        barrier_.at(std::max(due, loop_.now()), std::move(done));
}

void ServiceController::add_stats(api::Stats& stats) const {
    const auto& all = monitor_.instances().all();
    const services::Announcer& announcer = driver_.node().feature<Publication>().announcer();
    if (all.empty() && announcer.announcements() == 0)
        return;
    const auto up =
        std::ranges::count_if(all, [&](const auto& each) { return announcer.is_up(each.first); });
    stats["services"] = {{"instances", std::to_string(all.size())},
                         {"up", std::to_string(up)},
                         {"checks_run", std::to_string(monitor_.counters().runs)},
                         {"checks_passed", std::to_string(monitor_.counters().passes)},
                         {"announcements", std::to_string(announcer.announcements())}};
}

void ServiceController::add_findings(diagnostics::Report& report) const {
    // For a unit without root, nearly every sandboxing option implies NoNewPrivileges.
    // NOLINTNEXTLINE(concurrency-mt-unsafe): the environment does not change while the agent runs
    const bool is_unit = std::getenv("INVOCATION_ID") != nullptr;
    const bool is_sandboxed = is_unit && ::prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) == 1;
    const auto table = routing_table();
    std::vector<services::Instance> drained;
    for (const services::Catalog::Ref ref : table->catalog->candidates({}))
        if (table->catalog->is_alive(ref) && table->catalog->is_drained(ref))
            drained.push_back(table->catalog->instance(ref));
    diagnose(
        diagnostics::ServiceFacts{local_instances(), is_sandboxed,
                                  driver_.node().advertise().is_loopback(), std::move(drained)},
        report);
}

}  // namespace muster
