# Build benchmarks by name (`ninja -C build/release ring_bench`). Only a release build gives
# meaningful figures.
add_executable(journal_bench EXCLUDE_FROM_ALL journal_bench.cpp)
target_link_libraries(journal_bench PRIVATE muster_journal muster_options)
add_executable(round_trips EXCLUDE_FROM_ALL round_trips.cpp)
target_link_libraries(round_trips PRIVATE muster_options)

find_package(benchmark QUIET)
if(NOT benchmark_FOUND)
    message(STATUS "ring_bench is not built: it needs Debian's libbenchmark-dev")
    return()
endif()
add_executable(ring_bench EXCLUDE_FROM_ALL ring_bench.cpp)
target_link_libraries(ring_bench PRIVATE muster_ring muster_options benchmark::benchmark)
add_executable(node_bench EXCLUDE_FROM_ALL node_bench.cpp)
target_link_libraries(node_bench PRIVATE muster_node muster_api muster_options benchmark::benchmark)
