# Decides which hook runs when, and with what input. Used by musterd and `muster watch`. Pure.
add_library(muster_hooks STATIC
    batch.cpp
    circuit_breaker.cpp
    delivery_queue.cpp
    down_repeats.cpp
    event_set.cpp
    filter.cpp
    invocation.cpp
    net_change.cpp
    scheduler.cpp
    standby.cpp)
target_link_libraries(muster_hooks PUBLIC muster_format muster_history muster_ring)

add_subdirectory(runner)
