# The rules of `muster doctor`, and the counters that they read. Pure.
add_library(muster_diagnostics STATIC
    data_findings.cpp
    decrypt_failures.cpp
    doctor.cpp
    election_findings.cpp
    health_window.cpp
    hook_findings.cpp
    host_findings.cpp
    kv_findings.cpp
    lock_findings.cpp
    loop_lag.cpp
    member_notes.cpp
    partition_detector.cpp
    service_findings.cpp
    watch_reports.cpp)
target_link_libraries(muster_diagnostics PUBLIC muster_events muster_hooks muster_node PRIVATE muster_api_protocol)
