#include "cli/commands/services/service_watch.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <utility>

#include "agent/api/client/reconnecting_client.h"
#include "agent/api/protocol/status.h"
#include "cli/commands/services/errors.h"
#include "cli/commands/services/isolation_guard.h"
#include "cli/commands/services/output_file.h"
#include "cli/commands/services/own_member.h"
#include "cli/commands/services/proxy_config.h"
#include "cli/commands/watch/event_command.h"

namespace muster::cli {

namespace {

// InstanceFeed reads successive lists from the agent with blocking requests, and reconnects.
class InstanceFeed {
public:
    InstanceFeed(Target target, int cancel_fd, api::ServicesRequest request)
        : link_(std::move(target), {}, cancel_fd), request_(std::move(request)) {}

    // Waits up to `max_wait` for the view to change, and returns the current list in any case.
    Result<api::ServicesReply> next(Clock::duration max_wait) {
        Result<api::ServicesReply> reply = read(max_wait);
        if (!reply) {
            reset(reply.error());
            return reply;
        }
        next_index_ = reply->index + 1;
        const bool has_healthy = std::any_of(reply->instances.begin(), reply->instances.end(),
                                             [](const auto& each) { return each.healthy; });
        if (has_healthy != std::exchange(had_healthy_, has_healthy))
            is_trusted_ = has_healthy || !is_agent_leaving();
        return reply;
    }

    // Returns false if the last list may lack healthy instances only because the agent is starting
    // or stopping. One without seeds counts as joined before any member has reached it, and one
    // that is leaving takes its own instances with it.
    bool is_trusted() const { return is_trusted_; }

    // REQUIRES: the last call of next() succeeded.
    Result<PeerContact> peer_contact() {
        Result<api::MembersReply> view = link_.connected()->members();
        const Result<api::StatsReply> stats =
            view ? link_.connected()->call(commands::stats) : view.error();
        if (!stats) {
            reset(stats.error());
            return stats.error();
        }
        const auto count = [&](const char* key) {
            return api::stat_number(*stats, "probing", key).value_or(0);
        };
        PeerContact contact{.members = std::move(view->members)};
        if (count("probes") > 0) {
            contact.acked_probes =
                count("probes_direct") + count("probes_relayed") + count("probes_tcp");
        }
        return contact;
    }

private:
    static constexpr auto reply_timeout = std::chrono::seconds(10);

    void reset(const Error& error) {
        next_index_ = 0;
        had_healthy_ = is_trusted_ = false;
        if (error.code != ErrorCode::NotJoined)
            link_.disconnect();
    }

    bool is_agent_leaving() {
        const Result<api::MemberInfo> self = fetch_own_member(*link_.connected());
        return !self || self->shown_status() == "leaving" || self->shown_status() == "left";
    }

    Result<api::ServicesReply> read(Clock::duration max_wait) {
        if (auto result = link_.connect(); !result)
            return result.error();
        if (next_index_ != 0 && max_wait > Clock::duration::zero()) {
            auto outcome =
                link_.connected()->exchange(commands::services, request_,
                                            {.min_index = next_index_,
                                             .max_wait = max_wait,
                                             .deadline = Clock::now() + max_wait + reply_timeout});
            if (!outcome)
                return outcome.error();
            if (!outcome->error)
                return std::move(outcome->reply);
            // The wait timed out. Any other error recurs in the request below.
        }
        return link_.connected()->call(commands::services, request_);
    }

    api::ReconnectingClient link_;
    const api::ServicesRequest request_;
    std::uint64_t next_index_ = 0;  // 0 if the next request must not wait
    bool had_healthy_ = false;      // the last list on this connection had a healthy instance
    bool is_trusted_ = false;
};

// ReloadCommand runs the user's command on request, at most once a second, until it succeeds.
class ReloadCommand {
public:
    // REQUIRES: `context` and `runner` outlive this object.
    ReloadCommand(const Context& context, EventCommand& runner, std::vector<std::string> arguments)
        : runner_(runner), log_(context) {
        command_.arguments = std::move(arguments);
        command_.environment = inherited_environment();
        command_.capture_output = false;
    }

    void request() { pending_ = !command_.arguments.empty(); }
    // Returns when run_if_due() should be called next, or nullopt if no run is pending.
    Deadline due() const { return pending_ ? Deadline(earliest_) : std::nullopt; }

    void run_if_due() {
        if (!pending_ || Clock::now() < earliest_ || runner_.stop_requested())
            return;
        const Result<void> result = runner_.run(command_, timeout).result;
        pending_ = !result;
        delay_ = pending_ ? std::clamp<Clock::duration>(2 * delay_, min_interval, max_retry_delay)
                          : Clock::duration::zero();
        earliest_ = Clock::now() + std::max<Clock::duration>(delay_, min_interval);
        const std::string& program = command_.arguments.front();
        if (!pending_)
            log_.succeeded(program + " succeeded");
        else if (!runner_.stop_requested())
            log_.failed(program + " failed (" + result.error().text + "); retrying");
    }

private:
    static constexpr auto timeout = std::chrono::seconds(60);
    static constexpr auto min_interval = std::chrono::seconds(1);
    static constexpr auto max_retry_delay = std::chrono::seconds(8);

