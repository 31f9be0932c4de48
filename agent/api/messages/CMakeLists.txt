# The local API's messages, without Asio: the cli links these.
add_library(muster_api_messages STATIC
    address.cpp
    fields.cpp
    history_messages.cpp
    history_reader.cpp
    hook_messages.cpp
    hook_reader.cpp
    messages.cpp
    messages_leader.cpp
    moment.cpp
    reply_reader.cpp
    reply_reader_leader.cpp
    ring_messages.cpp
    ring_reader.cpp
    shapes.cpp
    shapes_stats.cpp
    splitter.cpp
    traces.cpp
    value.cpp
    value_json.cpp
    value_msgpack.cpp
    watch_messages.cpp)
target_link_libraries(muster_api_messages PUBLIC muster_format muster_hooks muster_history muster_cluster PRIVATE muster_msgpack)
