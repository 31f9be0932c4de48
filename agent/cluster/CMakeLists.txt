# The layer that Serf adds to memberlist: tags, Lamport clocks, intents, member status, user events,
# queries and network coordinates. Pure.
add_library(muster_cluster STATIC
    backoff.cpp
    beacon.cpp
    cluster.cpp
    coordinates/coordinate.cpp
    coordinates/coordinates.cpp
    coordinates/projection.cpp
    coordinates/vivaldi.cpp
    event_buffers.cpp
    event_coalescer.cpp
    events.cpp
    flap_damper.cpp
    hold_notice.cpp
    hold_notifier.cpp
    intents.cpp
    leave.cpp
    members.cpp
    muster_tag.cpp
    output.cpp
    own_hold.cpp
    queries/conflict_vote.cpp
    queries/incoming_queries.cpp
    queries/key_change.cpp
    queries/key_rounds.cpp
    queries/outgoing_queries.cpp
    queries/queries.cpp
    queries/query_filters.cpp
    queries/query_relays.cpp
    reconnect_list.cpp
    seed_schedule.cpp
    seen_events.cpp
    service_tag.cpp
    status.cpp
    tags.cpp
    trace.cpp
    user_event.cpp
    wire/internal_messages.cpp
    wire/messages.cpp
    wire/query_messages.cpp
    wire/record_reader.cpp)
target_link_libraries(muster_cluster PUBLIC muster_format muster_swim)
