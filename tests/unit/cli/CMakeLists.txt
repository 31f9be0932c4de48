muster_test(cli_tests
    agent.cpp
    asked_to_end_test.cpp
    cursor_test.cpp
    keygen_test.cpp
    options_test.cpp
    render_cluster_test.cpp
    render_history_test.cpp
    render_hooks_test.cpp
    render_test.cpp
    render_trace_test.cpp
    rotation_test.cpp
    run_cluster_test.cpp
    run_history_test.cpp
    run_hooks_test.cpp
    run_ring_test.cpp
    run_story_test.cpp
    run_leader_test.cpp
    run_test.cpp
    run_watch_test.cpp
    table_test.cpp
    wait_test.cpp
    ../api/vectors.cpp
    LIBS muster_cli muster_fake_backend muster_asio muster_json muster_version)

# `muster top` asks from a thread of its own.
muster_test(top_tests
    agent.cpp
    run_top_test.cpp
    top_screen_test.cpp
    top_test.cpp
    LIBS muster_cli muster_fake_backend muster_asio muster_json muster_version
    THREADED)
