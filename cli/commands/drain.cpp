#include "cli/commands/drain.h"

#include <fmt/format.h>

#include "agent/frontends/api/protocol/ring.h"
#include "agent/platform/format/duration.h"
#include "agent/platform/format/timestamp.h"
#include "cli/member_option.h"
#include "swim/base/shell_words.h"

namespace muster::cli {

namespace {

struct DrainHost final : Command {
    enum Action : std::uint8_t { On, Off, Status };

    Action action;
    Duration time{};
    MemberOption member;

    explicit DrainHost(Action chosen) : action(chosen) {}

    void declare(FlagSet& flags) override {
        if (action == On)
            declare_drain_time(flags, time);
        member.declare(flags,
                       action == Status ? "ask another member" : "do this on another member");
    }
    ExitStatus run(const Context& context) override {
        const auto text = [this](const api::DrainReply& drain) { return to_text(drain); };
        if (action == Status) {
            return context.show(member.request(context, commands::drain_status), text,
                                &api::DrainReply::draining);
        }
        return context.show(member.request(context, commands::drain, {action == On, time}), text);
    }
    std::string to_text(const api::DrainReply& drain) const {
        if (!drain.draining)
            return member.host() + " is not drained\n";
        const std::string off =
            "`muster drain off" +
            (member.name.empty() ? "" : " " + shell_option("--member", member.name)) + "`";
        return fmt::format("{} is drained until {}\n", member.host(),
                           drain.until_ns ? format::to_rfc3339(*drain.until_ns) : off);
    }
};

}  // namespace

Flag& declare_drain_time(FlagSet& flags, Duration& time) {
    return flags.option("--for", "DURATION", time, "end the drain after this long (default: never)")
        .not_empty()
        .check([](const std::string& text) -> std::string {
            const Result<Duration> parsed = format::parse_duration(text);
            if (!parsed || (*parsed > Duration::zero() && *parsed <= api::max_drain))
                return {};  // the conversion reports a malformed value
            return "duration must be greater than 0 and at most 365 days, got '" + text + "'";
        });
}

void add_drain_commands(CommandTable& table) {
    constexpr Topic topic = Topic::Rings;
    table.add_group({"drain", topic, "Take a host out of services, rings and leadership",
                     "drain on --for 10m\ndrain off --member web-2"});
    table.add<DrainHost, DrainHost::On>(
        {"drain on", topic, "Drain a host", "drain on\ndrain on --for 10m --member web-2",
         "The host gives up its ring keys, and all of its service instances go out of use. It "
         "still votes, but leads only if no other host can. The command returns once that host has "
         "stored the drain, which survives restarts of an agent that has a data directory. --for "
         "is at most 365 days. After a boot, the drain can end up to 2 minutes late."});
    table.add<DrainHost, DrainHost::Off>({"drain off", topic, "End the drain", "drain off"});
    table.add<DrainHost, DrainHost::Status>(
        {"drain status", topic, "Show whether a host is drained", "drain status",
         "Exits with code 4 if it is not drained. All drain commands print the same JSON."
         "\n\n"
         R"(JSON: {"draining":true, "until":null})"});
}

}  // namespace muster::cli
