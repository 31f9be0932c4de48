# Settings that the whole cluster shares (docs/internals/settings.md). Pure.
add_library(muster_kv STATIC
    map.cpp
    messages.cpp
    puller.cpp)
target_link_libraries(muster_kv PUBLIC muster_data)
target_sources(muster_node PRIVATE driver/copy_sender.cpp driver/kv_driver.cpp)
