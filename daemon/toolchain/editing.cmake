# Takes the sources in MUSTER_EDITING out of their libraries' batches. Each then compiles by itself,
# so an edit to it does not recompile the rest of its library. Include this after the libraries.
set(MUSTER_EDITING "" CACHE STRING "Sources to compile by themselves, as paths from the top of the checkout")

muster_find_libraries(libraries swim agent daemon cli)
foreach(name ${MUSTER_EDITING})
    cmake_path(ABSOLUTE_PATH name BASE_DIRECTORY ${PROJECT_SOURCE_DIR} NORMALIZE OUTPUT_VARIABLE source)
    if(NOT name MATCHES "\\.cpp$" OR NOT EXISTS ${source})
        message(FATAL_ERROR "MUSTER_EDITING: ${name} is not a source file. Name .cpp files from the top of "
            "the checkout, with semicolons between them, or clear the list with -DMUSTER_EDITING=")
    endif()
    set_source_files_properties(${source} TARGET_DIRECTORY ${libraries} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endforeach()
