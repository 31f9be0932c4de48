# Locks, semaphores and jobs (docs/internals/locks.md). Pure.
add_library(muster_locks STATIC
    extension.cpp
    grace_periods.cpp
    jobs.cpp
    messages.cpp
    mirror.cpp
    mirror_feed.cpp
    mirror_fetch.cpp
    relay.cpp
    replicated.cpp
    server.cpp
    snapshot.cpp
    table.cpp
    table_transfer.cpp)
target_link_libraries(muster_locks PUBLIC muster_election)

# The client's side of a lease, which the CLI and the client library link without the agent.
add_library(muster_lock_holder STATIC holder.cpp)
target_link_libraries(muster_lock_holder PRIVATE muster_swim muster_options)
set_target_properties(muster_lock_holder PROPERTIES POSITION_INDEPENDENT_CODE ON)
target_sources(muster_node PRIVATE driver/lock_driver.cpp)
