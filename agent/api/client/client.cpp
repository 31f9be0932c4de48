#include "agent/api/client/client.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

namespace muster::api {

namespace {

constexpr auto connect_timeout = std::chrono::seconds(10);
constexpr auto read_timeout = std::chrono::seconds(10);
// For slow commands. A join tries unreachable seeds one by one, and a leave waits for its broadcast
// to spread. A ring command may build a ring of thousands of members or wait for unresponsive ones.
constexpr auto change_timeout = std::chrono::minutes(5);

Result<Connection> open(const Target& target) {
    if (!target.rpc_addr.empty())
        return Connection::open_tcp(
            target.rpc_addr,
            std::min(Clock::now() + connect_timeout,
                     target.overall_deadline.value_or(Clock::time_point::max())),
            target.cancel_fd);
    const auto exists = [](const std::string& path) { return ::access(path.c_str(), F_OK) == 0; };
    const auto found = std::find_if(target.sockets.begin(), target.sockets.end(), exists);
    return Connection::open_unix(found != target.sockets.end() ? *found : target.sockets.at(0),
                                 target.cancel_fd);
}

// Wraps a regex in a group. Serf anchors a filter without grouping it, so an alternation would
// otherwise not have to match the full string.
Bytes grouped(const Bytes& expression) {
    return expression.empty() ? expression : "(?:" + expression + ")";
}

}  // namespace

Result<Client> Client::connect(const Target& target) {
    Result<Client> client = start_handshake(target);
    if (!client)
        return client;
    if (auto error = client->finish_handshake())
        return *error;
    // Clients of the Unix socket need no token.
    if (auto error = client->authenticate(target.rpc_addr.empty() ? "" : target.rpc_auth))
        return *error;
    return client;
}

Result<Client> Client::start_handshake(const Target& target) {
    Result<Connection> connection = open(target);
    if (!connection)
        return connection.error();
    Client client(*std::move(connection), target.overall_deadline);
    std::string body;
    encode_body(HandshakeRequest{.version = 1, .extended = true}, body);
    if (auto error = client.send(Command::Handshake, body, client.deadline_after(read_timeout)))
        return *error;
    return client;
}

Deadline Client::deadline_after(Clock::duration time) const {
    const Clock::time_point end = Clock::now() + time;
    return overall_deadline_ ? std::min(end, *overall_deadline_) : end;
}

std::optional<Error> Client::finish_handshake() {
    const Result<Reply> reply = await_reply(Command::Handshake, deadline_after(read_timeout));
    if (!reply)
        return reply.error();
    if (!reply->error.empty())
        return Error{"the agent refuses to talk with us: " + reply->error};
    return std::nullopt;
}

std::optional<Error> Client::authenticate(const std::string& token) {
    if (token.empty())
        return std::nullopt;
    std::string body;
    encode_body(AuthRequest{.key = token}, body);
    const Result<Reply> reply = call(Command::Auth, body);
    if (!reply)
        return reply.error();
    if (!reply->error.empty())
        return Error{"the agent refuses our token: " + reply->error + " (see --rpc-auth)"};
    return std::nullopt;
}

Result<Client::Reply> Client::call(Command command, const std::string& body,
                                   std::uint64_t min_index, bool for_good) {
    std::string request;
    const CommandTraits& command_traits = traits(command);
    encode_header({.command = Bytes(command_traits.name),
                   .seq = ++seq_,
                   .min_index = min_index,
                   .for_good = for_good},
                  request);
    request += body;
    const bool is_slow = command_traits.changes || command_traits.name.starts_with("ring");
    const Deadline deadline = deadline_after(is_slow ? change_timeout : read_timeout);
    if (auto error = connection_.send(request, deadline))
        return *error;
    return await_reply(command, deadline);
}

Result<Client::Reply> Client::call_within(Command command, const std::string& body,
                                          Deadline deadline) {
    if (auto error = send(command, body, deadline))
        return *error;
    return await_reply(command, deadline);
}

std::optional<Error> Client::send(Command command, const std::string& body, Deadline deadline) {
    std::string request;
    encode_header({.command = Bytes(traits(command).name), .seq = ++seq_}, request);
    return connection_.send(request + body, deadline);
}

Result<Client::Reply> Client::await_reply(Command command, Deadline deadline) {
    for (;;) {
        const Result<Value> record = receive(deadline);
        if (!record)
            return record.error();
        const Result<ReadHeader> header = read_header(*record);
        if (!header)
            return header.error();
        const bool is_reply = header->seq == seq_;
        if (is_reply && header->error == errors::auth_required)
            return Error{"the agent asks for a token (see --rpc-auth)"};  // this error has no body
        // Serf also sends no body after an unsupported command.
        const bool is_known = !is_reply || header->error != errors::unsupported_command;
        const bool has_body = is_reply ? is_known && has_reply_body(command, extended_)
                                       : subscriptions_.contains(header->seq);
        Result<Value> reply_body = has_body ? receive(deadline) : Result(Value());
        if (!reply_body)
            return reply_body.error();
        if (is_reply) {
            extended_ = extended_ || header->extended;
            return Reply{header->error, *std::move(reply_body)};
        }
        if (has_body)
            records_.push_back({header->error, *std::move(reply_body)});
    }
}

Result<Value> Client::receive(Deadline deadline) {
    Result<std::optional<Value>> value = connection_.receive(deadline);
    if (!value)
        return value.error();
    if (!*value)
        return Error{std::string(silent_agent) + " (is it stopped, or very busy?)"};
    return **std::move(value);
}

Result<ReadMembers> Client::members(const FilterRequest& filter) {
    const bool filters = !filter.name.empty() || !filter.status.empty() || !filter.tags.empty();
    FilterRequest sent = filter;
    if (!extended_) {
        sent.name = grouped(sent.name);
        sent.status = grouped(sent.status);
        for (auto& [key, expression] : sent.tags)
            expression = grouped(expression);
    }
    std::string body;
    if (filters)
        encode_body(sent, body);
    const Result<Reply> reply = call(filters ? Command::MembersFiltered : Command::Members, body);
    if (!reply)
        return filters && !extended_
                   ? Error{reply.error().text + " (a serf agent does so if an expression is wrong)"}
                   : reply.error();
    if (!reply->error.empty())
        return Error{reply->error};
    return read_members(reply->body);
}

std::optional<Error> Client::subscribe(Command command, const std::string& body) {
    const Result<Reply> reply = call(command, body);
    if (!reply)
        return reply.error();
    if (!reply->error.empty())
        return Error{reply->error};
    subscriptions_.insert(seq_);
    return std::nullopt;
}

Result<ReadStats> Client::stats() {
    const Result<Reply> reply = call(Command::Statistics);
    if (!reply)
        return reply.error();
    if (!reply->error.empty())
        return Error{reply->error};
    return read_stats(reply->body);
}

Result<Client::KeysReply> Client::keys(Command command, const Bytes& key) {
    std::string body;
    if (command != Command::ListKeys)
        encode_body(KeyRequest{.key = key}, body);
    const Result<Reply> reply = call(command, body);
    if (!reply)
        return reply.error();
    Result<ReadKeys> keys = read_keys(reply->body);
    if (!keys)
        return keys.error();
    return KeysReply{.error = reply->error, .keys = *std::move(keys)};
}

Result<ReadLtime> Client::query(const cluster::QueryRequest& request) {
    std::string body;
    encode_body(request, body);
    const Result<Reply> reply = call(Command::Query, body);
    if (!reply)
        return reply.error();
    if (!reply->error.empty())
        return Error{reply->error};
    subscriptions_.insert(seq_);
    return read_ltime(reply->body);
}

Result<std::optional<cluster::Coordinate>> Client::coordinate(const Bytes& name) {
    std::string body;
    encode_body(CoordinateRequest{.node = name}, body);
    const Result<Reply> reply = call(Command::GetCoordinate, body);
    if (!reply)
        return reply.error();
    if (!reply->error.empty())
        return Error{reply->error};
    return read_coordinate(reply->body);
}

std::optional<Error> Client::stream(const std::string& type) {
    std::string body;
    encode_body(StreamRequest{.type = type}, body);
    return subscribe(Command::Stream, body);
}

std::optional<Error> Client::monitor(const std::string& level) {
    std::string body;
    encode_body(MonitorRequest{.level = level}, body);
    return subscribe(Command::Monitor, body);
}

Result<ReadWatch> Client::watch(const WatchRequest& request) {
    if (auto error = start_watch(request)) {
        watch_rejected_ = false;
        return *error;
    }
    return finish_watch();
}

std::optional<Error> Client::start_watch(const WatchRequest& request) {
    std::string body;
    encode_body(request, body);
    return send(Command::Watch, body, Clock::now() + read_timeout);
}

Result<ReadWatch> Client::finish_watch() {
    const Result<Reply> reply = await_reply(Command::Watch, Clock::now() + read_timeout);
    watch_rejected_ = reply && !reply->error.empty();
    if (!reply)
        return reply.error();
    if (!reply->error.empty())
        return Error{reply->error};
    subscriptions_.erase(watch_seq_);
    watch_seq_ = seq_;
    subscriptions_.insert(watch_seq_);
    return read_watch(reply->body);
}

Result<std::optional<Value>> Client::next_record(Deadline deadline) {
    if (!records_.empty()) {
        Reply record = std::move(records_.front());
        records_.pop_front();
        if (!record.error.empty())
            return Error{record.error};
        return std::optional(std::move(record.body));
    }
    Result<std::optional<Value>> value = connection_.receive(deadline);
    if (!value || !*value)
        return value;
    const Result<ReadHeader> header = read_header(**value);
    if (!header)
        return header.error();
    // The agent always sends the body directly after the header.
    Result<Value> body = receive(Clock::now() + read_timeout);
    if (!body)
        return body.error();
    if (!header->error.empty())
        return Error{header->error};
    return std::optional(*std::move(body));
}

}  // namespace muster::api
