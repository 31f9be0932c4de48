#!/bin/bash
# files.sh: prints the mode and path of each file in the Debian package, sorted by path. The
# manual and the web page are found in their folders, and tests/package/contents lists the rest.
cd "$(dirname "$0")/../.." || exit 1
{
    cat tests/package/contents
    find docs -path docs/examples -prune -o -type f ! -name CMakeLists.txt ! -name install.cmake ! -name page.png ! -name '.*' \
        -printf '-rw-r--r-- root/root ./usr/share/doc/muster/%P\n'
    find agent/frontends/http/page -maxdepth 1 -regex '.*\.\(html\|css\|js\|json\|svg\|yaml\)' \
        -printf '-rw-r--r-- root/root ./usr/share/muster/page/%P\n'
} | LC_ALL=C sort -k 3
