# Consistent hashing (docs/ring.md). Pure.
add_library(muster_ring STATIC
    config.cpp
    diff.cpp
    hash.cpp
    member_set.cpp
    owner_selection.cpp
    points.cpp
    rendezvous.cpp
    ring.cpp
    rings.cpp
    status.cpp
    tracker.cpp)
target_link_libraries(muster_ring PUBLIC muster_cluster muster_swim)
