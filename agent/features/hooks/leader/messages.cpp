#include "agent/features/hooks/leader/messages.h"

#include <algorithm>
#include <limits>

#include "agent/platform/format/input.h"
#include "swim/wire/msgpack.h"

namespace muster::hooks {

namespace {

constexpr BytesView log_prefix = "hook-log ";
constexpr std::uint64_t any_number = std::numeric_limits<std::uint64_t>::max();
constexpr Duration progress_unit = std::chrono::milliseconds(1);
constexpr Duration age_unit = std::chrono::milliseconds(1);
constexpr std::uint64_t max_age = std::numeric_limits<std::uint32_t>::max();

void write_report(const Report& report, Bytes& out) {
    swim::write_uint(report.subject, out);
    swim::write_uint(report.topic, out);
    swim::write_bool(report.is_confirmed, out);
    swim::write_bool(report.entry.has_value(), out);
    if (report.entry) {
        swim::write_uint(report.entry->value, out);
        swim::write_uint(static_cast<std::uint64_t>(report.entry->stamp), out);
        swim::write_string(BytesView(report.entry->host).substr(0, max_logged_name), out);
    }
    swim::write_bool(report.claim.has_value(), out);
    if (report.claim) {
        swim::write_bool(report.claim->is_running, out);
        swim::write_bool(report.claim->is_failing, out);
        swim::write_uint(report.claim->ltime, out);
        swim::write_bool(report.claim->is_leader, out);
    }
}

Report read_report(swim::MsgpackReader& in) {
    Report report;
    bool is_present = false;
    in.read_uint(report.subject, any_number);
    in.read_uint(report.topic, any_number);
    in.read_bool(report.is_confirmed);
    if (in.read_bool(is_present) && is_present) {
        std::uint64_t logged = 0;
        std::uint64_t stamp = 0;
        BytesView host;
        in.read_uint(logged, any_number);
        in.read_uint(stamp, std::numeric_limits<std::int64_t>::max());
        in.read_string(host);
        report.entry = {logged, static_cast<std::int64_t>(stamp),
                        Bytes(host.substr(0, max_logged_name))};
    }
    if (in.read_bool(is_present) && is_present) {
        Claim& claim = report.claim.emplace();
        in.read_bool(claim.is_running);
        in.read_bool(claim.is_failing);
        in.read_uint(claim.ltime, any_number);
        in.read_bool(claim.is_leader);
    }
    return report;
}

}  // namespace

Bytes encode(const LogMessage& message) {
    Bytes out(log_prefix);
    swim::write_string(message.hook, out);
    swim::write_uint(message.serial, out);
    swim::write_uint(message.reports.size(), out);
    for (const Report& report : message.reports)
        write_report(report, out);
    // The ages follow the reports, and are left out if all are zero.
    const auto has_age = [](const Report& each) { return each.assumed_for > Duration::zero(); };
    if (std::ranges::any_of(message.reports, has_age)) {
        for (const Report& report : message.reports) {
            const auto age = static_cast<std::uint64_t>(report.assumed_for / age_unit);
            swim::write_uint(std::min(age, max_age), out);
        }
    }
    return out;
}

// Further bytes are ignored, so that a later version can append fields.
std::optional<LogMessage> decode_log_message(BytesView body) {
    if (!body.starts_with(log_prefix))
        return std::nullopt;
    swim::Scratch scratch;
    swim::MsgpackReader in(body.substr(log_prefix.size()), scratch);
    LogMessage message;
    BytesView hook;
    std::uint64_t count = 0;
    in.read_string(hook);
    in.read_uint(message.serial, any_number);
    in.read_uint(count, max_reports);
    message.hook = hook;
    while (!in.failed() && message.reports.size() < count)
        message.reports.push_back(read_report(in));
    if (in.failed())
        return std::nullopt;
    for (Report& report : message.reports)
        if (std::uint64_t age = 0; in.read_uint(age, max_age))
            report.assumed_for = age_unit * static_cast<Duration::rep>(age);
    return message;
}

Bytes encode(const Progress& progress) {
    return std::to_string(progress.watching_for / progress_unit) + " " +
           std::to_string(progress.backlog / progress_unit);
}

Progress decode_progress(BytesView body) {
    const std::size_t space = body.find(' ');
    const auto watching_for = format::parse_uint(body.substr(0, space));
    const auto backlog = format::parse_uint(body.substr(space + 1));
    if (!watching_for || !backlog)
        return {};
    const auto age = [](std::uint64_t count) {
        constexpr std::uint64_t limit = presumed_progress.watching_for / progress_unit;
        return progress_unit * static_cast<Duration::rep>(std::min(count, limit));
    };
    return {age(*watching_for), age(*backlog)};
}

bool is_hook_question(BytesView body) {
    return body.starts_with(log_prefix) || body.starts_with(progress_question);
}

}  // namespace muster::hooks
