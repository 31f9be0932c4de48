#include "daemon/lifecycle/status_reporter.h"

#include <algorithm>
#include <utility>

#include "agent/format/escape.h"

namespace muster {

namespace {

constexpr Duration status_pace = std::chrono::seconds(1);
constexpr Duration start_pace = std::chrono::milliseconds(50);
// Added to the expected duration when extending the manager's timeout.
constexpr Duration grace = std::chrono::seconds(20);

std::string in_us(Duration duration) {
    return std::to_string(std::chrono::duration_cast<std::chrono::microseconds>(duration).count());
}

void append_line(const std::string& line, std::string& message) {
    if (!message.empty())
        message += '\n';
    message += line;
}

}  // namespace

std::string status_text(const Pulse& pulse) {
    std::string text =
        std::to_string(pulse.alive) + (pulse.alive == 1 ? " member" : " members") + " alive";
    if (pulse.known > pulse.alive)
        text += ", " + std::to_string(pulse.known - pulse.alive) + " not";
    if (pulse.mode == election::Mode::Off)
        return text;
    if (pulse.leader) {
        text += "; leader " + api::printable(*pulse.leader);
        text += pulse.term ? ", term " + std::to_string(*pulse.term) : ", not fenced";
    } else {
        text += "; no leader";
    }
    if (pulse.mode == election::Mode::Quorum && pulse.voters_needed > 0) {
        text += "; " + std::to_string(pulse.voters_reachable) + " voters reachable, " +
                std::to_string(pulse.voters_needed) + " needed";
    }
    return text;
}

ServiceReports::ServiceReports(Rules rules, TimePoint started)
    : rules_(rules), started_(started), next_status_(started), next_feed_(started) {}

Duration ServiceReports::pace() const {
    if (!ready_)
        return start_pace;
    return rules_.watchdog ? std::min(status_pace, *rules_.watchdog / 2) : status_pace;
}

std::string ServiceReports::next(TimePoint now, const Pulse& pulse) {
    std::string message;
    if (stops_)
        return message;
    const bool late = now - started_ >= rules_.ready_timeout;
    if (!ready_ && (pulse.joined || late)) {
        ready_ = true;
        ready_alone_ = !pulse.joined;
        reloads_ = false;
        append_line("READY=1", message);
    } else if (ready_ && std::exchange(reloads_, false)) {
        append_line("READY=1", message);
    }
    if (now >= next_status_) {
        std::string status = status_text(pulse);
        if (!ready_)
            status += "; looking for the others";
        if (status != told_) {
            append_line("STATUS=" + status, message);
            told_ = std::move(status);
            next_status_ = now + status_pace;
        }
    }
    // A tick may fire slightly early, so allow half a tick of slack.
    if (rules_.watchdog && now + pace() / 2 >= next_feed_ && pulse.overdue < *rules_.watchdog / 2) {
        append_line("WATCHDOG=1", message);
        next_feed_ = now + *rules_.watchdog / 2;
    }
    return message;
}

void ServiceReports::not_taken() {
    told_.clear();
    next_feed_ = TimePoint{};
    reloads_ = ready_;
}

std::string ServiceReports::starting() const {
    return "EXTEND_TIMEOUT_USEC=" + in_us(rules_.ready_timeout + grace);
}

std::string ServiceReports::reloading(std::uint64_t monotonic_us) {
    reloads_ = true;
    return "RELOADING=1\nMONOTONIC_USEC=" + std::to_string(monotonic_us);
}

std::string ServiceReports::stopping(Duration at_most) {
    if (std::exchange(stops_, true))
        return "";
    return "STOPPING=1\nSTATUS=going\nEXTEND_TIMEOUT_USEC=" + in_us(at_most + grace);
}

}  // namespace muster
