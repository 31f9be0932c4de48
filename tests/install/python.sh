#!/bin/bash
# python.sh: installs the Python client in each supported way and imports it. It needs no network and
# no build. Last line: `N passed, N failed`.
set -u
cd "$(dirname "$0")/../.." || exit 1
work=$(mktemp -d "${TMPDIR:-/tmp}/muster-python.XXXXXX")
trap 'rm -rf "$work"' EXIT
python=/usr/bin/python3
version=$(sed -n 's/^project(muster VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)
unset PYTHONPATH
export PYTHONDONTWRITEBYTECODE=1
passed=0
failed=0

expect() { # expect WHAT COMMAND...
    if "${@:2}" >"$work/output" 2>&1; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "FAILED: $1"
        sed 's/^/  /' "$work/output"
    fi
}

# pip builds in the source folder, so the test works on a copy. The copy is also the git repository.
source=$work/source
mkdir -p "$source/agent"
cp -R agent/client "$source/agent/"
cp LICENSE "$source/"
git -C "$source" init -q
git -C "$source" add .
git -C "$source" -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -q -m "Add the client"

# pip_install NAME REQUIREMENT: installs into a new virtual environment, with the system's pip and setuptools.
pip_install() {
    local venv=$work/$1
    "$python" -m venv --system-site-packages --without-pip "$venv" &&
        "$venv/bin/python" -m pip --isolated install --no-cache-dir --no-index --no-build-isolation "$2" &&
        "$venv/bin/python" - "$venv" "$version" <<'END'
import importlib.metadata
import sys

import muster

assert muster.__file__.startswith(sys.argv[1]), muster.__file__
assert all(hasattr(muster, name) for name in muster.__all__)
package = importlib.metadata.distribution("muster-client")
assert package.version == sys.argv[2], f"pyproject.toml has {package.version}, CMakeLists.txt has {sys.argv[2]}"
assert [str(file) for file in package.files if file.suffix in (".py", ".h")] == ["muster.py"], package.files
assert "LICENSE" in [file.name for file in package.files], package.files
END
}

expect "pip builds a wheel" "$python" -m pip --isolated wheel --no-cache-dir --no-index --no-build-isolation \
    --wheel-dir "$work/wheels" "$source/agent/client"
expect "pip installs the wheel" pip_install wheel "$work/wheels/muster_client-$version-py3-none-any.whl"
expect "pip installs from a git URL" pip_install git "git+file://$source#subdirectory=agent/client"

mkdir "$work/program"
cp agent/client/muster.py "$work/program/"
expect "a copy of muster.py needs only the standard library" \
    env -C "$work/program" "$python" -S -c 'import muster; muster.lock'

# cmake_adds PREFIX FILES: checks which files `cmake --install` adds to PREFIX/lib/python3/dist-packages/muster.py.
cmake_adds() {
    local root
    root=$(mktemp -d "$work/root.XXXXXX")
    DESTDIR=$root cmake -DCMAKE_INSTALL_PREFIX="$1" -P agent/client/install_python.cmake &&
        [ "$(find "$root" -type f -printf '/%P\n')" = "$2" ]
}

expect "/usr needs no second copy" cmake_adds /usr ""
expect "/usr/local gets a copy where Python looks" \
    cmake_adds /usr/local/ "$("$python" -c 'import site; print(site.getsitepackages()[0])')/muster.py"
expect "a prefix that Python does not search gets none" cmake_adds /opt/muster ""

echo "$passed passed, $failed failed"
[ "$failed" = 0 ]
