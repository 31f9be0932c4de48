#include "agent/platform/net/resolver.h"

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <deque>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "agent/platform/net/interfaces.h"

namespace muster::net {

namespace {

// Returns those of one host's addresses that the agent should connect to.
Result<std::vector<Endpoint>> usable_addresses(std::vector<Endpoint> addresses,
                                               const AddressFamilies& families) {
    const bool ipv4_suffices =
        families.prefer_ipv4 && std::ranges::any_of(addresses, [](const Endpoint& address) {
            return address.is_ipv4() && source_toward(address);
        });
    std::erase_if(addresses, [&](const Endpoint& address) {
        return address.is_ipv4() ? !families.ipv4 : !families.ipv6 || ipv4_suffices;
    });
    if (!addresses.empty())
        return addresses;
    return Error{families.ipv4 ? "it has only IPv6 addresses, and this agent is bound to an IPv4 "
                                 "address (see --bind)"
                               : "it has only IPv4 addresses, and this agent is bound to an IPv6 "
                                 "address (see --bind)"};
}

// Adds one host's addresses to a seed's result. An error is kept only while there is no address.
void add_addresses(const Result<std::vector<Endpoint>>& addresses, std::uint16_t port,
                   const std::string& error_prefix, Resolved& out) {
    if (!addresses) {
        if (out.endpoints.empty())
            out.error = error_prefix + addresses.error().text;
        return;
    }
    out.error.clear();
    for (const Endpoint& address : *addresses) {
        const Endpoint endpoint = address.plain().with_port(port);
        if (!std::ranges::contains(out.endpoints, endpoint))
            out.endpoints.push_back(endpoint);
    }
}

}  // namespace

// The lookup threads share this object, and may outlive the Resolver and the loop. They use only
// the constant members and post().
class Resolver::Impl : public std::enable_shared_from_this<Impl> {
public:
    Impl(asio::io_context& loop, AddressFamilies families, std::uint16_t default_port,
         NameService names)
        : families_(families),
          default_port_(default_port),
          names_(std::move(names)),
          loop_(&loop) {}

    void resolve(const std::vector<std::string>& seeds, Callback done, Callback progress);
    void set_families(AddressFamilies families) { families_ = families; }
    void close();

private:
    struct Request {
        std::vector<Resolved> results;
        Callback done;
        Callback progress;
        std::size_t unfinished = 0;  // lookups that are waiting or running
    };
    struct Lookup {
        std::shared_ptr<Request> request;
        std::size_t position = 0;  // in request->results
        std::string name;
        std::uint16_t port = 0;
        bool is_srv = false;
        bool is_srv_target = false;
        AddressFamilies families = {};
    };
    struct Answer {
        Result<std::vector<Endpoint>> addresses;
        std::vector<SrvRecord> targets = {};  // if there are any, they replace `addresses`
    };

    void enqueue(Lookup lookup);
    void start_waiting();
    Answer look_up(const Lookup& lookup) const;
    void on_answer(const Lookup& lookup, const Answer& answer);
    // Runs `function` on the loop, unless close() is called first.
    void post(std::function<void()> function);

