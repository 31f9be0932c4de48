# The archive of `muster backup`, and `musterd restore`.
add_library(muster_backup STATIC
    archive.cpp
    collect.cpp
    restore.cpp)
target_link_libraries(muster_backup PUBLIC muster_election PRIVATE muster_journal muster_store)
