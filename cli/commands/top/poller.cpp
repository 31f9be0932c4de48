#include "cli/commands/top/poller.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "agent/features/data/tag.h"
#include "agent/frontends/api/client/reconnecting_client.h"
#include "agent/frontends/api/protocol/status.h"
#include "agent/platform/os/clock.h"
#include "cli/flag_set.h"

namespace muster::cli {

namespace {

constexpr auto poll_request_timeout = std::chrono::seconds(5);
// The agent builds the ring on the first request, which is slow with thousands of members.
constexpr auto poll_ring_timeout = std::chrono::seconds(60);
constexpr auto poll_locks_interval = std::chrono::seconds(3);
constexpr auto poll_interval = std::chrono::milliseconds(1000);

// Sends a request and stores its reply, or nullopt if the agent replies with an error. Returns an
// error if the connection fails or the reply is malformed.
template <class Request, class Reply>
Result<void> poll_reply(Client& client, const api::Command<Request, Reply>& command,
                        std::optional<Reply>& reply, const Request& request = {},
                        std::chrono::seconds timeout = poll_request_timeout) {
    auto outcome = client.exchange(command, request, {.deadline = Clock::now() + timeout});
    if (!outcome)
        return outcome.error();
    reply = outcome->error ? std::nullopt : std::optional(std::move(outcome->reply));
    return {};
}

Result<void> update_history(Client& client, RecentChanges& history) {
    api::HistoryRequest request;
    if (history.changes().empty())
        request.limit = 1;  // only to learn the newest sequence number
    else
        request.from = history.changes().back().seq + 1;
    for (bool more = true; more;) {
        std::optional<api::HistoryReply> page;
        if (auto result = poll_reply(client, commands::history, page, request); !result || !page)
            return result;
        if (std::exchange(request.limit, 0) == 1) {
            request.from = page->newest -
                           std::min<std::uint64_t>(page->newest, RecentChanges::max_changes) + 1;
            continue;
        }
        for (history::ChangeRecord& change : page->changes)
            history.append(std::move(change));
        request.from = page->next;
        more = page->more;
    }
    return {};
}

// The agent forwards this request to the leader, so it is sent less often than the others.
Result<void> update_locks(Client& client, Model& model) {
    const bool has_leader =
        model.leader && model.leader->mode == api::LeaderMode::Quorum && model.leader->leader;
    const std::int64_t now_ns = os::wall_now();
    if (has_leader &&
        std::chrono::abs(Duration(now_ns - model.locks_polled_ns)) < poll_locks_interval) {
        return {};
    }
    model.locks.reset();
    if (!has_leader)
        return {};
    model.locks_polled_ns = now_ns;
    // An agent without locks would close the connection.
    std::optional<api::StatsReply> stats;
    if (auto result = poll_reply(client, commands::stats, stats);
        !result || !stats || !stats->sections.contains("locks")) {
        return result;
    }
    return poll_reply(client, commands::locks, model.locks);
}

Result<void> update_hosts(Client& client, Model& model) {
    const std::int64_t now_ns = os::wall_now();
    if (std::chrono::abs(Duration(now_ns - model.hosts_polled_ns)) < poll_locks_interval)
        return {};
    model.hosts_polled_ns = now_ns;
    std::optional<api::StatsReply> stats;
    Result<void> result = poll_reply(client, commands::stats, stats);
    model.host_stats = stats ? stats->sections["hosts"] : format::TextMap();
    return result;
}

// The members' tags do not show extra instances.
Result<void> update_services(Client& client, Model& model) {
    const auto has_extras = [](const api::MemberInfo& member) {
        return !data::find_tag(member.name, member.tags).value_or(data::Tag()).health.empty();
    };
    if (model.services && model.services->index == model.members.index)
        return {};
    model.services.reset();
    if (std::ranges::none_of(model.members.members, has_extras))
        return {};
    // An agent without services would close the connection.
    std::optional<api::StatsReply> stats;
    if (auto result = poll_reply(client, commands::stats, stats);
        !result || !stats || !stats->sections.contains("data")) {
        return result;
    }
    return poll_reply(client, commands::services, model.services);
}

Result<void> update_explanation(Client& client, const Bytes& member,
                                MemberExplanation& explanation) {
    if (member.empty()) {
        explanation = {};
    } else if (!client.extended()) {
        explanation = {member, {}, "a Serf agent cannot explain a member's status"};
    } else {
        auto outcome = client.exchange(commands::explain, {member},
                                       {.deadline = Clock::now() + poll_request_timeout});
        if (!outcome)
            return outcome.error();
        explanation = {member, std::move(outcome->reply.sentences),
                       outcome->error ? outcome->error->text : ""};
    }
    return {};
}

}  // namespace

Result<void> update(Client& client, Model& model) {
    Result<api::MembersReply> members =
        client.call(commands::members, {}, {.deadline = Clock::now() + poll_request_timeout});
    if (!members)
        return members.error();
    model.members = *std::move(members);
    if (client.extended()) {
        if (auto result = poll_reply(client, commands::leader, model.leader); !result)
            return result;
        std::optional<api::CoordinatesReply> coordinates;
        if (auto result = poll_reply(client, commands::coordinates, coordinates); !result)
            return result;
        model.coordinates = std::move(coordinates).value_or(api::CoordinatesReply());
        if (auto result = poll_reply(client, commands::ring, model.ring, {}, poll_ring_timeout);
            !result) {
            return result;
        }
        if (auto result = update_locks(client, model); !result)
            return result;
        if (auto result = update_hosts(client, model); !result)
            return result;
        if (auto result = update_services(client, model); !result)
            return result;
        if (auto result = update_history(client, model.history); !result)
            return result;
    }
    model.last_reply_ns = wall_now();
    model.last_error.clear();
    return {};
}

Poller::Poller(Target target, Model initial)
    : update_fd_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)),
      wake_fd_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)),
      stop_fd_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)),
      latest_(std::make_shared<const Model>(initial)) {
    thread_ = std::thread(&Poller::poll_loop, this, std::move(target), std::move(initial));
}

