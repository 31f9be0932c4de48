# Decides which hook runs when, and with what input. Used by musterd and `muster watch`. Pure.
add_library(muster_hooks STATIC
    batch.cpp
    circuit_breaker.cpp
    delivery_queue.cpp
    down_repeats.cpp
    event_set.cpp
    failure_advice.cpp
    filter.cpp
    invocation.cpp
    leader/assumptions.cpp
    leader/backlog.cpp
    leader/call_log.cpp
    leader/claims.cpp
    leader/coordinator.cpp
    leader/exchange.cpp
    leader/messages.cpp
    leader/observation.cpp
    leader/survey.cpp
    leader/vacancy.cpp
    net_change.cpp
    open_query.cpp
    scheduler.cpp
    split_guard.cpp
    start_joins.cpp
    test_invocation.cpp
    user/messages.cpp
    user/variables.cpp)
target_link_libraries(muster_hooks PUBLIC muster_format muster_history muster_ring)

# Apart from the rest, because the CLI does not link the node.
add_library(muster_hook_driver STATIC driver/node_conditions.cpp)
target_link_libraries(muster_hook_driver PUBLIC muster_hooks muster_node)

add_subdirectory(runner)
