muster_test(hooks_tests
    down_repeats_test.cpp
    event_set_test.cpp
    failure_advice_test.cpp
    filter_test.cpp
    hostile_test.cpp
    invocation_json_test.cpp
    invocation_test.cpp
    net_change_test.cpp
    open_query_test.cpp
    quorum_check_test.cpp
    reload_retry_test.cpp
    replay_test.cpp
    scheduler_test.cpp
    service_debounce_test.cpp
    settings_update_test.cpp
    split_guard_test.cpp
    start_joins_test.cpp
    stop_test.cpp
    survey_test.cpp
    test_invocation_test.cpp
    user_hooks_test.cpp
    LIBS muster_hooks muster_json)

muster_test(hook_runner_tests dispatcher_test.cpp member_table_test.cpp result_file_test.cpp secrets_test.cpp
    LIBS muster_hook_runner THREADED)
muster_test(leader_hook_tests assumptions_test.cpp coordinator_test.cpp dead_letter_test.cpp LIBS muster_hooks muster_journal)
