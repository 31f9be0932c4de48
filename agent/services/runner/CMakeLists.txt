# Runs health checks on sockets and as child processes.
add_library(muster_check_runner STATIC
    check_runner.cpp
    socket_checks.cpp)
target_link_libraries(muster_check_runner PUBLIC muster_process muster_services PRIVATE muster_asio muster_net)
