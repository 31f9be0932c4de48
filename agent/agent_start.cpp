// The agent's start: takes its addresses, opens what it keeps, and says who it is.
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <filesystem>
#include <utility>

#include "agent/agent_parts.h"
#include "agent/os/descriptor_limit.h"
#include "agent/os/replace_file.h"
#include "swim/base/errno_text.h"

namespace muster {

namespace {

// For all that is not a client of HTTP: sockets, streams, clients of the API, files, hooks.
constexpr std::size_t kept_descriptors = 768;
// However few there are, HTTP has so many.
constexpr std::size_t fewest_http_clients = 16;
// A free port that UDP found may be taken for TCP.
constexpr int port_attempts = 16;

}  // namespace

std::optional<Error> Agent::Parts::bind() {
    for (int attempt = 1;; ++attempt) {
        const Result<Endpoint> by_udp = udp.bind(config.bind);
        if (!by_udp)
            return by_udp.error();
        const Result<Endpoint> by_tcp = streams.listen(*by_udp);
        if (by_tcp) {
            bound = *by_udp;
            return std::nullopt;
        }
        udp.close();
        if (config.bind.port() != 0 || attempt == port_attempts)
            return by_tcp.error();
    }
}

std::optional<Error> Agent::Parts::start() {
    if (std::optional<Error> error = bind())
        return error;
    advertised.emplace(bound, config.advertise);
    // Addresses among the seeds tell the route before any name server has answered.
    std::vector<Endpoint> known;
    for (const std::string& seed : config.seeds) {
        const Result<net::Seed> parsed = net::parse_seed(seed, bound.port());
        if (!parsed)
            return parsed.error();
        if (parsed->literal)
            known.push_back(parsed->literal->plain());
    }
    const bool has_names = known.size() < config.seeds.size();
    advertised->set_seeds(std::move(known));
    const Result<net::AdvertiseChoice> choice = advertised->choose();
    if (!choice)
        return choice.error();

    config.node.swim.advertise = choice->endpoint;
    config.node.swim.bind_port = bound.port();
    config.node.swim.packet_overhead = seal.packet_overhead();
    config.node.has_seeds = !config.seeds.empty();
    config.node.cluster.sends_beacons = config.http.has_value();
    // Milliseconds: fewer changes come in any life than that.
    config.node.cluster.first_index =
        static_cast<std::uint64_t>(clock.wall(clock.now()) / 1'000'000);
    Result<Memory> memory = keeping.open(config.data_dir);
    if (!memory)
        return memory.error();
    if (std::optional<Error> error = journaling.open(keeping.directory(), config.retention))
        return error;
    if (!memory->empty() && memory->name != config.node.swim.name)
        journaling.part_from_another();
    else if (has_names)
        config.node.swim.advertise = advertised->recall(memory->advertise).endpoint;
    config.node.memory = *std::move(memory);
    config.node.memory.told = journaling.newest_events();
    config.node.remembers = !config.data_dir.empty();
    if (std::optional<Error> error = open_election())
        return error;
    node.emplace(config.node);
    config.node.memory = {};
    config.node.election.reset();
    const bool dual_stack = !bound.is_ipv4() && bound.is_wildcard();
    resolver.emplace(loop, net::Reach{bound.is_ipv4() || dual_stack, !bound.is_ipv4()},
                     bound.port());

    config.api.notice = [this](const Notice& notice) { tell(notice); };
    server.emplace(loop, *this, config.api);
    if (std::optional<Error> error = server->start())
        return error;
    log.listen([this](LogLevel level, std::int64_t wall_ns, std::string_view text) {
        for_each_subscriber(
            [&](api::Subscriber& subscriber) { subscriber.on_log(level, wall_ns, text); });
    });
    if (std::optional<Error> error = hooking.open(config.hooks))
        return error;
    hook_watch = wait_for(hooking.descriptor(), [this] {
        hooking.serve();
        arm();
        end_if_hooks_have(clock.now());
    });
    if (std::optional<Error> error = serve_http())
        return error;
    say_who_we_are();
    say_how_we_are_sealed();
    say_how_we_vote();
    started = clock.now();
    if (advertised->follows())
        next_look = started + look_interval;
    history::Change start;
    start.kind = history::Kind::Start;
    start.subject = node->name();
    start.payload = config.version;
    record(std::move(start));
    journaling.look_again_at(started + settling_time);
    missing.judge_from(started + settling_time);
    perform(node->start(started));
    udp.start();
    streams.start();
    arm();
    return std::nullopt;
}

// It asks as any client of the local API does, and may change nothing.
std::optional<Error> Agent::Parts::serve_http() {
    if (!config.http)
        return std::nullopt;
    http::Server::Descriptors descriptors{};
    for (int& theirs : descriptors) {
        std::array<int, 2> ends{};
        if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0)
            return Error{"cannot serve HTTP: " + errno_text(errno)};
        api::Access access;
        access.denial = "what comes by HTTP is read only";
        server->adopt(ends[0], access);
        theirs = ends[1];
    }
    http::Config served = *config.http;
    const std::size_t most = process::raise_descriptor_limit(served.connections + kept_descriptors);
    if (most < served.connections + kept_descriptors) {
        served.connections = most - std::min(most, kept_descriptors);
        served.connections = std::max(served.connections, fewest_http_clients);
        log.warn("HTTP serves " + std::to_string(served.connections) +
                 " clients at once at most, since this process may have no more than " +
                 std::to_string(most) + " descriptors (raise its limit: LimitNOFILE, ulimit -n)");
    }
    served.warn = [this](const std::string& text) {
        asio::post(loop, [this, text] { tell(Notice{Notice::Level::Warning, text}); });
    };
    if (std::error_code ignored; !std::filesystem::is_directory(served.files, ignored)) {
        log.warn("HTTP has no page: there is no directory " + served.files + " (see http_files)");
        served.files.clear();
    }
    if (std::optional<Error> error = http.start(served, descriptors))
        return error;
    log.info("serving HTTP at http://" + http.bound().to_string() + "/");
    if (!config.http->listen.is_loopback())
        log.warn("HTTP is served to other hosts, without a password: whoever reaches " +
                 http.bound().to_string() + " can read members, tags and history");
    return std::nullopt;
}

