# The messages of the local API. Clients link these, so they do not use Asio.
add_library(muster_api_protocol STATIC
    protocol/command.cpp
    protocol/command_spec.cpp
    protocol/forward.cpp
    protocol/history.cpp
    protocol/history_range.cpp
    protocol/local_services.cpp
    protocol/locks.cpp
    protocol/member_filter.cpp
    protocol/query_check.cpp
    protocol/member_record.cpp
    protocol/members.cpp
    protocol/services.cpp
    protocol/socket_path.cpp
    protocol/status.cpp
    protocol/time_spec.cpp
    protocol/watch.cpp
    wire/any_record.cpp
    wire/framer.cpp
    wire/json_parser.cpp
    wire/msgpack_parser.cpp
    wire/record_reader.cpp
    wire/schema.cpp
    wire/value.cpp)
target_link_libraries(muster_api_protocol
    PUBLIC muster_format muster_hooks muster_hosts muster_history muster_services muster_cluster
    PRIVATE muster_msgpack)

# A blocking client, for the CLI and for the installed library.
add_library(muster_api_client STATIC
    client/client.cpp
    client/connection.cpp
    client/lease.cpp
    client/lock_exchange.cpp
    client/watch_cursor.cpp)
target_link_libraries(muster_api_client PUBLIC muster_api_protocol)

# The server, and the handlers that connect it to the interfaces in backend/.
add_library(muster_api STATIC
    handlers/all.cpp
    handlers/backup.cpp
    handlers/broadcast_query.cpp
    handlers/catalog_cache.cpp
    handlers/data.cpp
    handlers/forward.cpp
    handlers/history.cpp
    handlers/hooks.cpp
    handlers/hosts.cpp
    handlers/instance_list.cpp
    handlers/key_access.cpp
    handlers/key_text.cpp
    handlers/kv.cpp
    handlers/leader.cpp
    handlers/leader_holds.cpp
    handlers/local_services.cpp
    handlers/locks.cpp
    handlers/member_list_cache.cpp
    handlers/member_search.cpp
    handlers/members.cpp
    handlers/messaging.cpp
    handlers/read_limiter.cpp
    handlers/registrations.cpp
    handlers/ring.cpp
    handlers/services.cpp
    handlers/status.cpp
    handlers/trace.cpp
    handlers/watch.cpp
    server/access.cpp
    server/event_filter.cpp
    server/internal_request.cpp
    server/listeners.cpp
    server/overflow_clients.cpp
    server/pending_queries.cpp
    server/router.cpp
    server/rpc_session.cpp
    server/server.cpp
    server/socket_connection.cpp
    server/stream_records.cpp
    server/subscriptions.cpp)
target_link_libraries(muster_api
    PUBLIC muster_api_protocol muster_node
    PRIVATE muster_hooks muster_asio muster_os)
