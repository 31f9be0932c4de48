#include "cli/context.h"

#include "agent/platform/format/escape.h"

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

}  // namespace

Result<void> require_musterd(const Client& client) {
    if (!client.extended())
        return Error{"this command needs musterd, but the agent is a Serf agent"};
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

Result<bool> wait_for_change(Client& client, Deadline deadline) {
    Result<std::optional<api::Value>> record = client.next_record(deadline);
    while (record && *record && client.has_record())
        record = client.next_record(deadline);
    if (!record)
        return record.error();
    return record->has_value();
}

}  // namespace muster::cli
