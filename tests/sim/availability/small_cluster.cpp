#include "tests/sim/availability/small_cluster.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace muster::sim {

using namespace std::chrono_literals;

Options SmallCluster::options() {
    Options options;
    options.disks = true;
    options.node.election.emplace();
    options.node.services = {{{.name = {"web"}, .port = 80, .up = true}}};
    return options;
}

SmallCluster::SmallCluster(World& world, std::size_t size) : world_(world) {
    std::generate_n(std::back_inserter(hosts_), size, [&] { return world_.add(); });
    set_seeds();
    for (const HostId host : hosts_) {
        if (host < voters()) {
            election::Config& config = world_.config(host).election->config;
            config.candidate = true;
            config.expect = static_cast<std::uint8_t>(voters());
        }
        world_.boot(host);
    }
    world_.tap([this](const SentDatagram& sent) {
        if (fault_ == Fault::LinkDown && sent.to &&
            !world_.network().stream_open(sent.from, *sent.to)) {
            expire_arp_queue();
            arp_queue_.push_back({sent.at, sent.from, *sent.to, Bytes(sent.datagram)});
        }
    });
    world_.run_for(20s);
}

void SmallCluster::set_seeds() {
    Hosts seeds = hosts_;
    seeds.resize(std::min<std::size_t>(3, seeds.size()));
    for (const HostId host : hosts_)
        world_.set_seeds(host, seeds);
}

// Linux gives up on a neighbour after three requests, one second apart.
void SmallCluster::expire_arp_queue() {
    while (!arp_queue_.empty() && world_.now() - arp_queue_.front().sent > 3s)
        arp_queue_.pop_front();
}

void SmallCluster::partition(const Hosts& side, Fault fault) {
    Hosts others = hosts_;
    for (const HostId host : side)
        std::erase(others, host);
    world_.network().partition({side, others});
    fault_ = fault;
}

void SmallCluster::fail_switch(Fault fault) {
    for (const HostId host : hosts_)
        world_.network().block_host(host, /*in=*/true, /*out=*/true);
    fault_ = fault;
}

void SmallCluster::repair() {
    world_.network().heal();
    fault_ = Fault::Firewall;
    expire_arp_queue();
    for (const QueuedDatagram& queued : std::exchange(arp_queue_, {}))
        if (world_.running(queued.to))
            world_.arrive(queued.to, world_.endpoint(queued.from), queued.bytes);
}

// Does what Shutdown::stop_for_restart() does.
void SmallCluster::stop_for_restart(HostId host) {
    world_.member_request(host, ReleaseHold{world_.name(host)});
    const RequestId request = world_.leader_request(host, election::Resign{});
    world_.run_until([&] { return world_.leader_reply(request) != nullptr; }, 5s);
    world_.kill(host);
}

void SmallCluster::leave(HostId host) {
    world_.leave(host, LeaveKind::Stop);
    world_.run_until([&] { return !world_.running(host); }, 1min);
}

void SmallCluster::renumber() {
    for (const HostId host : hosts_)
        world_.move(host);
    set_seeds();
}

bool SmallCluster::is_whole() const {
    for (const HostId observer : hosts_) {
        for (const HostId subject : hosts_) {
            const Seen seen = world_.sees(observer, subject);
            if (world_.running(observer) && world_.running(subject) &&
                (seen.status != cluster::Status::Alive ||
                 seen.endpoint != world_.endpoint(subject))) {
                return false;
            }
        }
    }
    return true;
}

}  // namespace muster::sim
