# Installs the manual from `manual_source` to `manual_destination`, in the same layout.
# Test markers are removed, and a link to a page of the tests becomes its path in the source tree.
cmake_path(ABSOLUTE_PATH manual_destination BASE_DIRECTORY "${CMAKE_INSTALL_PREFIX}/")

# The project's README is not installed, so its table of contents replaces the line that links to it.
cmake_path(REPLACE_FILENAME manual_source README.md OUTPUT_VARIABLE readme_path)
file(READ "${readme_path}" readme)
string(REGEX MATCH "\\| Page \\| Tasks \\|(\n\\|[^\n]*)+" contents "${readme}")
string(REPLACE "](docs/" "](" contents "${contents}")

file(GLOB_RECURSE pages RELATIVE "${manual_source}" "${manual_source}/*")
list(FILTER pages EXCLUDE REGEX
    "^(examples/|CMakeLists\\.txt|install\\.cmake|page\\.png)|(^|/)\\.")
foreach(page IN LISTS pages)
    cmake_path(GET page PARENT_PATH folder)
    file(INSTALL "${manual_source}/${page}" DESTINATION "${manual_destination}/${folder}")
    if(page MATCHES "\\.md$")
        file(READ "${manual_source}/${page}" text)
        string(REGEX REPLACE "The \\[table of contents\\][^\n]*" "${contents}" text "${text}")
        string(REGEX REPLACE "<!--([^-]+|-[^-]|--[^>])*-->\n" "" text "${text}")
        string(REGEX REPLACE "(```[a-z]+) [^\n]*" "\\1" text "${text}")
        string(REGEX REPLACE "\\[([^]]*)\\]\\([./]*(tests/[^)#]*)[^)]*\\)"
            "\\1 (`\\2` in the source)" text "${text}")
        file(WRITE "$ENV{DESTDIR}${manual_destination}/${page}" "${text}")
    endif()
endforeach()
