# Thin wrappers of the operating system: clocks, descriptors, files and a worker thread. No Asio.
add_library(muster_os STATIC
    append_to_file.cpp
    clock.cpp
    descriptor_limit.cpp
    directories.cpp
    inherited.cpp
    journal_stream.cpp
    links.cpp
    locked_memory.cpp
    replace_file.cpp
    secret_output.cpp
    socket.cpp
    trusted_path.cpp
    worker_thread.cpp)
target_link_libraries(muster_os PUBLIC muster_swim PRIVATE Threads::Threads)
