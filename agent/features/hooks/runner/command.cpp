#include "agent/features/hooks/runner/command.h"

#include <utility>
#include "agent/platform/process/environment.h"

namespace muster::hooks {

process::Command make_command(const Spec& spec, Invocation invocation) {
    process::Command command;
    command.arguments = spec.arguments;
    // Serf's handlers need variables such as SERF_RPC_ADDR to call `serf`.
    command.environment = process::child_environment(invocation.environment, spec.serf);
    command.directory = spec.directory;
    command.input = std::move(invocation.input);
    command.second_input = std::move(invocation.fd3_input);
    return command;
}

}  // namespace muster::hooks
