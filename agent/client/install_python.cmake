# Copies muster.py to where the system's Python looks for modules under the installation prefix, such
# as /usr/local/lib/python3.11/dist-packages. It runs during installation, because
# `cmake --install --prefix` can change the prefix after the build was configured.
function(muster_install_python_module)
    get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}" ABSOLUTE)
    set(installed "${prefix}/lib/python3/dist-packages")

    # A virtual environment or a version manager may come first on PATH.
    find_program(python python3 HINTS /usr/bin NO_CACHE)
    if(python)
        execute_process(
            COMMAND "${python}" -c "import site; print(*site.getsitepackages(), site.getusersitepackages(), sep=';')"
            OUTPUT_VARIABLE searched OUTPUT_STRIP_TRAILING_WHITESPACE)
    endif()
    foreach(folder IN LISTS searched)
        if(folder STREQUAL installed)
            return()
        endif()
    endforeach()
    foreach(folder IN LISTS searched)
        string(FIND "${folder}" "${prefix}/lib" position)
        if(position EQUAL 0)
            file(INSTALL "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/muster.py" DESTINATION "${folder}")
            set(CMAKE_INSTALL_MANIFEST_FILES "${CMAKE_INSTALL_MANIFEST_FILES}" PARENT_SCOPE)
            return()
        endif()
    endforeach()
    message(STATUS "To import muster in Python, add ${installed} to PYTHONPATH")
endfunction()

muster_install_python_module()
