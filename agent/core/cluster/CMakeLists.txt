# The layer that Serf adds to memberlist: tags, Lamport clocks, intents, member status, user events,
# queries and network coordinates. Pure.
add_library(muster_cluster STATIC
    cluster.cpp
    coordinates/coordinate.cpp
    coordinates/coordinates.cpp
    coordinates/projection.cpp
    coordinates/vivaldi.cpp
    hold_out/flap_damper.cpp
    hold_out/hold_notice.cpp
    hold_out/hold_notifier.cpp
    hold_out/hold_outs.cpp
    hold_out/own_hold.cpp
    membership/intents.cpp
    membership/leave.cpp
    membership/members.cpp
    output.cpp
    queries/beacon.cpp
    queries/conflict_vote.cpp
    queries/incoming_queries.cpp
    queries/key_change.cpp
    queries/key_rounds.cpp
    queries/outgoing_queries.cpp
    queries/queries.cpp
    queries/query_filters.cpp
    queries/query_relays.cpp
    queries/query_tally.cpp
    queries/trace.cpp
    reconnect/backoff.cpp
    reconnect/reconnect_list.cpp
    reconnect/seed_schedule.cpp
    tags/muster_tag.cpp
    tags/service_tag.cpp
    tags/tags.cpp
    user_events/event_buffers.cpp
    user_events/event_coalescer.cpp
    user_events/seen_events.cpp
    user_events/user_event.cpp
    wire/internal_messages.cpp
    wire/messages.cpp
    wire/query_messages.cpp
    wire/records.cpp)
target_link_libraries(muster_cluster PUBLIC muster_format muster_swim)
