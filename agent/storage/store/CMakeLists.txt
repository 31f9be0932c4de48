# state.db, election.state and the keyring file.
add_library(muster_store STATIC
    blob_rows.cpp
    data_dir.cpp
    data_file.cpp
    election_file.cpp
    election_store.cpp
    event_rows.cpp
    file_copy.cpp
    former_voter.cpp
    host_list_file.cpp
    keyring_file.cpp
    last_term_row.cpp
    loss_log.cpp
    majority_rows.cpp
    marker.cpp
    registration_rows.cpp
    section_log.cpp
    service_rows.cpp
    snapshotter.cpp
    sqlite.cpp
    state_db.cpp
    state_rows.cpp
    store.cpp
    stored_files.cpp
    write_throttle.cpp)
target_link_libraries(muster_store PUBLIC muster_election muster_node muster_os PRIVATE muster_sqlite)
