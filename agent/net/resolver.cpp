#include "agent/net/resolver.h"

#include <netdb.h>
#include <netinet/in.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <cerrno>
#include <cstring>
#include <mutex>
#include <system_error>
#include <thread>

namespace muster::net {

// State shared with the lookup threads, which may outlive the Resolver and the loop.
struct Resolver::Shared {
    explicit Shared(asio::io_context& a_loop) : loop(&a_loop) {}

    std::mutex mutex;
    asio::io_context* loop;  // null after the Resolver is destroyed
};

namespace {

using Done = std::function<void(std::vector<Resolved>)>;

const char* unreachable_family(const AddressFamilies& families) {
    return families.ipv4 ? "it has only IPv6 addresses, and this agent is bound to an IPv4 address "
                           "(see --bind)"
                         : "it has only IPv4 addresses, and this agent is bound to an IPv6 address "
                           "(see --bind)";
}

bool is_reachable(const AddressFamilies& families, const Endpoint& endpoint) {
    return endpoint.is_ipv4() ? families.ipv4 : families.ipv6;
}

std::string lookup_error_text(int code, int system_error) {
    if (code == EAI_SYSTEM)
        return std::generic_category().message(system_error);
    if (code == EAI_NONAME || code == EAI_NODATA)
        return "no such host (check the name and its DNS record)";
    if (code == EAI_AGAIN)
        return "the name server is not responding (see /etc/resolv.conf)";
    return gai_strerror(code);
}

Endpoint from_sockaddr(const sockaddr& address, std::uint16_t port) {
    const auto endpoint = [port](const void* ip, std::size_t size) {
        return Endpoint::from_bytes({static_cast<const char*>(ip), size}, port)
            .value_or(Endpoint{})
            .plain();
    };
    if (address.sa_family == AF_INET) {
        sockaddr_in v4{};
        std::memcpy(&v4, &address, sizeof v4);
        return endpoint(&v4.sin_addr, 4);
    }
    sockaddr_in6 v6{};
    std::memcpy(&v6, &address, sizeof v6);
    return endpoint(&v6.sin6_addr, 16);
}

void look_up(const Seed& seed, const AddressFamilies& families, Resolved& out) {
    addrinfo hints{};
    hints.ai_family = AF_UNSPEC;
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    const int code = getaddrinfo(seed.host.c_str(), nullptr, &hints, &found);
    if (code != 0) {
        out.error = lookup_error_text(code, errno);
        return;
    }
    for (const addrinfo* at = found; at != nullptr; at = at->ai_next) {
        if (at->ai_family != AF_INET && at->ai_family != AF_INET6)
            continue;
        const Endpoint endpoint = from_sockaddr(*at->ai_addr, seed.port);
        if (is_reachable(families, endpoint) &&
            std::find(out.endpoints.begin(), out.endpoints.end(), endpoint) == out.endpoints.end())
            out.endpoints.push_back(endpoint);
    }
    freeaddrinfo(found);
    if (out.endpoints.empty())
        out.error = unreachable_family(families);
}

}  // namespace

Resolver::Resolver(asio::io_context& loop, AddressFamilies families, std::uint16_t default_port)
    : shared_(std::make_shared<Shared>(loop)), families_(families), default_port_(default_port) {}

Resolver::~Resolver() {
    const std::lock_guard lock(shared_->mutex);
    shared_->loop = nullptr;
}

void Resolver::resolve(const std::vector<std::string>& seeds, Done done) {
    std::vector<Resolved> results;
    std::vector<std::pair<std::size_t, Seed>> names;  // with the index of the result
    for (const std::string& text : seeds) {
        Resolved& result = results.emplace_back();
        result.seed = text;
        Result<Seed> seed = parse_seed(text, default_port_);
        if (!seed) {
            result.error = seed.error().text;
        } else if (!seed->literal) {
            names.emplace_back(results.size() - 1, *std::move(seed));
        } else if (is_reachable(families_, *seed->literal)) {
            result.endpoints.push_back(seed->literal->plain());
        } else {
            result.error = unreachable_family(families_);
        }
    }
    const auto deliver = [](const std::shared_ptr<Shared>& shared, std::vector<Resolved> all,
                            Done callback) {
        const std::lock_guard lock(shared->mutex);
        if (shared->loop == nullptr)
            return;
        asio::post(*shared->loop,
                   [shared, all = std::move(all), to = std::move(callback)]() mutable {
                       {
                           const std::lock_guard inner_lock(shared->mutex);
                           if (shared->loop == nullptr)
                               return;
                       }
                       to(std::move(all));
                   });
    };
    if (names.empty())
        return deliver(shared_, std::move(results), std::move(done));
    // Capture by copy, because the results must still be delivered if the thread cannot start.
    try {
        std::thread([shared = shared_, reach = families_, names, deliver, results, done]() mutable {
            for (const auto& [position, seed] : names)
                look_up(seed, reach, results[position]);
            deliver(shared, std::move(results), std::move(done));
        }).detach();
    } catch (const std::system_error& error) {
        for (const auto& [position, seed] : names) {
            results[position].error = std::string("cannot start a DNS lookup thread: ") +
                                      error.what() + " (check the thread limit)";
        }
        deliver(shared_, std::move(results), std::move(done));
    }
}

}  // namespace muster::net
