// Exchanges requests and responses of fixed size. The client is cheap enough that the agent's cost
// dominates. The server replaces the agent to measure the baseline, which is the kernel's work.
//
//     round_trips ask SIZE SECONDS FD...   each connection resends standard input's bytes as
//                                          soon as it has SIZE bytes; prints the response count
//     round_trips answer SIZE FD...        sends SIZE bytes after each read, until a peer closes
//     round_trips probe PORT FD            an idle agent: a datagram to that port of 127.0.0.1 each
//                                          second, and a reply to each probe received
//
// The caller (compare/round_trips.py) creates the sockets and performs the handshakes.
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <iostream>
#include <iterator>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;

constexpr int patience_ms = 10'000;

std::vector<pollfd> connections(std::span<const std::string> descriptors) {
    std::vector<pollfd> all;
    for (const std::string& descriptor : descriptors)
        all.push_back({std::stoi(descriptor), POLLIN, 0});
    return all;
}

void wait(std::vector<pollfd>& all) {
    if (poll(all.data(), all.size(), patience_ms) <= 0)
        throw std::runtime_error("nothing came for ten seconds");
}

void say(const pollfd& to, const std::string& bytes) {
    if (send(to.fd, bytes.data(), bytes.size(), MSG_NOSIGNAL) != std::ssize(bytes))
        throw std::runtime_error("the other end has closed, or does not read");
}

ssize_t ask(std::vector<pollfd> all, const std::string& question, ssize_t size,
            Clock::duration time) {
    std::vector<char> space(static_cast<std::size_t>(2 * size));
    std::vector<ssize_t> owed(all.size(), size);
    for (const pollfd& each : all)
        say(each, question);
    ssize_t answers = 0;
    for (const auto end = Clock::now() + time; Clock::now() < end;) {
        wait(all);
        for (std::size_t i = 0; i < all.size(); ++i) {
            if (all[i].revents == 0)
                continue;
            const ssize_t got = recv(all[i].fd, space.data(), space.size(), 0);
            if (got <= 0 || got > owed[i])
                throw std::runtime_error("an answer is not as long as the first one was");
            if ((owed[i] -= got) == 0) {
                ++answers;
                owed[i] = size;
                say(all[i], question);
            }
        }
    }
    return answers;
}

void answer(std::vector<pollfd> all, ssize_t size) {
    const std::string bytes(static_cast<std::size_t>(size), '.');
    std::vector<char> space(4096);
    for (;;) {
        wait(all);
        for (const pollfd& each : all) {
            if (each.revents == 0)
                continue;
            if (recv(each.fd, space.data(), space.size(), 0) <= 0)
                return;
            say(each, bytes);
        }
    }
}

[[noreturn]] void probe(pollfd own, int port) {
    // The same size as an agent's ping.
    const std::string ping(62, '?');
    const std::string ack(150, '!');
    const sockaddr_in next{
        AF_INET, htons(static_cast<std::uint16_t>(port)), {htonl(INADDR_LOOPBACK)}, {}};
    const auto tell = [&](const sockaddr_in& to, const std::string& bytes) {
        sendto(own.fd, bytes.data(), bytes.size(), 0, reinterpret_cast<const sockaddr*>(&to),
               sizeof to);
    };
    std::vector<char> space(4096);
    for (auto due = Clock::now();;) {
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(due - Clock::now()).count();
        if (left <= 0) {
            tell(next, ping);
            due += std::chrono::seconds(1);
        } else if (poll(&own, 1, static_cast<int>(left)) > 0) {
            sockaddr_in from{};
            socklen_t size = sizeof from;
            if (recvfrom(own.fd, space.data(), space.size(), 0, reinterpret_cast<sockaddr*>(&from),
                         &size) == std::ssize(ping)) {
                tell(from, ack);
            }
        }
    }
}

}  // namespace

int main(int argc, char** argv) try {
    const std::vector<std::string> words(argv, argv + argc);
    if (words.size() > 4 && words[1] == "ask") {
        const std::string question(std::istreambuf_iterator<char>(std::cin), {});
        std::printf("%zd\n", ask(connections(std::span(words).subspan(4)), question,
                                 std::stol(words[2]), std::chrono::seconds(std::stol(words[3]))));
    } else if (words.size() > 3 && words[1] == "answer") {
        answer(connections(std::span(words).subspan(3)), std::stol(words[2]));
    } else if (words.size() == 4 && words[1] == "probe") {
        probe(connections(std::span(words).subspan(3)).front(), std::stoi(words[2]));
    } else {
        std::fputs(
            "usage: round_trips ask SIZE SECONDS FD... | answer SIZE FD... | probe PORT FD\n",
            stderr);
        return 2;
    }
    return 0;
} catch (const std::exception& error) {
    std::fprintf(stderr, "round_trips: %s\n", error.what());
    return 1;
}
