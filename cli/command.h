// A command of `muster`, and the table that lists them all. Each file in cli/commands defines the
// commands of one feature and adds them to the table.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cli/context.h"
#include "cli/flag_set.h"

namespace muster::cli {

class Command {
public:
    virtual ~Command() = default;

    // Declares the options and arguments, and binds them to this object's fields.
    virtual void declare(FlagSet& /*flags*/) {}
    // Checks the parsed values against each other. A failure is a usage error.
    virtual Result<void> validate(bool /*json*/) { return {}; }
    virtual ExitStatus run(const Context& context) = 0;
};

// A command that starts by connecting to the agent.
template <Result<Client> (Context::*Connect)() const>
class ConnectingCommand : public Command {
public:
    ExitStatus run(const Context& context) final {
        Result<Client> client = (context.*Connect)();
        return client ? run_with(context, *client) : context.fail(client.error());
    }
    virtual ExitStatus run_with(const Context& context, Client& client) = 0;
};
using ClientCommand = ConnectingCommand<&Context::connect>;
using MusterdCommand = ConnectingCommand<&Context::connect_to_musterd>;

// Runs a `T` without options. It serves a bare noun, whose options a subcommand would ignore.
template <class T, auto... Arguments>
class WithDefaults final : public Command {
public:
    ExitStatus run(const Context& context) override { return T(Arguments...).run(context); }
};

// The sections of `muster --help`, in their order.
enum class Topic : std::uint8_t {
    Members,
    Hosts,
    Services,
    Messages,
    Rings,
    Leader,
    Locks,
    Hooks,
    Diagnostics,
    Agent
};

struct CommandSpec {
    std::string_view name;  // "members", or "ring owners" for a subcommand
    Topic topic;
    std::string_view summary;       // one short line
    std::string_view examples;      // one command line per line, without the leading "muster "
    std::string_view details = {};  // paragraphs for the command's own help, such as exit codes
    // Null for a group, such as "ring", that only holds subcommands.
    std::unique_ptr<Command> (*make)() = nullptr;
    std::string_view alias = {};  // another spelling of the last word, which the help omits

    // Returns "ring" for "ring owners", and an empty string for a top-level command.
    std::string_view parent() const {
        return !name.contains(' ') ? "" : name.substr(0, name.find(' '));
    }
    std::string_view word() const { return name.substr(name.find(' ') + 1); }
    bool is_called(std::string_view text) const {
        return text == word() || (!alias.empty() && text == alias);
    }
};

class CommandTable {
public:
    // Adds a command that is run by a `T` constructed from `Arguments`. Add a parent before its
    // subcommands.
    template <class T, auto... Arguments>
    void add(CommandSpec spec) {
        spec.make = []() -> std::unique_ptr<Command> { return std::make_unique<T>(Arguments...); };
        specs_.push_back(spec);
    }
    void add_group(const CommandSpec& spec) { specs_.push_back(spec); }
    // Gives the command that was added last another spelling.
    void add_alias(std::string_view word) { specs_.back().alias = word; }

    const std::vector<CommandSpec>& all() const { return specs_; }

private:
    std::vector<CommandSpec> specs_;
};

}  // namespace muster::cli
