# Child processes, for hooks, health checks, `muster watch` and `muster run`. No Asio.
add_library(muster_process STATIC
    child.cpp
    command_cgroup.cpp
    descendants.cpp
    environment.cpp
    exit_watch.cpp
    group_witness.cpp
    job_control.cpp
    kill_switch.cpp
    orphan_pipes.cpp
    process_pool.cpp
    program.cpp
    reaper.cpp
    stop_recipients.cpp
    supervisor.cpp
    termination.cpp
    unsignallable.cpp
    user.cpp)
target_link_libraries(muster_process PUBLIC muster_os muster_swim)