    EventCommand& runner_;
    RetryLog log_;
    process::Command command_;
    bool pending_ = false;
    Clock::duration delay_{};  // before the next retry; zero after a success
    Clock::time_point earliest_{};
};

class ServiceWatch {
public:
    // REQUIRES: both arguments outlive the watch.
    ServiceWatch(const Context& context, const ServiceWatchOptions& options)
        : context_(context),
          options_(options),
          feed_(context.target(), runner_.signal_descriptor(), feed_request(options)),
          reload_(context, runner_, options.command),
          agent_log_(context),
          file_log_(context),
          isolation_log_(context) {}

    ExitStatus run();

private:
    // A busy cluster changes its view far more often than a proxy needs to know.
    static constexpr auto min_read_interval = std::chrono::milliseconds(100);
    // An unchanged list is read this often, which repairs the file and detects a hung agent.
    static constexpr auto max_read_interval = std::chrono::seconds(10);
    // An ack does not change the view, so the agent is polled while servers are being kept.
    static constexpr auto isolated_read_interval = std::chrono::seconds(1);

    // IsolationGuard needs the unhealthy instances too.
    static api::ServicesRequest feed_request(const ServiceWatchOptions& options) {
        api::ServicesRequest request = options.request;
        request.healthy = request.healthy && !options.is_for_proxy;
        return request;
    }

    Result<api::ServicesReply> next_list(Clock::duration max_wait, bool is_first);
    void adopt_file(const api::ServicesReply& reply);
    bool print(const api::ServicesReply& reply);
    void write(const api::ServicesReply& reply);
    bool has_changed(api::ServicesReply reply);

    const Context& context_;
    const ServiceWatchOptions& options_;
    EventCommand runner_;
    InstanceFeed feed_;
    ReloadCommand reload_;
    RetryLog agent_log_;
    RetryLog file_log_;
    RetryLog isolation_log_;
    IsolationGuard guard_;
    std::optional<std::string> last_list_;  // see has_changed()
    std::string content_;                   // what the file should contain
    bool unloaded_ = false;  // the file may have changed since the command was requested
};

ExitStatus ServiceWatch::run() {
    for (bool has_read = false; !runner_.stop_requested();) {
        const Clock::time_point start = Clock::now();
        const Deadline due = reload_.due();
        const Result<api::ServicesReply> reply =
            next_list(due ? *due - start : max_read_interval, !has_read);
        runner_.wait(-1, Clock::now());  // a signal cancels the request, which is not an error
        if (runner_.stop_requested())
            break;
        if (!reply) {
            if (!has_read && is_setup_error(reply.error()))
                return context_.fail(service_error_text(reply.error()));
            agent_log_.failed(service_error_text(reply.error()) + "; retrying");
        } else {
            agent_log_.succeeded("the agent is available");
            if (!options_.file.empty())
                write(*reply);
            else if (!print(*reply))
                return ExitStatus::Error;
            // An earlier watch may have exited between writing the file and running the command.
            if (!std::exchange(has_read, true) && ::access(options_.file.c_str(), F_OK) == 0)
                reload_.request();
        }
        reload_.run_if_due();
        runner_.wait(-1, start + min_read_interval);
    }
    return ExitStatus::Done;
}

// Like InstanceFeed::next(), but a proxy's list includes the servers that the guard keeps.
Result<api::ServicesReply> ServiceWatch::next_list(Clock::duration max_wait, bool is_first) {
    if (guard_.kept_members() > 0)
        max_wait = std::min<Clock::duration>(max_wait, isolated_read_interval);
    Result<api::ServicesReply> reply = feed_.next(max_wait);
    if (!reply || !options_.is_for_proxy)
        return reply;
    if (is_first)
        adopt_file(*reply);
    std::vector<api::InstanceInfo>& instances = reply->instances;
    const Result<PeerContact> contact =
        guard_.needs_contact(instances) ? feed_.peer_contact() : PeerContact{};
    if (!contact)
        return contact.error();
    instances =
        guard_.apply(TimePoint(Clock::now().time_since_epoch()), std::move(instances), *contact);
    if (options_.request.healthy)
        std::erase_if(instances, [](const auto& each) { return !each.healthy; });
    if (guard_.kept_members() > 0) {
        isolation_log_.failed(
            "the agent has lost contact with all other members; keeping their servers enabled");
    } else {
        isolation_log_.succeeded("following the agent's list again");
    }
    return reply;
}

// A watch that starts during an isolation knows the earlier list only from the file.
void ServiceWatch::adopt_file(const api::ServicesReply& reply) {
    std::ifstream file(options_.file);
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

bool ServiceWatch::print(const api::ServicesReply& reply) {
    return !has_changed(reply) || context_.print(options_.render(reply)) == ExitStatus::Done;
}

void ServiceWatch::write(const api::ServicesReply& reply) {
    const std::string& file = options_.file;
    if (has_changed(reply))
        content_ = options_.render(reply);
    if (!feed_.is_trusted() && ::access(file.c_str(), F_OK) == 0 &&
        !file_has_content(file, content_)) {
        return file_log_.failed("keeping " + file + " until the agent lists a healthy instance");
    }
    const Result<bool> replaced = update_output_file(file, content_);
    // A file may have been replaced although syncing its directory failed.
    if (!replaced || *replaced)
        unloaded_ = true;
    if (!replaced)
        return file_log_.failed(replaced.error().text + "; retrying");
    file_log_.succeeded(file + " is up to date");
    if (std::exchange(unloaded_, false))
        reload_.request();
}

}  // namespace

ExitStatus watch_services(const Context& context, const ServiceWatchOptions& options) {
    return ServiceWatch(context, options).run();
}

}  // namespace muster::cli
