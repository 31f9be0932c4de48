# Member data: documents that are announced in a tag and fetched over TCP (docs/internals/data.md). Pure.
add_library(muster_data STATIC
    fetcher.cpp
    inheritance.cpp
    messages.cpp
    publisher.cpp
    replicas.cpp
    tag.cpp
    values.cpp)
target_link_libraries(muster_data PUBLIC muster_cluster)
target_sources(muster_node PRIVATE driver/data_driver.cpp)
