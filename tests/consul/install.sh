#!/usr/bin/env bash
# install.sh programs|npm: installs Consul's clients into build/consul, unless they are already
# there, and prints their folder.
#
#   programs   Traefik, Prometheus, Consul, Vault and Nomad from conda-forge. Debian has only
#              Prometheus, and builds it without Consul discovery.
#   npm        npm's package `consul`
#
# Without micromamba or npm it prints no folder, and the cases that need those clients are skipped.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
folder=${here%/tests/consul}/build/consul/$1
case $1 in
    programs)
        wanted=(traefik=3.7.1 prometheus=2.34.0 consul=1.7.3 vault=1.21.4 nomad=1.11.3) result=bin
        installer=(micromamba create --yes --quiet --override-channels --channel conda-forge)
        ;;
    npm)
        wanted=(consul@2.0.1) result=node_modules
        installer=(npm install --silent --ignore-scripts --no-audit --no-fund --no-update-notifier)
        ;;
    *) echo "usage: install.sh programs|npm" >&2 && exit 2 ;;
esac
if [ "$(cat "$folder/installed" 2>/dev/null)" != "${wanted[*]}" ]; then
    if ! command -v "${installer[0]}" >/dev/null; then
        echo "cannot install ${wanted[*]} without ${installer[0]}" >&2
        exit 0
    fi
    rm -rf "$folder"
    mkdir -p "${folder%/*}"
    "${installer[@]}" --prefix "$folder" "${wanted[@]}" >&2
    # Written last, so that an interrupted run is repeated.
    echo "${wanted[*]}" >"$folder/installed"
fi
echo "$folder/$result"