Poller::~Poller() {
    eventfd_write(stop_fd_, 1);
    thread_.join();
    close(stop_fd_);
    close(wake_fd_);
    close(update_fd_);
}

std::shared_ptr<const Model> Poller::latest() {
    eventfd_t count = 0;
    eventfd_read(update_fd_, &count);
    const std::lock_guard lock(mutex_);
    return latest_;
}

void Poller::explain(BytesView member) {
    const std::lock_guard lock(mutex_);
    if (member != explained_ && !member.empty())
        eventfd_write(wake_fd_, 1);
    explained_ = member;
}

Result<void> Poller::poll_once(Client& client, Model& model) {
    if (auto result = update(client, model); !result)
        return result;
    std::unique_lock lock(mutex_);
    const Bytes member = explained_;
    lock.unlock();
    return update_explanation(client, member, model.explanation);
}

void Poller::publish(const Model& model) {
    auto copy = std::make_shared<const Model>(model);
    {
        const std::lock_guard lock(mutex_);
        latest_ = std::move(copy);
    }
    eventfd_write(update_fd_, 1);
}

bool Poller::sleep_unless_stopped(std::chrono::milliseconds time) const {
    std::array<pollfd, 2> fds{{{stop_fd_, POLLIN, 0}, {wake_fd_, POLLIN, 0}}};
    poll(fds.data(), fds.size(), static_cast<int>(time.count()));
    eventfd_t count = 0;
    eventfd_read(wake_fd_, &count);
    return fds[0].revents == 0;
}

void Poller::poll_loop(Target target, Model model) {
    api::ReconnectingClient link(std::move(target), {}, stop_fd_);
    do {
        const auto result = link.request([&, is_new = !link.is_connected()](Client& client) {
            if (is_new)
                model.history.clear();  // a restarted agent may have a different journal
            return poll_once(client, model);
        });
        if (!result)
            model.last_error = result.error().text;
        publish(model);
    } while (sleep_unless_stopped(poll_interval));
}

}  // namespace muster::cli
