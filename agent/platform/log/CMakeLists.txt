# The log, its journald output and its rate limits.
add_library(muster_log STATIC
    journald.cpp
    log.cpp
    rate_limiter.cpp)
target_link_libraries(muster_log PUBLIC muster_format PRIVATE muster_spdlog)
