# The target `reference` rewrites the generated parts of the manual. They are committed, so that a
# user's build needs no Python.
add_executable(option_tables option_tables.cpp)
target_link_libraries(option_tables PRIVATE muster_daemon muster_test_options)

set(generate python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/generate.py
    $<TARGET_FILE:muster> $<TARGET_FILE:option_tables>)
add_custom_target(reference COMMAND ${generate} DEPENDS muster option_tables VERBATIM)
if(MUSTER_LINTS)
    add_test(NAME lint_reference COMMAND ${generate} --check)
endif()
