muster_test(ring_tests
    config_test.cpp
    diff_test.cpp
    member_set_test.cpp
    movement_test.cpp
    ring_test.cpp
    status_test.cpp
    tracker_test.cpp
    vectors_test.cpp
    LIBS muster_ring muster_json)

# Checks that the vectors match the current output of the Python implementation. The interpreter comes
# from PATH, because another user may be unable to run the one that CMake has found.
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND)
    add_test(NAME ring_vectors
        COMMAND python3 ${PROJECT_SOURCE_DIR}/tests/vectors/ring_vectors.py --check)
endif()
