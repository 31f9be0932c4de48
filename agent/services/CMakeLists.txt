# Services, their health checks and load balancing (docs/services.md). Pure.
add_library(muster_services STATIC
    catalog.cpp
    instance.cpp)
target_link_libraries(muster_services PUBLIC muster_cluster muster_ring)
