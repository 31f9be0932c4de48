#include "cli/top/poller.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/api/messages/history_messages.h"
#include "agent/api/messages/ring_messages.h"
#include "cli/wall_clock.h"

namespace muster::cli {

namespace {

using api::Command;

constexpr auto patience = std::chrono::seconds(5);
// The agent builds the ring on the first request, which is slow with thousands of members.
constexpr auto ring_patience = std::chrono::seconds(60);
constexpr auto between = std::chrono::milliseconds(1000);

// Sends a request and parses the reply. Returns nullopt if the agent replies with an error. Returns
// an error if the connection fails or the reply is malformed.
template <class Answer>
Result<std::optional<Answer>> ask(Client& client, Command command, const std::string& body,
                                  Result<Answer> (*read)(const api::Value& body),
                                  std::chrono::seconds time = patience) {
    const Result<Client::Reply> reply = client.call_within(command, body, Clock::now() + time);
    if (!reply)
        return reply.error();
    if (!reply->error.empty())
        return std::optional<Answer>();
    Result<Answer> answer = read(reply->body);
    if (!answer)
        return answer.error();
    return std::optional(*std::move(answer));
}

std::optional<Error> update_past(Client& client, Past& past) {
    api::HistoryRequest request;
    if (past.changes().empty())
        request.limit = 1;  // only to learn the newest sequence number
    else
        request.from = past.changes().back().seq + 1;
    for (bool more = true; more;) {
        std::string body;
        encode_body(request, body);
        auto page = ask(client, Command::History, body, api::read_history);
        if (!page)
            return page.error();
        if (!*page)
            return std::nullopt;
        if (std::exchange(request.limit, 0) == 1) {
            request.from =
                (*page)->newest - std::min<std::uint64_t>((*page)->newest, Past::most) + 1;
            continue;
        }
        for (api::ReadChange& change : (*page)->changes)
            past.take(std::move(change));
        request.from = (*page)->next;
        more = (*page)->more;
    }
    return std::nullopt;
}

}  // namespace

std::optional<Error> update(Client& client, Facts& facts) {
    auto members = ask(client, Command::Members, "", api::read_members);
    if (!members)
        return members.error();
    if (!*members)
        return Error{"the agent does not tell its members"};
    facts.members = **std::move(members);
    if (client.extended()) {
        auto leader = ask(client, Command::Leader, "", api::read_leader);
        if (!leader)
            return leader.error();
        facts.leader = *std::move(leader);
        auto coordinates = ask(client, Command::Coordinates, "", api::read_coordinates);
        if (!coordinates)
            return coordinates.error();
        facts.coordinates = coordinates->value_or(api::ReadCoordinates());
        std::string body;
        encode_body(api::RingRequest{}, body);
        auto ring = ask(client, Command::Ring, body, api::read_ring, ring_patience);
        if (!ring)
            return ring.error();
        facts.ring = *std::move(ring);
        if (auto error = update_past(client, facts.past))
            return error;
    }
    facts.answered_ns = wall_now();
    facts.silence.clear();
    return std::nullopt;
}

Asker::Asker(Target target, Facts known)
    : news_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)),
      end_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)),
      target_(std::move(target)),
      newest_(std::make_shared<const Facts>(known)) {
    target_.given_up_by = end_;
    thread_ = std::thread(&Asker::follow, this, std::move(known));
}

Asker::~Asker() {
    eventfd_write(end_, 1);
    thread_.join();
    close(end_);
    close(news_);
}

std::shared_ptr<const Facts> Asker::take() {
    eventfd_t count = 0;
    eventfd_read(news_, &count);
    const std::lock_guard lock(mutex_);
    return newest_;
}

void Asker::tell(const Facts& facts) {
    auto copy = std::make_shared<const Facts>(facts);
    {
        const std::lock_guard lock(mutex_);
        newest_ = std::move(copy);
    }
    eventfd_write(news_, 1);
}

bool Asker::pause(std::chrono::milliseconds time) const {
    pollfd end{.fd = end_, .events = POLLIN, .revents = 0};
    return poll(&end, 1, static_cast<int>(time.count())) <= 0;
}

void Asker::follow(Facts facts) {
    do {
        Result<Client> client = Client::connect(target_);
        std::optional<Error> error;
        if (client)
            facts.past.clear();  // a restarted agent may have a different journal
        else
            error = client.error();
        while (!error) {
            error = update(*client, facts);
            if (!error)
                tell(facts);
            if (!error && !pause(between))
                return;
        }
        facts.silence = error->text;
        tell(facts);
    } while (pause(between));
}

}  // namespace muster::cli
