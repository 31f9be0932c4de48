# Services, their health checks and load balancing (docs/services.md). Pure.
add_library(muster_services STATIC
    announcer.cpp
    catalog.cpp
    check.cpp
    connection_tests.cpp
    damper.cpp
    description.cpp
    foreign_name.cpp
    host_address.cpp
    http_check.cpp
    http_redirect.cpp
    instance.cpp
    local_instance.cpp
    local_instances.cpp
    marks.cpp
    picker.cpp
    published.cpp
    roster.cpp
    routing_view.cpp
    saved_state.cpp
    section.cpp
    spec.cpp
    tag_edits.cpp
    target_limit.cpp)
target_link_libraries(muster_services PUBLIC muster_cluster muster_data muster_ring)

add_subdirectory(runner)
target_sources(muster_node PRIVATE driver/publication.cpp driver/service_directory.cpp driver/start_roster.cpp)
