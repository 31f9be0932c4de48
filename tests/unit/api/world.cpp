#include "tests/unit/api/world.h"

#include "agent/frontends/api/handlers/all.h"

namespace muster::api {

Peer::Peer(const std::string& path) : socket_(::socket(AF_UNIX, SOCK_STREAM, 0)) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::memcpy(address.sun_path, path.data(), path.size());
    REQUIRE(::connect(socket_, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
    ::fcntl(socket_, F_SETFL, O_NONBLOCK);
}

Peer::Peer(const Endpoint& endpoint) : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(endpoint.port());
    std::memcpy(&address.sin_addr, endpoint.ip().data(), 4);
    REQUIRE(::connect(socket_, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
    ::fcntl(socket_, F_SETFL, O_NONBLOCK);
}

Peer::~Peer() {
    ::close(socket_);
}

void Peer::send(BytesView bytes) const {
    REQUIRE(::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL) ==
            static_cast<ssize_t>(bytes.size()));
}

void Peer::end_sending() const {
    ::shutdown(socket_, SHUT_WR);
}

void Peer::read() {
    char buffer[64 * 1024];
    for (;;) {
        const ssize_t size = ::recv(socket_, buffer, sizeof buffer, 0);
        if (size > 0)
            received.append(buffer, static_cast<std::size_t>(size));
        else if (size == 0 || errno != EAGAIN)
            closed = true;
        if (size <= 0)
            return;
    }
}

void Peer::read_some(std::size_t size) {
    std::string buffer(size, '\0');
    const ssize_t read = ::recv(socket_, buffer.data(), buffer.size(), 0);
    received.append(buffer, 0, static_cast<std::size_t>(std::max<ssize_t>(read, 0)));
}

bool Peer::has_line() {
    read();
    return received.ends_with('\n');
}

bool Peer::is_closed() {
    read();
    return closed;
}

World::~World() = default;

World::World(Limits limits) {
    config.path = directory / "muster.sock";
    config.limits = limits;
    config.notice = [this](const Notice& notice) { notices.push_back(notice.text); };
}

void World::start() {
    server = std::make_unique<Server>(loop, api::make_application(backend.interfaces), config);
    const Result<void> result = server->start();
    REQUIRE(result);
}

std::string World::start_error() {
    server = std::make_unique<Server>(loop, api::make_application(backend.interfaces), config);
    const Result<void> result = server->start();
    REQUIRE(!result);
    return result.error().text;
}

void World::until(const std::function<bool()>& condition) {
    // Only time without work counts. The work can be many times slower with sanitizers and load.
    Duration idle{};
    while (!condition()) {
        REQUIRE(idle < std::chrono::seconds(20));
        const auto before = std::chrono::steady_clock::now();
        loop.restart();
        if (loop.run_one_for(std::chrono::milliseconds(5)) == 0)
            idle += std::chrono::steady_clock::now() - before;
    }
}

std::string World::ask(Peer& peer, const std::string& line) {
    peer.received.clear();
    peer.send(line + "\n");
    until([&] { return peer.has_line(); });
    return peer.received;
}

std::uint64_t World::refused(const char* reason) const {
    const ServerStats stats = server->stats();
    const auto found = stats.refused.find(reason);
    return found != stats.refused.end() ? found->second : 0;
}

void World::add_members(int count) {
    for (int i = 0; i < count; ++i)
        backend.add("member-" + std::to_string(i), "10.0.0.1:7946", {{"role", "something"}});
}

}  // namespace muster::api
