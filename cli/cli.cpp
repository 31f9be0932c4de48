#include "cli/cli.h"

#include <utility>
#include <variant>

#include "cli/command_line.h"
#include "cli/commands/backup.h"
#include "cli/commands/data.h"
#include "cli/commands/doctor.h"
#include "cli/commands/drain.h"
#include "cli/commands/history.h"
#include "cli/commands/hooks.h"
#include "cli/commands/hosts/hosts.h"
#include "cli/commands/keys/keys.h"
#include "cli/commands/kv.h"
#include "cli/commands/leader.h"
#include "cli/commands/locks/locks.h"
#include "cli/commands/members.h"
#include "cli/commands/messaging.h"
#include "cli/commands/render/render.h"
#include "cli/commands/ring.h"
#include "cli/commands/run.h"
#include "cli/commands/services/service.h"
#include "cli/commands/services/services.h"
#include "cli/commands/status.h"
#include "cli/commands/top/top.h"
#include "cli/commands/trace.h"
#include "cli/commands/wait.h"
#include "cli/commands/watch/watch.h"

namespace muster::cli {

CommandTable all_commands() {
    CommandTable table;
    for (const auto add : {add_member_commands,
                           add_data_commands,
                           add_kv_commands,
                           add_wait_command,
                           add_messaging_commands,
                           add_watch_command,
                           add_ring_commands,
                           add_drain_commands,
                           add_leader_commands,
                           add_run_command,
                           add_hook_commands,
                           add_status_commands,
                           add_doctor_command,
                           add_history_commands,
                           add_top_command,
                           add_trace_commands,
                           add_key_commands,
                           add_service_commands,
                           add_local_service_commands,
                           add_render_command,
                           add_lock_commands,
                           add_revoke_command,
                           add_job_commands,
                           add_host_commands,
                           add_backup_command}) {
        add(table);
    }
    return table;
}

ExitStatus run(const std::vector<std::string>& arguments, const api::SocketEnvironment& environment,
               Terminal& terminal) {
    const std::variant<Invocation, Usage> parsed = parse_command_line(all_commands(), arguments);
    if (const auto* usage = std::get_if<Usage>(&parsed)) {
        const bool written = usage->status == ExitStatus::Done ? terminal.out(usage->text)
                                                               : terminal.err(usage->text);
        return written ? usage->status : ExitStatus::Error;
    }
    const auto& [options, command, warnings] = std::get<Invocation>(parsed);
    Target target{
        .sockets = {options.api}, .rpc_addr = options.rpc_addr, .rpc_auth = options.rpc_auth};
    if (options.api.empty())
        target.sockets = api::sockets_to_try(environment);
    const Context context(std::move(target), terminal, options.json());
    for (const std::string& warning : warnings)
        context.warn("warning: " + warning);
    return command->run(context);
}

}  // namespace muster::cli