void Agent::Parts::say_who_we_are() {
    const net::AdvertiseChoice& choice = advertised->choice();
    log.info("musterd " + config.version + " is " + node->name() + ", bound to " +
             bound.to_string() + ", advertising " + choice.endpoint.plain().to_string() + " (" +
             net::to_string(choice.reason) + ")");
    if (!choice.warning.empty())
        log.warn(choice.warning);
    log.info(keeping.directory().empty() ? "keeping no state: a restart begins anew (ephemeral)"
                                         : "keeping state in " + keeping.directory());
}

void Agent::Parts::say_how_we_are_sealed() {
    if (!keyring.locked()) {
        log.info(
            "keys may be written to swap: memory cannot be locked (is the limit too low? see "
            "ulimit -l, LimitMEMLOCK=)");
    }
    for (const std::string& warning : key_warnings())
        log.warn(warning);
}

std::vector<std::string> Agent::Parts::key_warnings() const {
    std::vector<MemberView> views;
    node->members(views);
    std::vector<std::string> all = warn_of(undeciphered, clock.now(), views);
    if (!seal.has_keys()) {
        all.emplace_back(
            "gossip is not encrypted: whoever is on this network can read it, and join (see "
            "--keyring)");
    }
    if (seal.has_keys() && !seal.encrypts())
        all.emplace_back("what this agent sends is not encrypted: verify_outgoing is off");
    if (seal.has_keys() && !seal.requires_encryption()) {
        all.emplace_back("this agent takes in what is not encrypted: verify_incoming is off");
    }
    if (seal.has_keys() && !config.keyring_file.empty()) {
        if (const std::optional<Error> error = process::can_replace(config.keyring_file))
            all.push_back("keys cannot be changed here: " + error->text +
                          " (bring the keyring into the data directory, and see --keyring)");
    }
    return all;
}

}  // namespace muster
