# Child processes, for hooks, `muster watch` and `muster run`. No Asio.
add_library(muster_process STATIC
    child.cpp
    command_cgroup.cpp
    descendants.cpp
    exit_watch.cpp
    kill_switch.cpp
    program.cpp
    supervisor.cpp
    unsignallable.cpp)
target_link_libraries(muster_process PUBLIC muster_os muster_swim)
