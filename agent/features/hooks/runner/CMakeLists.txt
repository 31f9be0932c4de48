# Runs hooks as child processes.
add_library(muster_hook_runner STATIC
    command.cpp
    dispatcher.cpp
    overtaken_letters.cpp
    removed_letters.cpp)
target_link_libraries(muster_hook_runner PUBLIC muster_hooks muster_journal muster_process)
