#include "agent/agent.h"

#include <sys/random.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/post.hpp>
#include <utility>

#include "agent/agent_parts.h"
#include "swim/base/assert.h"

namespace muster {

namespace {

// Datagrams handled before the timers when one is due: more than a socket buffer holds.
constexpr std::size_t drain_at_tick = 8192;

std::uint64_t random_seed() {
    std::uint64_t seed = 0;
    // Never fails for so few bytes once the kernel is seeded, and waits until it is.
    const ssize_t size = getrandom(&seed, sizeof seed, 0);
    MUSTER_ASSERT(size == static_cast<ssize_t>(sizeof seed));
    return seed;
}

}  // namespace

struct Agent::Parts::Watch : std::enable_shared_from_this<Watch> {
    Watch(asio::io_context& loop, int fd, std::function<void()> when_readable)
        : descriptor(loop, fd), readable(std::move(when_readable)) {}

    void wait() {
        descriptor.async_wait(asio::posix::stream_descriptor::wait_read,
                              [self = shared_from_this()](const asio::error_code& error) {
                                  if (error)
                                      return;
                                  self->readable();
                                  self->wait();
                              });
    }

    asio::posix::stream_descriptor descriptor;
    std::function<void()> readable;
};

Agent::Parts::Parts(AgentConfig a_config, Log& a_log)
    : config(std::move(a_config)),
      log(a_log),
      loop_owner(std::make_unique<asio::io_context>(/*concurrency_hint=*/1)),
      loop(*loop_owner),
      timer(loop, clock,
            [this] {
                // Only a stream can hold an answer that turn() does not read itself.
                if (streams.next_deadline() == never)
                    turn();
                else
                    asio::post(loop, [this] { turn(); });
            }),
      seal(config.label, config.verify),
      keyring(loop, seal, std::exchange(config.keyring, {}), config.keyring_file),
      udp(
          loop, clock,
          [this](TimePoint now, const Endpoint& from, BytesView datagram) {
              receive(now, from, datagram);
          },
          [this] { arm(); }),
      streams(loop, clock, seal, {config.node.swim.tcp_timeout, 128}, *this),
      keeping(
          clock, [this](std::function<void()> call) { asio::post(loop, std::move(call)); },
          [this](Notice::Level level, const std::string& text) {
              tell(Notice{level, text});
          },
          [this] { return journaling.unwritten_event(); }, [this] { arm(); }),
      journaling(
          clock, [this](std::function<void()> call) { asio::post(loop, std::move(call)); },
          [this](Notice::Level level, const std::string& text) {
              tell(Notice{level, text});
          },
          [this] { return view_for_history(); },
          [this] {
              arm();
              for_each_subscriber([this](api::Subscriber& subscriber) {
                  subscriber.on_written(journaling.newest());
              });
              if (end_deadline != never)
                  later([this] { end_if_hooks_have(clock.now()); });
          }),
      hooking(clock, journaling, hook_surroundings(), random_seed()),
      ring_desk([this](std::function<void()> call) { asio::post(loop, std::move(call)); }),
      voting([this](std::function<void()> call) { asio::post(loop, std::move(call)); },
             [this](std::uint64_t ticket, const std::optional<Error>& error) {
                 voted(ticket, error);
             }),
      events(config.event_limits) {
    config.node.seed = random_seed();
}

Agent::Parts::~Parts() = default;

std::shared_ptr<Agent::Parts::Watch> Agent::Parts::wait_for(int fd,
                                                            std::function<void()> readable) {
    auto watch = std::make_shared<Watch>(loop, fd, std::move(readable));
    watch->wait();
    return watch;
}

void Agent::Parts::later(std::function<void()> call) {
    asio::post(loop, std::move(call));
}

// ---- inputs ----

void Agent::Parts::receive(TimePoint now, const Endpoint& from, BytesView datagram) {
    const swim::Opened opened = seal.open_packet(datagram);
    if (opened.fault)
        return refuse(now, from, *opened.fault);
    if (!undeciphered.empty())
        undeciphered.opened(from);
    perform(node->receive(now, from, opened.content));
}

void Agent::Parts::refuse(TimePoint now, const Endpoint& from, swim::Fault fault) {
    node->refused(fault);
    if (fault == swim::Fault::Decrypt)
        undeciphered.count(now, from);
    tell(Notice{Notice::Level::Warning,
                "a packet from " + from.to_string() +
                    (fault == swim::Fault::Decrypt
                         ? " was refused: none of our keys opens it (is its key current?)"
                         : " was refused: it carries another label")});
}

void Agent::Parts::stream_message(TimePoint now, swim::StreamId id, const Endpoint& from,
                                  const swim::StreamMessage& message) {
    if (!id.inbound && advertised->answered(from))
        look_at_address();
    perform(node->receive_stream(now, id, from, message));
    arm();
}

void Agent::Parts::stream_failed(TimePoint now, swim::StreamId id, const Endpoint& /*to*/,
                                 const std::string& error) {
    perform(node->stream_failed(now, id, error));
    arm();
}

void Agent::Parts::stream_refused(TimePoint now, swim::StreamId id, const Endpoint& from,
                                  const swim::StreamFault& fault) {
    if (id.inbound && fault.fault == swim::Fault::Decrypt) {
        std::vector<MemberView> views;
        node->members(views);
        // A stream's port is of no use; a stranger is known by its host alone.
        const auto sender = only_member_at(from, views);
        undeciphered.count(now, sender ? *sender : *Endpoint::from_bytes(from.ip(), 0));
    }
    tell(Notice{Notice::Level::Warning,
                "a stream from " + from.to_string() + " was refused: " + fault.detail});
    perform(node->stream_refused(now, id, fault));
    arm();
}

void Agent::Parts::stream_mislabelled(const Endpoint& from, swim::Fault fault) {
    node->refused(fault);
    tell(Notice{Notice::Level::Warning,
                "a stream from " + from.to_string() + " was refused: it carries another label"});
}

// What is readable comes before what is due: an agent that was paused must not accuse a member
// whose answer lies in its socket (docs/detection.md, "Own stall").
void Agent::Parts::turn() {
    const TimePoint began = clock.now();
    loop_lag.note(began, std::exchange(armed, began));
    udp.drain(drain_at_tick);
    const TimePoint now = clock.now();
    streams.expire(now);
    node->set_wall(now, Duration(clock.wall(now)));
    if (now >= node->next_deadline())
        perform(node->tick(now));
    if (now >= next_look)
        look_at_address();
    keeping.turn(now, *node);
    check_up(now);
    journaling.turn(now);
    hooking.turn(now);
    if (now >= leave_deadline) {
        log.warn(leaving ? "the leave took too long, ending without it"
                         : "handing over took too long, ending without it");
        stop(0);
        return;
    }
    arm();
    end_if_hooks_have(now);
}

void Agent::Parts::arm() {
    const TimePoint next = std::min({node->next_deadline(), streams.next_deadline(), next_look,
                                     leave_deadline, end_deadline, keeping.next_deadline(),
                                     journaling.next_deadline(), hooking.next_deadline()});
    // What has just moved into the past, as the end of a suspicion does, is not late: only what was
    // due before is.
    const TimePoint now = clock.now();
    armed = next < now ? std::clamp(armed, next, now) : next;
    timer.arm(armed);
}

// ---- the interface ----

Agent::Agent(AgentConfig config, Log& log)
    : parts_(std::make_unique<Parts>(std::move(config), log)) {}

Agent::~Agent() {
    parts_->log.listen({});
    for (const auto& watch : parts_->watches)
        watch->descriptor.release();
    if (parts_->hook_watch)
        parts_->hook_watch->descriptor.release();
}

std::optional<Error> Agent::start() {
    return parts_->start();
}

void Agent::watch(int fd, std::function<void()> readable) {
    parts_->watches.push_back(parts_->wait_for(fd, std::move(readable)));
}

int Agent::run() {
    parts_->loop.run();
    return parts_->status;
}

void Agent::leave() {
    parts_->begin_leave("this process was asked to end", /*for_good=*/false,
                        [this](const RequestDone& done) {
                            if (!done.error.empty())
                                parts_->log.warn("the leave is incomplete: " + done.error);
                        });
}

void Agent::hand_over() {
    parts_->hand_over();
}

Pulse Agent::pulse() const {
    return parts_->pulse();
}

Duration Agent::longest_leave() const {
    return parts_->longest_leave();
}

void Agent::reload() {
    (void)parts_->reload();
}

void Agent::stop(int status) {
    parts_->stop(status);
}

Endpoint Agent::bound() const {
    return parts_->bound;
}

api::Backend& Agent::backend() {
    return *parts_;
}

}  // namespace muster
