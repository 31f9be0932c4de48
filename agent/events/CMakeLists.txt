# Log lines for events. Pure.
add_library(muster_events STATIC
    log_lines.cpp)
target_link_libraries(muster_events PUBLIC muster_history)
