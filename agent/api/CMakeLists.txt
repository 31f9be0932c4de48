add_subdirectory(messages)
add_subdirectory(server)

# A blocking client, for the cli and for the installed library.
add_library(muster_api_client STATIC client/client.cpp client/connection.cpp client/lease.cpp)
target_link_libraries(muster_api_client PUBLIC muster_api_messages)
