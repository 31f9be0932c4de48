// Context is what a command runs with: the agent's address, the terminal and the output format.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "agent/frontends/api/client/client.h"
#include "cli/exit_status.h"
#include "swim/base/result.h"

namespace muster::cli {

using api::Client;
using api::Clock;
using api::Deadline;
using api::Target;
using api::wait_for_input;
namespace commands = api::commands;

// The process's standard streams. Tests have a fake.
class Terminal {
public:
    virtual ~Terminal() = default;
    // These return false if the text could not be written. The command must then stop.
    virtual bool out(std::string_view text) = 0;
    virtual bool err(std::string_view text) = 0;
    // Reads the rest of standard input. More than `limit` bytes are an error.
    virtual Result<std::string> in(std::size_t limit) = 0;
    // Waits for standard input, and returns a part of it. The part is empty at the end.
    virtual Result<std::string> in_part() = 0;
    // Returns true if the output goes to a terminal that can be redrawn.
    virtual bool is_interactive() const = 0;
    // Returns true if standard error goes to systemd's journal.
    virtual bool is_journal() const { return false; }
    // Call before printing a secret. If the output goes to a file, this makes the file private.
    virtual void protect_output() {}
    // Asks a question. Returns false unless a person answers yes.
    virtual bool confirm(std::string_view /*question*/) { return false; }
};

class Context {
public:
    // REQUIRES: `terminal` outlives the context.
    Context(Target target, Terminal& terminal, bool json)
        : target_(std::move(target)), terminal_(&terminal), json_(json) {}

    const Target& target() const { return target_; }
    Terminal& terminal() const { return *terminal_; }
    bool json() const { return json_; }

    Result<Client> connect() const { return Client::connect(target_); }
    // Like connect(), but fails if the agent is Serf's.
    Result<Client> connect_to_musterd() const;

    // Writes to standard output. Returns `status`, or Error if the write fails.
    ExitStatus print(std::string_view text, ExitStatus status = ExitStatus::Done) const;
    // Writes "muster: TEXT" as one line to standard error, with control characters escaped.
    void warn(std::string_view text) const;
    // Like warn(), but returns Error.
    ExitStatus fail(std::string_view text) const;
    ExitStatus fail(const Error& error) const;

    // Connects, sends one request and returns its reply.
    template <class Request, class Reply>
    Result<Reply> request(const api::Command<Request, Reply>& command,
                          const std::type_identity_t<Request>& body = {},
                          const api::CallOptions& options = {}) const {
        Result<Client> client =
            command.is(api::CommandInfo::Serf) ? connect() : connect_to_musterd();
        if (!client)
            return client.error();
        return client->call(command, body, options);
    }

    // Prints a reply as JSON or as `text(reply)`, or else its error. If `is_yes` is given and
    // returns false, the exit code says "no".
    template <class Reply, class Text>
    ExitStatus show(
        const Result<Reply>& reply, Text text,
        const std::type_identity_t<std::function<bool(const Reply&)>>& is_yes = {}) const {
        if (!reply)
            return fail(reply.error());
        return print(json_ ? to_json(*reply) : text(*reply),
                     !is_yes || is_yes(*reply) ? ExitStatus::Done : ExitStatus::No);
    }

private:
    Target target_;
    Terminal* terminal_;
    bool json_;
};

// Fails if the agent is Serf's.
Result<void> require_musterd(const Client& client);

// Subscribes to the events of "*" except queries. A client that subscribes to queries may answer
// them, so their senders would wait for it until they time out.
Result<void> subscribe_to_changes(Client& client);

// Waits for a stream record, and discards it and all others that have arrived. Returns false if the
// deadline passes first.
Result<bool> wait_for_change(Client& client, Deadline deadline);

}  // namespace muster::cli
