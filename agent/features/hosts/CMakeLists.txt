# Identities and the host list, with which hosts are invited and evicted (docs/internals/hosts.md). Pure.
add_library(muster_hosts STATIC
    box.cpp
    current_list.cpp
    host_list.cpp
    identity.cpp
    last_addresses.cpp
    messages.cpp
    reports.cpp
    request_queue.cpp)
target_link_libraries(muster_hosts PUBLIC muster_swim)
target_sources(muster_node PRIVATE driver/delayed_joins.cpp driver/former_events.cpp driver/host_driver.cpp
    driver/saved_identity.cpp)
