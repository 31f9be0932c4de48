#include "agent/frontends/api/protocol/local_services.h"

#include <utility>

#include "agent/frontends/api/handlers/all.h"
#include "agent/frontends/api/protocol/errors.h"

namespace muster::api {

namespace {

// Ends the attachments of one connection when it closes.
class Attachments final : public SessionState {
public:
    Attachments() = default;
    ~Attachments() override { end(/*planned=*/false); }
    Attachments(const Attachments&) = delete;
    Attachments& operator=(const Attachments&) = delete;

    void add(ServiceBackend::Detach detach) { all_.push_back(std::move(detach)); }
    void end(bool planned) {
        for (const ServiceBackend::Detach& detach : std::exchange(all_, {}))
            detach(planned);
    }

private:
    std::vector<ServiceBackend::Detach> all_;
};

class LocalServiceHandlers {
public:
    explicit LocalServiceHandlers(Backend& backend) : backend_(backend) {}

    void attach(const ServiceAttachRequest& request, const Call<NoBody>& call) {
        if (!authorize({request.name, request.id}, call))
            return;
        // Closing the connection makes the client attach again, under the new declaration.
        const auto disconnect = [client = call.client()] {
            if (const std::shared_ptr<Caller> caller = client.lock();
                caller && !caller->has_ended()) {
                caller->end();
            }
        };
        Result<ServiceBackend::Detach> detach =
            backend_.services.attach(request, call.caller().access().pid, disconnect);
        if (!detach)
            return call.fail(detach.error());
        call.caller().state<Attachments>()->add(*std::move(detach));
        backend_.services.when_announced(call.then([call] { call.reply(); }));
    }

    void detach(const NoBody& /*request*/, const Call<NoBody>& call) {
        call.caller().state<Attachments>()->end(/*planned=*/true);
        backend_.services.when_announced(call.then([call] { call.reply(); }));
    }

    void report(const ServiceReportRequest& request, const Call<NoBody>& call) {
        if (!authorize({request.name, request.id}, call))
            return;
        backend_.services.report(
            request, call.then([call](const Result<void>& outcome) { call.reply({}, outcome); }));
    }

    void drain(const ServiceDrainRequest& request, const Call<NoBody>& call) {
        if (!authorize({request.name, request.id}, call))
            return;
        backend_.services.drain(
            request, call.then([call](const Result<void>& outcome) { call.reply({}, outcome); }));
    }

    void edit_tags(const ServiceTagsRequest& request, const Call<ServiceTagsReply>& call) {
        backend_.services.edit_tags(
            request,
            call.then([call](const Result<ServiceTagsReply>& reply) { call.finish(reply); }));
    }

private:
    // Fails the call and returns false unless the client may change the instance's health.
    bool authorize(const services::InstanceName& name, const UntypedCall& call) const {
        const Access& access = call.caller().access();
        if (access.may_change || access.is_app ||
            (access.uid && access.uid == backend_.services.instance_user(name))) {
            return true;
        }
        ++call.caller().stats().refused["permission"];
        call.fail(errors::permission_denied_prefix + access.denial +
                  (access.uid ? "; `user` in the service's [[provide]] table allows one more, and "
                                "so does app_users"
                              : ""));
        return false;
    }

    Backend& backend_;
};

}  // namespace

void add_local_service_handlers(Router& router, Backend& backend) {
    auto& handlers = router.make<LocalServiceHandlers>(backend);
    router.add(commands::service_attach, &LocalServiceHandlers::attach, handlers).acts_at_once =
        true;
    router.add(commands::service_detach, &LocalServiceHandlers::detach, handlers).acts_at_once =
        true;
    router.add(commands::service_drain, &LocalServiceHandlers::drain, handlers).acts_at_once = true;
    router.add(commands::service_tags, &LocalServiceHandlers::edit_tags, handlers);
    router.add(commands::service_report, &LocalServiceHandlers::report, handlers).acts_at_once =
        true;
}

}  // namespace muster::api
