# All of `muster` except main(). It is a client of the API and does not use Asio.
add_library(muster_cli STATIC
    cli.cpp
    command_line.cpp
    commands/backup.cpp
    commands/data.cpp
    commands/doctor.cpp
    commands/drain.cpp
    commands/history.cpp
    commands/hooks.cpp
    commands/hosts/admin.cpp
    commands/hosts/enrol.cpp
    commands/hosts/evict.cpp
    commands/hosts/hosts.cpp
    commands/hosts/seed_check.cpp
    commands/keys/fingerprint.cpp
    commands/keys/keygen.cpp
    commands/keys/keys.cpp
    commands/keys/rotate.cpp
    commands/keys/rotation_plan.cpp
    commands/kv.cpp
    commands/leader.cpp
    commands/leased_command.cpp
    commands/locks/job_process.cpp
    commands/locks/jobs.cpp
    commands/locks/lock_guard.cpp
    commands/locks/locks.cpp
    commands/locks/once.cpp
    commands/locks/period.cpp
    commands/locks/revoke.cpp
    commands/locks/text.cpp
    commands/members.cpp
    commands/messaging.cpp
    commands/render/published.cpp
    commands/render/render.cpp
    commands/render/render_guard.cpp
    commands/render/template.cpp
    commands/render/template_data.cpp
    commands/render/view.cpp
    commands/ring.cpp
    commands/ring_snapshot.cpp
    commands/run.cpp
    commands/services/attacher.cpp
    commands/services/output_file.cpp
    commands/services/output_watch.cpp
    commands/services/proxy_config.cpp
    commands/services/readiness.cpp
    commands/services/service.cpp
    commands/services/service_run.cpp
    commands/services/service_watch.cpp
    commands/services/services.cpp
    commands/status.cpp
    commands/top/columns.cpp
    commands/top/keyboard.cpp
    commands/top/map.cpp
    commands/top/model.cpp
    commands/top/poller.cpp
    commands/top/render.cpp
    commands/top/rows.cpp
    commands/top/screen.cpp
    commands/top/style.cpp
    commands/top/top.cpp
    commands/top/ui_state.cpp
    commands/trace.cpp
    commands/wait.cpp
    commands/watch/cursor.cpp
    commands/watch/event_command.cpp
    commands/watch/failure_reporter.cpp
    commands/watch/hook_environment.cpp
    commands/watch/watch.cpp
    commands/wrapper.cpp
    context.cpp
    flag_set.cpp
    help.cpp
    line_reader.cpp
    member_option.cpp
    member_patterns.cpp
    member_versions.cpp
    stopped_hosts.cpp
    table.cpp)
target_link_libraries(muster_cli
    PUBLIC muster_api_client
    PRIVATE muster_cli11 muster_os muster_history muster_hooks muster_lock_holder muster_hosts
        muster_http_response muster_process muster_ring muster_version)

add_executable(muster main.cpp)
target_link_libraries(muster PRIVATE muster_cli)
muster_program(muster)
