#include "agent/frontends/api/client/client.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "agent/frontends/api/protocol/session.h"

namespace muster::api {

namespace {

constexpr auto connect_timeout = std::chrono::seconds(10);
constexpr auto read_timeout = std::chrono::seconds(10);
// For slow commands. A join tries unreachable seeds one by one, and a leave waits for its broadcast
// to spread. A ring command may build a ring of thousands of members or wait for unresponsive ones.
constexpr auto change_timeout = std::chrono::minutes(5);

Result<Connection> open(const Target& target) {
    if (!target.rpc_addr.empty()) {
        return Connection::open_tcp(
            target.rpc_addr,
            std::min(Clock::now() + connect_timeout,
                     target.overall_deadline.value_or(Clock::time_point::max())),
            target.cancel_fd);
    }
    const auto exists = [](const std::string& path) { return ::access(path.c_str(), F_OK) == 0; };
    const auto found = std::ranges::find_if(target.sockets, exists);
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
    if (auto result = client->finish_handshake(); !result)
        return result.error();
    // Clients of the Unix socket need no token.
    if (target.rpc_addr.empty() || target.rpc_auth.empty())
        return client;
    const auto auth = client->exchange(commands::auth, {.key = target.rpc_auth});
    if (!auth)
        return auth.error();
    if (auth->error)
        return Error{"the agent rejected the token: " + auth->error->text + " (see --rpc-auth)"};
    return client;
}

Result<Client> Client::start_handshake(const Target& target) {
    Result<Connection> connection = open(target);
    if (!connection)
        return connection.error();
    Client client(*std::move(connection), target.overall_deadline);
    const HandshakeRequest request{.version = 1, .extended = true, .error_codes = true};
    if (auto result = client.send(commands::handshake, encode(request),
                                  {.deadline = client.deadline_after(read_timeout)});
        !result) {
        return result.error();
    }
    return client;
}

Result<void> Client::finish_handshake() {
    const Result<Message> reply = await_reply(commands::handshake, deadline_after(read_timeout));
    if (!reply)
        return reply.error();
    if (reply->error)
        return Error{"the agent rejected the handshake: " + reply->error->text};
    return {};
}

Deadline Client::deadline_after(Clock::duration time) const {
    const Clock::time_point end = Clock::now() + time;
    return overall_deadline_ ? std::min(end, *overall_deadline_) : end;
}

Result<Client::Message> Client::round_trip(const CommandInfo& command, const std::string& body,
                                           CallOptions options) {
    const bool is_slow = command.permission != Permission::Read || command.is(CommandInfo::Slow);
    if (!options.deadline)
        options.deadline = deadline_after(is_slow ? change_timeout : read_timeout);
    if (auto result = send(command, body, options); !result)
        return result.error();
    return await_reply(command, *options.deadline);
}

Result<void> Client::send(const CommandInfo& command, const std::string& body,
                          const CallOptions& options) {
    if (body.size() > max_request_bytes) {
        return Error{fmt::format("the request is {} bytes over the limit of {}",
                                 body.size() - max_request_bytes, max_request_bytes),
                     ErrorCode::RequestTooLarge};
    }
    const RequestHeader header{.command = Bytes(command.name),
                               .seq = ++seq_,
                               .min_index = options.min_index,
                               .max_wait = options.max_wait,
                               .for_good = options.for_good};
    return connection_.send(encode(header) + body, options.deadline.value_or(std::nullopt));
}

Result<Client::Message> Client::await_reply(const CommandInfo& command, Deadline deadline) {
    for (;;) {
        const Result<Value> record = receive(deadline);
        if (!record)
            return record.error();
        const Result<ResponseHeader> header = decode<ResponseHeader>(*record, "reply");
        if (!header)
            return header.error();
        const bool is_reply = header->seq == seq_;
        std::optional<Error> error = header->to_error();
        const ErrorCode code = error ? error->code : ErrorCode::Other;
        if (code == ErrorCode::UnknownCommand && !extended_)
            error = Error{needs_musterd, code};
        // These are the only two errors that no body follows.
        if (is_reply && code == ErrorCode::AuthRequired)
            return Error{"the agent requires a token (see --rpc-auth)", code};
        const bool has_body =
            is_reply ? code != ErrorCode::UnknownCommand && command.has_reply_body(extended_)
                     : subscriptions_.contains(header->seq);
        Result<Value> body = has_body ? receive(deadline) : Result(Value());
        if (!body)
            return body.error();
        if (is_reply) {
            extended_ = extended_ || header->extended;
            return Message{error, *std::move(body)};
        }
        if (has_body)
            records_.push_back({error, *std::move(body)});
    }
}

Result<Value> Client::receive(Deadline deadline) {
    Result<std::optional<Value>> value = connection_.receive(deadline);
    if (!value)
        return value.error();
    if (!*value) {
        return Error{"the agent does not answer (is it stopped, or very busy?)",
                     ErrorCode::AgentSilent};
    }
    return **std::move(value);
}

Result<MembersReply> Client::members(FilterRequest filter) {
    if (filter.empty())
        return call(commands::members);
    if (!extended_) {
        filter.name = grouped(filter.name);
        filter.status = grouped(filter.status);
        for (auto& [key, expression] : filter.tags)
            expression = grouped(expression);
    }
    const Result<Message> reply = round_trip(commands::members_filtered, encode(filter), {});
    if (!reply && !extended_) {
        return Error{reply.error().text + " (a Serf agent does that if a regex is invalid)",
                     reply.error().code};
    }
    return decoded(commands::members_filtered, reply);
}

Result<WatchReply> Client::watch(const WatchRequest& request) {
    if (auto result = start_watch(request); !result) {
        watch_rejected_ = false;
        return result.error();
    }
    return finish_watch();
}

Result<void> Client::start_watch(const WatchRequest& request) {
    return send(commands::watch, encode(request), {.deadline = deadline_after(read_timeout)});
}

Result<WatchReply> Client::finish_watch() {
    const Result<Message> reply = await_reply(commands::watch, deadline_after(read_timeout));
    watch_rejected_ = reply && reply->error;
    if (reply && !reply->error) {
        subscriptions_.erase(watch_seq_);
        watch_seq_ = seq_;
        subscriptions_.insert(watch_seq_);
    }
    return decoded(commands::watch, reply);
}

Result<std::optional<Value>> Client::next_record(Deadline deadline) {
    if (records_.empty()) {
        Result<std::optional<Value>> value = connection_.receive(deadline);
        if (!value || !*value)
            return value;
        const Result<ResponseHeader> header = decode<ResponseHeader>(**value, "record");
        if (!header)
            return header.error();
        // The agent always sends the body directly after the header.
        Result<Value> body = receive(Clock::now() + read_timeout);
        if (!body)
            return body.error();
        records_.push_back({header->to_error(), *std::move(body)});
    }
    Message record = std::move(records_.front());
    records_.pop_front();
    if (record.error)
        return *record.error;
    return std::optional(std::move(record.body));
}

}  // namespace muster::api
