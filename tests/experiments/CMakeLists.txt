# Reproduces published experiments in the simulator. See tests/experiments/run.sh and
# README.md. They need a release build and take minutes to hours.
find_package(Threads REQUIRED)
add_executable(experiments EXCLUDE_FROM_ALL classic.cpp cluster.cpp experiments.cpp lifeguard.cpp lossy.cpp
    outages.cpp overload.cpp partitions.cpp rapid.cpp scale.cpp stragglers.cpp table.cpp variants.cpp)
target_link_libraries(experiments PRIVATE muster_sim muster_json muster_options Threads::Threads)
