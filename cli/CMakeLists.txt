# All of `muster` but main(): a client of agent/api's messages, without Asio.
add_library(muster_cli STATIC
    cursor.cpp
    event_command.cpp
    fingerprint.cpp
    keygen.cpp
    options.cpp
    options_cluster.cpp
    options_hooks.cpp
    options_ring.cpp
    options_leader.cpp
    options_watch.cpp
    render_cluster.cpp
    render_history.cpp
    render_hooks.cpp
    render_info.cpp
    render_keys.cpp
    render_leader.cpp
    render_log.cpp
    render_members.cpp
    render_ring.cpp
    render_trace.cpp
    rotation.cpp
    run.cpp
    run_cluster.cpp
    run_command.cpp
    run_history.cpp
    run_hooks.cpp
    run_keys.cpp
    run_ring.cpp
    run_leader.cpp
    run_rotate.cpp
    run_top.cpp
    run_trace.cpp
    run_watch.cpp
    table.cpp
    top/poller.cpp
    top/model.cpp
    top/keyboard.cpp
    top/map.cpp
    top/render.cpp
    top/rows.cpp
    top/screen.cpp
    top/ui_state.cpp
    top/style.cpp
    wait.cpp
    watch_caller.cpp)
target_link_libraries(muster_cli PUBLIC muster_api_client PRIVATE muster_cli11 muster_os muster_hooks muster_nettle muster_process muster_version)

add_executable(muster main.cpp)
target_link_libraries(muster PRIVATE muster_cli)
muster_program(muster)
