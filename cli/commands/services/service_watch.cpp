#include "cli/commands/services/service_watch.h"

#include <fstream>
#include <utility>

#include "agent/api/client/reconnecting_client.h"
#include "cli/commands/services/errors.h"
#include "cli/commands/services/incomplete.h"
#include "cli/commands/services/proxy_config.h"

namespace muster::cli {

namespace {

class ServiceWatch {
public:
    // REQUIRES: `context` and `options` outlive the watch.
    ServiceWatch(const Context& context, const ServiceWatchOptions& options)
        : options_(options), incomplete_log_(context) {}

    Result<WatchedOutput> next(InstanceFeed& feed, Clock::duration max_wait) {
        const Result<api::ServicesReply> reply = next_list(feed, max_wait);
        if (!reply)
            return reply.error();
        if (has_changed(*reply))
            content_ = options_.render(*reply);
        if (reply->incomplete.empty())
            incomplete_log_.succeeded("the list is complete");
        else if (!reply->loading)
            incomplete_log_.failed(incomplete_warning(*reply));
        const char* keep_until = feed.is_trusted() ? "" : "the agent lists a healthy instance";
        if (is_too_incomplete_to_write(*reply))
            keep_until = "the agent has fetched the missing instances";
        return WatchedOutput{content_, keep_until, guard_.kept_members() > 0};
    }

private:
    Result<api::ServicesReply> next_list(InstanceFeed& feed, Clock::duration max_wait);
    void adopt_file(const api::ServicesReply& reply);
    bool has_changed(api::ServicesReply reply);

    const ServiceWatchOptions& options_;
    RetryLog incomplete_log_;
    IsolationGuard guard_;
    std::optional<std::string> last_list_;  // see has_changed()
    std::string content_;
};

// Like InstanceFeed::next(), but a proxy's list includes the servers that the guard keeps.
Result<api::ServicesReply> ServiceWatch::next_list(InstanceFeed& feed, Clock::duration max_wait) {
    Result<api::ServicesReply> reply = feed.next(max_wait);
    if (!reply || !options_.is_for_proxy)
        return reply;
    if (!last_list_)
        adopt_file(*reply);
    std::vector<api::InstanceInfo>& instances = reply->instances;
    const Result<PeerContact> contact =
        guard_.needs_contact(instances) ? feed.peer_contact() : PeerContact{};
    if (!contact)
        return contact.error();
    instances = guard_.apply_with_failover(TimePoint(Clock::now().time_since_epoch()),
                                           std::move(instances), *contact);
    if (options_.request.healthy)
        std::erase_if(instances, [](const auto& each) { return !each.healthy; });
    return reply;
}

// A watch that starts during an isolation knows the earlier list only from the file.
void ServiceWatch::adopt_file(const api::ServicesReply& reply) {
    std::ifstream file(options_.output.file);
    const std::set<std::string> enabled = enabled_servers(file);
    for (const api::InstanceInfo& instance : reply.instances)
        if (enabled.contains(instance.endpoint().plain().to_string()))
            guard_.assume_healthy(instance);
}

// Returns true if the output differs from that of the previous call in more than the view's index.
bool ServiceWatch::has_changed(api::ServicesReply reply) {
    reply.index = 0;
    const std::string list = options_.render(reply);
    return std::exchange(last_list_, list) != list;
}

}  // namespace

ExitStatus watch_services(const Context& context, const ServiceWatchOptions& options) {
    api::ServicesRequest request = options.request;
    // IsolationGuard needs the unhealthy instances too.
    request.healthy = request.healthy && !options.is_for_proxy;
    ServiceWatch watch(context, options);
    return watch_output(context, options.output, request,
                        std::bind_front(&ServiceWatch::next, &watch));
}

}  // namespace muster::cli
