#include "agent/runtime/listeners/http_frontend.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "agent/frontends/consul/server/api.h"
#include "agent/frontends/http/command_handler.h"
#include "agent/frontends/http/inlet.h"
#include "agent/frontends/http/site.h"
#include "agent/platform/os/descriptor_limit.h"
#include "agent/platform/os/random.h"
#include "agent/platform/os/socket.h"

namespace muster {

namespace {

// Descriptors that HTTP clients may not use: they are for gossip, API clients, files and hooks.
constexpr std::size_t reserved_descriptors = 768;
constexpr std::size_t min_http_clients = 16;
constexpr std::size_t min_inlet_queue = 256;

api::Access read_only_access(bool may_ask_members = false) {
    return {.denial = "HTTP access is read-only",
            .may_ask_members = may_ask_members,
            .audience = api::Audience::Public};
}

}  // namespace

Result<void> HttpFrontend::start(api::Server& api_server) {
    const auto serve = [this, &api_server](os::Descriptor client) {
        if (const Result<void> opened = inlet_ ? Result<void>() : open_inlet(api_server)) {
            inlet_->push(std::move(client));
        } else {
            notices_.write({Notice::Level::Warning,
                            "cannot serve HTTP on the API's socket: " + opened.error().text});
        }
    };
    api_server.on_http(serve, [this] { return inlet_capacity(); });
    if (!config_.http_socket.empty()) {
        Result<http::Site> site = command_socket_.open(config_.http_socket, config_.api.mode,
                                                       api_server, config_.http_origins);
        if (!site)
            return site.error();
        add(*std::move(site));
    }
    const bool has_reads = config_.http || !config_.http_socket.empty();
    http::Config http_config = server_config();
    if (config_.http)
        http_config.max_connections = reserve_clients(http_config.max_connections);
    if (auto result = add_consul(api_server); !result)
        return result;

    if (!has_reads && !has_sites_ && !config_.dns.enabled())
        return {};
    http::Server::Descriptors none{};
    none.fill(-1);
    const Result<http::Server::Descriptors> descriptors =
        has_reads ? connect_reads(api_server) : none;
    if (!descriptors)
        return descriptors.error();
    dns::Config dns_config = config_.dns;
    dns_config.seed = os::random_number();
    if (auto result = server_.start(http_config, *descriptors, dns_config); !result)
        return result;
    log_addresses();
    return {};
}

Result<http::Server::Descriptors> HttpFrontend::connect_reads(api::Server& api_server) const {
    http::Server::Descriptors descriptors{};
    std::vector<os::Descriptor> connections;
    while (connections.size() < descriptors.size()) {
        Result<os::Descriptor> connection =
            api_server.connect(read_only_access(config_.http_check_output));
        if (!connection)
            return connection.error();
        connections.push_back(*std::move(connection));
    }
    std::ranges::transform(connections, descriptors.begin(), std::mem_fn(&os::Descriptor::release));
    return descriptors;
}

std::size_t HttpFrontend::inlet_capacity() {
    // As many clients again can wait in the API server, and in the inlet.
    if (inlet_capacity_ == 0) {
        inlet_capacity_ = reserve_clients(http::CommandHandler::listener_options().max_connections,
                                          descriptors_per_command + 2);
    }
    return inlet_capacity_;
}

Result<void> HttpFrontend::open_inlet(api::Server& api_server) {
    const auto inlet = std::make_shared<http::Inlet>();
    Result<os::Descriptor> socket = inlet->open(std::max(inlet_capacity(), min_inlet_queue));
    const Result<http::Server::Descriptors> descriptors =
        socket ? connect_reads(api_server) : socket.error();
    if (!descriptors)
        return descriptors.error();
    http::Site site = command_site(*std::move(socket), api_server, config_.http_origins);
    site.options.inlet = inlet;
    site.options.max_connections = inlet_capacity();
    inlet_server_.add(std::move(site));
    http::Config http_config = server_config();
    http_config.listen = {};
    Result<void> result = inlet_server_.start(http_config, *descriptors);
    if (result)
        inlet_ = inlet;
    return result;
}

void HttpFrontend::stop() {
    inlet_server_.stop();
    command_socket_.remove();
    server_.stop();
}

std::size_t HttpFrontend::reserve_clients(std::size_t requested, std::size_t descriptors_each) {
    const std::size_t taken = reserved_descriptors + client_descriptors_;
    const std::size_t limit =
        os::raise_descriptor_limit(requested * descriptors_each + taken + api::Limits().waiters);
    const std::size_t clients = std::min(
        requested, std::max((limit - std::min(limit, taken)) / descriptors_each, min_http_clients));
    if (clients < requested) {
        log_.warn(
            fmt::format("HTTP is limited to {} concurrent clients because the file descriptor "
                        "limit is {} (raise LimitNOFILE or ulimit -n)",
                        clients, limit));
    }
    client_descriptors_ += clients * descriptors_each;
    return clients;
}

void HttpFrontend::add(http::Site site) {
    site.options.max_connections =
        reserve_clients(site.options.max_connections, site.descriptors_per_client);
    server_.add(std::move(site));
    has_sites_ = true;
}

Result<void> HttpFrontend::add_consul(api::Server& api_server) {
    if (!config_.consul.enabled())
        return {};
    consul::Config consul_config = config_.consul;
    consul_config.datacenter = config_.dns.datacenter;
    const consul::KvMode kv = consul_config.kv;
    Result<http::Site> site = consul::open_site(consul_config, config_.registration,
                                                consul_feed_.open(kv != consul::KvMode::Off));
    if (!site)
        return site.error();
    const std::size_t writers = config_.registration.enabled() ? consul::write_connections : 0;
    const std::size_t first_for_kv = consul::read_connections + writers;
    const std::size_t count = first_for_kv + (kv == consul::KvMode::Write ? 1 : 0);
    for (std::size_t i = 0; i < count; ++i) {
        api::Access access = read_only_access();
        access.may_register = i >= consul::read_connections && i < first_for_kv;
        access.may_change = i == first_for_kv;
        Result<os::Descriptor> connection = api_server.connect(access);
        if (!connection)
            return connection.error();
        site->connections.push_back(*std::move(connection));
    }
    const Endpoint bound = os::local_endpoint(site->socket.get());
    log_.info("serving Consul's discovery API at http://" + bound.to_string() + "/");
    if (!bound.is_loopback()) {
        log_.warn(fmt::format(
            "Consul's API is open to other hosts: anyone who can reach {} can read members, "
            "services and their tags{}",
            bound.to_string(), kv != consul::KvMode::Off ? ", and the shared settings" : ""));
    }
    add(*std::move(site));
    return {};
}

http::Config HttpFrontend::server_config() {
    http::Config result = config_.http.value_or(http::Config{});
    result.post = loop_.poster();
    result.routing_table = [this] { return routes_.table(); };
    result.revision = revision_.reader();
    result.subscribe = std::bind_front(&Revision::subscribe, &revision_);
    result.warn = [this](const std::string& text) {
        loop_.post([this, text] { notices_.write({Notice::Level::Warning, text}); });
    };
    if (std::error_code ignored;
        !result.files.empty() && !std::filesystem::is_directory(result.files, ignored)) {
        log_.warn("the web page is disabled: " + result.files +
                  " is not a directory (see http_files)");
    }
    return result;
}

void HttpFrontend::log_addresses() {
    if (!config_.http_socket.empty())
        log_.info("serving commands over HTTP on " + config_.http_socket);
    if (config_.http) {
        const std::string address = server_.bound().to_string();
        log_.info("serving HTTP at http://" + address + "/");
        if (!server_.bound().is_loopback()) {
            log_.warn(
                "HTTP is open to other hosts without authentication: anyone who can reach " +
                address +
                " can read most of the cluster's state, including member data and event payloads");
        }
    }
    if (config_.dns.enabled()) {
        log_.info(fmt::format("serving DNS for {} at {}", config_.dns.domain,
                              server_.dns_bound().to_string()));
    }
}

}  // namespace muster
