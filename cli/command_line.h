// Parses the arguments of `muster` into a command that is ready to run. It opens and prints
// nothing. This is the only part of the CLI that uses CLI11.
#pragma once

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "cli/command.h"

namespace muster::cli {

// The options that every command accepts.
struct GlobalOptions {
    std::string api;       // the socket's path; empty selects the default
    std::string rpc_addr;  // HOST:PORT; empty selects the socket
    std::string rpc_auth;
    std::string format = "text";
    bool json_flag = false;

    void declare(FlagSet& flags);
    bool json() const { return json_flag || format == "json"; }
};

struct Invocation {
    GlobalOptions options;
    std::unique_ptr<Command> command;
    std::vector<std::string> warnings = {};  // about values that may not mean what was intended
};

// There is nothing to run, because help was requested or the command line is wrong.
struct Usage {
    ExitStatus status = ExitStatus::Usage;
    std::string text;  // for standard output if `status` is Done, otherwise for standard error
};

std::variant<Invocation, Usage> parse_command_line(const CommandTable& table,
                                                   const std::vector<std::string>& arguments);

}  // namespace muster::cli
