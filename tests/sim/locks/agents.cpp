#include "tests/sim/locks/agents.h"

#include <utility>

#include "agent/core/election/election.h"

namespace muster::sim {

namespace {

constexpr Duration call_timeout = std::chrono::seconds(2);
constexpr Duration sweep_interval = std::chrono::milliseconds(100);

}  // namespace

std::optional<locks::Message> lock_message_in(BytesView packet) {
    swim::PacketReader reader;
    reader.decode(packet);
    for (const swim::Message& message : reader.messages()) {
        const auto* user = std::get_if<swim::User>(&message);
        if (user != nullptr && user->payload.starts_with(locks::message_type)) {
            Result<locks::Message> decoded = locks::decode_message(user->payload);
            MUSTER_ASSERT(decoded.has_value());
            return *std::move(decoded);
        }
    }
    return std::nullopt;
}

Agents::Agents(World& world, std::size_t members, std::size_t voters)
    : world_(world), voters_(voters) {
    world_.watch([this](HostId, const Effects& effects) {
        for (const locks::Reply& reply : effects.lock_replies)
            on_reply(reply);
    });
    world_.filter(
        [this](const SentDatagram& sent) { return is_too_new(sent) || (drops_ && drops_(sent)); });
    Hosts all;
    for (std::size_t i = 0; i < members; ++i)
        all.push_back(world_.add());
    for (const HostId host : all) {
        if (host < voters) {
            election::Config& config = world_.config(host).election->config;
            config.candidate = true;
            config.expect = static_cast<std::uint8_t>(voters);
        }
        world_.set_seeds(host, all);
        world_.boot(host);
    }
    sweep();
}

std::optional<HostId> Agents::leader() const {
    for (HostId host = 0; host < voters_; ++host) {
        if (world_.running(host) &&
            world_.node(host).election()->is_leader(world_.local_time(host))) {
            return host;
        }
    }
    return std::nullopt;
}

const election::Record* Agents::record(HostId host) const {
    const bool exists = world_.running(host) || world_.process(host) == ProcessState::Paused;
    const election::Election* state = exists ? world_.node(host).election() : nullptr;
    return state != nullptr && state->state().record ? &*state->state().record : nullptr;
}

void Agents::drop_mirror_messages(HostId voter, bool drops) {
    if (drops)
        unmirrored_.insert(voter);
    else
        unmirrored_.erase(voter);
}

bool Agents::is_too_new(const SentDatagram& sent) const {
    if (!unmirrored_.contains(sent.from) && !unmirrored_.contains(*sent.to))
        return false;
    const std::optional<locks::Message> message = lock_message_in(sent.packet);
    return message && std::visit(
                          []<class M>(const M& body) {
                              return std::is_same_v<M, locks::MirrorReport> ||
                                     requires { body.epoch; };
                          },
                          message->body);
}

void Agents::call(HostId host, locks::Request request, Latency latency, Done done,
                  bool waits_forever) {
    const RequestId number = ++last_call_;
    calls_[number] = {.host = host,
                      .run = world_.run_id(host),
                      .unread = std::move(request),
                      .deadline = waits_forever ? never : world_.now() + call_timeout,
                      .reply_latency = latency.reply,
                      .done = std::move(done)};
    world_.after(latency.request, [this, number] { read(number); });
}

void Agents::read(RequestId number) {
    const auto found = calls_.find(number);
    if (found == calls_.end())
        return;
    Call& pending = found->second;
    pending.arrived = true;
    if (pending.unread && world_.running(pending.host) &&
        world_.run_id(pending.host) == pending.run) {
        world_.lock_request(pending.host, number, *std::exchange(pending.unread, std::nullopt));
    }
}

void Agents::on_reply(const locks::Reply& reply) {
    const auto found = calls_.find(reply.request);
    MUSTER_ASSERT(found != calls_.end());  // a request gets only one reply
    finish(found->second, reply);
    calls_.erase(found);
}

void Agents::finish(Call& call, std::optional<locks::Reply> reply) {
    if (call.done) {
        const Duration delay = reply ? call.reply_latency : Duration::zero();
        world_.after(delay, [done = std::exchange(call.done, nullptr), outcome = std::move(reply)] {
            done(outcome);
        });
    }
}

void Agents::sweep() {
    for (auto each = calls_.begin(); each != calls_.end();) {
        Call& pending = each->second;
        const ProcessState state = world_.process(pending.host);
        const bool exited = world_.run_id(pending.host) != pending.run ||
                            (state != ProcessState::Running && state != ProcessState::Paused);
        if (exited || world_.now() >= pending.deadline)
            finish(pending, std::nullopt);
        if (pending.arrived && pending.unread && world_.running(pending.host))
            world_.after(Duration::zero(), [this, number = each->first] { read(number); });
        each = exited ? calls_.erase(each) : std::next(each);
    }
    world_.after(sweep_interval, [this] { sweep(); });
}

}  // namespace muster::sim