    AddressFamilies families_;
    const std::uint16_t default_port_;
    const NameService names_;
    std::deque<Lookup> waiting_;
    std::size_t running_ = 0;
    std::mutex mutex_;
    asio::io_context* loop_;  // null after close(); other threads must hold mutex_ to read it
};

void Resolver::Impl::resolve(const std::vector<std::string>& seeds, Callback done,
                             Callback progress) {
    const auto request = std::make_shared<Request>();
    request->done = std::move(done);
    request->progress = std::move(progress);
    for (const std::string& text : seeds) {
        Resolved& result = request->results.emplace_back();
        result.seed = text;
        const Result<Seed> seed = parse_seed(text, default_port_);
        if (!seed)
            result.error = seed.error().text;
        else if (const Result<void> checked = check_not_subnet(text); !checked)
            result.error = checked.error().text;
        else if (seed->literal)
            add_addresses(usable_addresses({*seed->literal}, families_), seed->port, "", result);
        else
            enqueue({request, request->results.size() - 1, seed->host, seed->port, seed->is_srv});
    }
    if (request->unfinished == 0)
        post([request] { request->done(std::move(request->results)); });
    start_waiting();
}

void Resolver::Impl::close() {
    waiting_.clear();
    const std::lock_guard lock(mutex_);
    loop_ = nullptr;
}

void Resolver::Impl::enqueue(Lookup lookup) {
    lookup.families = families_;
    ++lookup.request->unfinished;
    waiting_.push_back(std::move(lookup));
}

void Resolver::Impl::start_waiting() {
    for (; !waiting_.empty() && running_ < max_threads; waiting_.pop_front()) {
        ++running_;
        const auto deliver = [this, lookup = waiting_.front()](const Answer& answer) {
            post([this, lookup, answer] { on_answer(lookup, answer); });
        };
        try {
            std::thread([self = shared_from_this(), lookup = waiting_.front(), deliver] {
                deliver(self->look_up(lookup));
            }).detach();
        } catch (const std::system_error& error) {
            deliver({Error{std::string("cannot start a DNS lookup thread: ") + error.what() +
                           " (check the thread limit)"}});
        }
    }
}

// A name that has the form of an SRV record but no such record is looked up as a host.
Resolver::Impl::Answer Resolver::Impl::look_up(const Lookup& lookup) const {
    Result<std::vector<SrvRecord>> targets = std::vector<SrvRecord>();
    if (lookup.is_srv)
        targets = names_.srv(lookup.name);
    if (targets && !targets->empty())
        return {std::vector<Endpoint>(), *std::move(targets)};
    if (lookup.is_srv_target)  // an absolute name; each lookup has its own thread
        disable_search_list();
    const Result<std::vector<Endpoint>> addresses = names_.host(lookup.name);
    if (addresses)
        return {usable_addresses(*addresses, lookup.families)};
    if (!lookup.is_srv)
        return {addresses};
    return {targets ? Error{"no SRV record has this name"} : targets.error()};
}

void Resolver::Impl::on_answer(const Lookup& lookup, const Answer& answer) {
    --running_;
    for (const SrvRecord& record : answer.targets) {
        enqueue({lookup.request, lookup.position, record.target, record.port, /*is_srv=*/false,
                 /*is_srv_target=*/true});
    }
    start_waiting();
    Request& request = *lookup.request;
    add_addresses(answer.addresses, lookup.port,
                  lookup.is_srv_target ? "its target " + lookup.name + ": " : "",
                  request.results[lookup.position]);
    if (--request.unfinished == 0) {
        // A lookup thread may release the request last, so destroy the callbacks on this thread.
        request.progress = nullptr;
        std::exchange(request.done, nullptr)(std::move(request.results));
    } else if (request.progress && answer.addresses && !answer.addresses->empty()) {
        request.progress(request.results);
    }
}

void Resolver::Impl::post(std::function<void()> function) {
    const std::lock_guard lock(mutex_);
    if (loop_ == nullptr)
        return;
    asio::post(*loop_, [self = shared_from_this(), run = std::move(function)] {
        if (self->loop_ != nullptr)
            run();
    });
}

Resolver::Resolver(asio::io_context& loop, AddressFamilies families, std::uint16_t default_port,
                   NameService names)
    : impl_(std::make_shared<Impl>(loop, families, default_port, std::move(names))) {}

Resolver::~Resolver() {
    impl_->close();
}

void Resolver::resolve(const std::vector<std::string>& seeds, Callback done, Callback progress) {
    impl_->resolve(seeds, std::move(done), std::move(progress));
}

void Resolver::set_families(AddressFamilies families) {
    impl_->set_families(families);
}

}  // namespace muster::net
