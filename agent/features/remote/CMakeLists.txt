# Calls from one agent to another (docs/internals/remote-calls.md). Pure.
add_library(muster_remote STATIC
    callee.cpp
    messages.cpp)
target_link_libraries(muster_remote PUBLIC muster_swim)
target_sources(muster_node PRIVATE driver/remote_driver.cpp)
