# The event bus, and log lines for events. Pure.
add_library(muster_events STATIC
    event_bus.cpp
    log_lines.cpp)
target_link_libraries(muster_events PUBLIC muster_history)
