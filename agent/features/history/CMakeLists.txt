# Recorded changes, queries about them, retention and explanations. Pure.
add_library(muster_history STATIC
    change.cpp
    change_record.cpp
    describe.cpp
    explain.cpp
    leader_tracker.cpp
    lock_event_limiter.cpp
    lock_tracker.cpp
    marks.cpp
    member_rows.cpp
    member_snapshot.cpp
    overtaking.cpp
    retention.cpp
    ring_diff.cpp
    instance_tags.cpp
    service_changes.cpp
    settings_update.cpp
    status_times.cpp
    unreached_members.cpp)
target_link_libraries(muster_history PUBLIC muster_cluster muster_election muster_format muster_ring muster_services)
