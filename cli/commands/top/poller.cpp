#include "cli/commands/top/poller.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/api/messages/history_messages.h"
#include "agent/api/messages/ring_messages.h"
#include "cli/flag_set.h"

namespace muster::cli {

namespace {

using api::Command;

constexpr auto poll_request_timeout = std::chrono::seconds(5);
// The agent builds the ring on the first request, which is slow with thousands of members.
constexpr auto poll_ring_timeout = std::chrono::seconds(60);
constexpr auto poll_interval = std::chrono::milliseconds(1000);

// Sends a request and parses the reply. Returns nullopt if the agent replies with an error. Returns
// an error if the connection fails or the reply is malformed.
template <class Answer>
Result<std::optional<Answer>> call_optional(Client& client, Command command,
                                            const std::string& body,
                                            Result<Answer> (*read)(const api::Value& body),
                                            std::chrono::seconds time = poll_request_timeout) {
    const Result<Client::Reply> reply = client.call_within(command, body, Clock::now() + time);
    if (!reply)
        return reply.error();
    if (!reply->error.empty())
        return std::optional<Answer>();
    Result<Answer> parsed = read(reply->body);
    if (!parsed)
        return parsed.error();
    return std::optional(*std::move(parsed));
}

std::optional<Error> update_history(Client& client, RecentChanges& history) {
    api::HistoryRequest request;
    if (history.changes().empty())
        request.limit = 1;  // only to learn the newest sequence number
    else
        request.from = history.changes().back().seq + 1;
    for (bool more = true; more;) {
        std::string body;
        encode_body(request, body);
        auto page = call_optional(client, Command::History, body, api::read_history);
        if (!page)
            return page.error();
        if (!*page)
            return std::nullopt;
        if (std::exchange(request.limit, 0) == 1) {
            request.from = (*page)->newest -
                           std::min<std::uint64_t>((*page)->newest, RecentChanges::max_changes) + 1;
            continue;
        }
        for (history::ChangeRecord& change : (*page)->changes)
            history.append(std::move(change));
        request.from = (*page)->next;
        more = (*page)->more;
    }
    return std::nullopt;
}

}  // namespace

std::optional<Error> update(Client& client, Model& model) {
    auto members = call_optional(client, Command::Members, "", api::read_members);
    if (!members)
        return members.error();
    if (!*members)
        return Error{"the agent does not tell its members"};
    model.members = **std::move(members);
    if (client.extended()) {
        auto leader = call_optional(client, Command::Leader, "", api::read_leader);
        if (!leader)
            return leader.error();
        model.leader = *std::move(leader);
        auto coordinates = call_optional(client, Command::Coordinates, "", api::read_coordinates);
        if (!coordinates)
            return coordinates.error();
        model.coordinates = coordinates->value_or(api::CoordinatesReply());
        std::string body;
        encode_body(api::RingRequest{}, body);
        auto ring = call_optional(client, Command::Ring, body, api::read_ring, poll_ring_timeout);
        if (!ring)
            return ring.error();
        model.ring = *std::move(ring);
        if (auto error = update_history(client, model.history))
            return error;
    }
    model.last_reply_ns = wall_now();
    model.last_error.clear();
    return std::nullopt;
}

Poller::Poller(Target target, Model initial)
    : update_fd_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)),
      stop_fd_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)),
      target_(std::move(target)),
      latest_(std::make_shared<const Model>(initial)) {
    target_.cancel_fd = stop_fd_;
    thread_ = std::thread(&Poller::poll_loop, this, std::move(initial));
}

Poller::~Poller() {
    eventfd_write(stop_fd_, 1);
    thread_.join();
    close(stop_fd_);
    close(update_fd_);
}

std::shared_ptr<const Model> Poller::latest() {
    eventfd_t count = 0;
    eventfd_read(update_fd_, &count);
    const std::lock_guard lock(mutex_);
    return latest_;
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
    pollfd end{.fd = stop_fd_, .events = POLLIN, .revents = 0};
    return poll(&end, 1, static_cast<int>(time.count())) <= 0;
}

void Poller::poll_loop(Model model) {
    do {
        Result<Client> client = Client::connect(target_);
        std::optional<Error> error;
        if (client)
            model.history.clear();  // a restarted agent may have a different journal
        else
            error = client.error();
        while (!error) {
            error = update(*client, model);
            if (!error)
                publish(model);
            if (!error && !sleep_unless_stopped(poll_interval))
                return;
        }
        model.last_error = error->text;
        publish(model);
    } while (sleep_unless_stopped(poll_interval));
}

}  // namespace muster::cli
