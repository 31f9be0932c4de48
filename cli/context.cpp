#include "cli/context.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "agent/features/history/change.h"
#include "agent/frontends/api/protocol/session.h"
#include "agent/frontends/api/protocol/socket_path.h"
#include "agent/platform/format/escape.h"
#include "agent/platform/os/service_paths.h"
#include "swim/base/lists.h"

namespace muster::cli {

namespace {

// Collapses white space. A Serf agent's errors can have several indented lines.
std::string one_line(std::string_view text) {
    std::string line;
    for (const char c : text)
        if (c != ' ' && c != '\n' && c != '\t')
            line += c;
        else if (!line.empty() && line.back() != ' ')
            line += ' ';
    if (line.ends_with(' '))
        line.pop_back();
    return line;
}

// Without its configuration file, `systemctl start musterd` succeeds but starts nothing.
bool is_unconfigured_service(const Target& target) {
    return target.rpc_addr.empty() &&
           std::ranges::contains(target.sockets, std::string(api::system_socket)) &&
           ::access(os::service_config_file, F_OK) != 0 && errno == ENOENT;
}

}  // namespace

Result<void> require_musterd(const Client& client) {
    if (!client.extended())
        return Error{api::needs_musterd};
    return {};
}

Result<Client> Context::connect_to_musterd() const {
    Result<Client> client = connect();
    if (auto result = client ? require_musterd(*client) : client.error(); !result)
        return result.error();
    return client;
}

ExitStatus Context::print(std::string_view text, ExitStatus status) const {
    return terminal_->out(text) ? status : ExitStatus::Error;
}

void Context::warn(std::string_view text) const {
    terminal_->err("muster: " + format::printable(one_line(text)) + "\n");
}

ExitStatus Context::fail(std::string_view text) const {
    warn(text);
    return ExitStatus::Error;
}

ExitStatus Context::fail(const Error& error) const {
    warn(error.text);
    if (error.code == ErrorCode::NoAgent && is_unconfigured_service(target_)) {
        warn(std::string("musterd.service does not start without ") + os::service_config_file +
             ": run `muster init` on a cluster's first host, or `muster enrol` on any other");
    }
    return ExitStatus::Error;
}

Result<void> subscribe_to_changes(Client& client) {
    using history::Streams;
    std::vector<std::string_view> names;
    for (const history::KindInfo& info : history::all_kinds()) {
        if (info.streams == Streams::Serf ||
            (info.streams == Streams::Extended && client.extended())) {
            names.emplace_back(info.name);
        }
    }
    const auto stream = client.subscribe(commands::stream, {.type = join(names, ",")});
    return stream ? Result<void>() : stream.error();
}

Result<bool> wait_for_change(Client& client, Deadline deadline) {
    Result<std::optional<api::Value>> record = client.next_record(deadline);
    while (record && *record && client.has_record())
        record = client.next_record(deadline);
    if (!record)
        return record.error();
    return record->has_value();
}

}  // namespace muster::cli
