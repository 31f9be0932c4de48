# Runs hooks as child processes.
add_library(muster_hook_runner STATIC
    channel.cpp
    command.cpp
    dispatcher.cpp
    overtaken_letters.cpp
    removed_letters.cpp
    result_file.cpp
    user_command.cpp
    user_launcher.cpp
    user_runner.cpp
    user_setup.cpp)
target_link_libraries(muster_hook_runner PUBLIC muster_hooks muster_journal muster_process)
