#include "daemon/lifecycle/status_reporter.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agent/platform/format/escape.h"
#include "swim/base/lists.h"

namespace muster {

namespace {

constexpr Duration status_interval = std::chrono::seconds(1);
constexpr Duration startup_poll_interval = std::chrono::milliseconds(50);
// Added to the expected duration when extending the manager's timeout.
constexpr Duration grace = std::chrono::seconds(20);

std::string microseconds_text(Duration duration) {
    return std::to_string(std::chrono::duration_cast<std::chrono::microseconds>(duration).count());
}

void append_line(const std::string& line, std::string& message) {
    if (!message.empty())
        message += '\n';
    message += line;
}

}  // namespace

std::string status_text(const AgentStatus& agent_status) {
    std::string text = pluralize(agent_status.alive, "member", "members") + " alive";
    if (agent_status.known > agent_status.alive)
        text += ", " + std::to_string(agent_status.known - agent_status.alive) + " unreachable";
    if (agent_status.drained)
        text += "; this host is drained";
    if (agent_status.unencrypted)
        text += "; not encrypted";
    if (agent_status.mode == election::Mode::Off)
        return text;
    if (agent_status.leader) {
        text += "; leader " + format::printable(*agent_status.leader);
        text += agent_status.term ? ", term " + std::to_string(*agent_status.term) : ", not fenced";
    } else {
        text += "; no leader";
    }
    if (agent_status.mode == election::Mode::Quorum && agent_status.voters_needed > 0) {
        text += fmt::format("; {} voters reachable, {} needed", agent_status.voters_reachable,
                            agent_status.voters_needed);
    }
    return text;
}

StatusReporter::StatusReporter(Timeouts timeouts, TimePoint started)
    : timeouts_(timeouts), started_(started), next_status_(started), next_keepalive_(started) {}

Duration StatusReporter::poll_interval() const {
    if (!ready_)
        return startup_poll_interval;
    return timeouts_.watchdog ? std::min(status_interval, *timeouts_.watchdog / 2)
                              : status_interval;
}

std::string StatusReporter::next(TimePoint now, const AgentStatus& agent_status) {
    std::string message;
    if (stopping_)
        return message;
    // By default, the agent stops looking for its cluster at the same time, and must do so first.
    const bool late = now - agent_status.overdue - started_ >= timeouts_.ready_timeout;
    if (!ready_ && (agent_status.joined || late)) {
        ready_ = true;
        ready_alone_ = !agent_status.joined;
        ready_pending_ = false;
        next_status_ = now;  // the last one may still show the peers as unreachable
        append_line("READY=1", message);
    } else if (ready_ && std::exchange(ready_pending_, false)) {
        append_line("READY=1", message);
    }
    if (now >= next_status_) {
        std::string status = status_text(agent_status);
        if (!ready_)
            status += "; joining the cluster";
        if (status != last_status_) {
            append_line("STATUS=" + status, message);
            last_status_ = std::move(status);
            next_status_ = now + status_interval;
        }
    }
    // A tick may fire slightly early, so allow half a tick of slack.
    if (timeouts_.watchdog && now + poll_interval() / 2 >= next_keepalive_ &&
        agent_status.overdue < *timeouts_.watchdog / 2) {
        append_line("WATCHDOG=1", message);
        next_keepalive_ = now + *timeouts_.watchdog / 2;
    }
    return message;
}

void StatusReporter::on_send_failed() {
    last_status_.clear();
    next_keepalive_ = TimePoint{};
    ready_pending_ = ready_;
}

std::string StatusReporter::starting() const {
    return "EXTEND_TIMEOUT_USEC=" + microseconds_text(timeouts_.ready_timeout + grace);
}

std::string StatusReporter::reloading(std::uint64_t monotonic_us) {
    ready_pending_ = true;
    return "RELOADING=1\nMONOTONIC_USEC=" + std::to_string(monotonic_us);
}

std::string StatusReporter::stopping(Duration timeout) {
    if (std::exchange(stopping_, true))
        return "";
    return "STOPPING=1\nSTATUS=shutting down\nEXTEND_TIMEOUT_USEC=" +
           microseconds_text(timeout + grace);
}

}  // namespace muster
