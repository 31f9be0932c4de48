# Consul's service definitions, and the instances that clients register with them. Pure.
add_library(muster_registry STATIC
    check_target.cpp
    definition.cpp
    mapping.cpp
    object_reader.cpp
    registry.cpp)
target_link_libraries(muster_registry PUBLIC muster_api_protocol muster_services)
