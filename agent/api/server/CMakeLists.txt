# The server of the local API. It reaches the agent through agent/api/backend.
add_library(muster_api STATIC
    access.cpp
    commands.cpp
    commands_cluster.cpp
    commands_doctor.cpp
    commands_history.cpp
    commands_hooks.cpp
    commands_leader.cpp
    commands_ring.cpp
    commands_trace.cpp
    commands_watch.cpp
    conversation.cpp
    event_filter.cpp
    history_replies.cpp
    inquiry.cpp
    key_text.cpp
    listeners.cpp
    member_filter.cpp
    member_search.cpp
    member_source.cpp
    page_turns.cpp
    pending_queries.cpp
    replies.cpp
    replies_cluster.cpp
    replies_leader.cpp
    ring_replies.cpp
    server.cpp
    session.cpp
    subscriptions.cpp
    watches.cpp)
target_link_libraries(muster_api
    PUBLIC muster_api_messages muster_node
    PRIVATE muster_hooks muster_asio)
