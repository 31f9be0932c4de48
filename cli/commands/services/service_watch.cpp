#include "cli/commands/services/service_watch.h"

#include <utility>

#include "cli/commands/services/errors.h"
#include "cli/commands/services/incomplete.h"

namespace muster::cli {

namespace {

class ServiceWatch {
public:
    // REQUIRES: `context` and `options` outlive the watch.
    ServiceWatch(const Context& context, const ServiceWatchOptions& options)
        : options_(options), incomplete_log_(context) {}

    Result<WatchedOutput> next(InstanceFeed& feed, Clock::duration max_wait) {
        const Result<api::ServicesReply> reply = feed.next(max_wait);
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
        return WatchedOutput{content_, keep_until, !reply->doubted.empty()};
    }

private:
    bool has_changed(api::ServicesReply reply);

    const ServiceWatchOptions& options_;
    RetryLog incomplete_log_;
    std::optional<std::string> last_list_;  // see has_changed()
    std::string content_;
};

// Returns true if the output differs from that of the previous call in more than the view's index.
bool ServiceWatch::has_changed(api::ServicesReply reply) {
    reply.index = 0;
    const std::string list = options_.render(reply);
    return std::exchange(last_list_, list) != list;
}

}  // namespace

ExitStatus watch_services(const Context& context, const ServiceWatchOptions& options) {
    ServiceWatch watch(context, options);
    return watch_output(context, options.output, options.request,
                        std::bind_front(&ServiceWatch::next, &watch));
}

}  // namespace muster::cli
