# journal.db and the thread that reads and writes it.
add_library(muster_journal STATIC
    call_log_rows.cpp
    extra_rows.cpp
    high_water_mark.cpp
    hook_rows.cpp
    job_event_cache.cpp
    journal.cpp
    journal_db.cpp
    journal_rows.cpp
    journal_schema.cpp
    letter_rows.cpp
    note_rows.cpp
    outbox_rows.cpp
    past_rows.cpp
    overtaker_cache.cpp)
target_link_libraries(muster_journal PUBLIC muster_history muster_store PRIVATE muster_sqlite)
