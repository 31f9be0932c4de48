# Escaping, durations, timestamps, regular expressions and the JSON and msgpack encoders. Pure.
add_library(muster_format STATIC
    duration.cpp
    encoder.cpp
    escape.cpp
    filter_warnings.cpp
    input.cpp
    msgpack_encoder.cpp
    regex.cpp
    saved_text.cpp
    secrets.cpp
    suggest.cpp
    timestamp.cpp
    typography.cpp
    utf8_regex.cpp)
target_link_libraries(muster_format PUBLIC muster_swim PRIVATE muster_msgpack muster_re2)
# The purity lint allows RE2 only in this object.
set_source_files_properties(regex.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
