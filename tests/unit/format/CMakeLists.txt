muster_test(format_tests
    duration_test.cpp
    escape_test.cpp
    filter_warnings_test.cpp
    input_test.cpp
    saved_text_test.cpp
    shell_words_test.cpp
    suggest_test.cpp
    timestamp_test.cpp
    typography_test.cpp
    LIBS muster_format muster_json)
