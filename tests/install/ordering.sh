#!/usr/bin/env bash
# Checks that the agent's unit starts after the tunnels, and so stops before them, without an ordering cycle.
#
#     tests/install/ordering.sh UNIT
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -r "$folder"' EXIT
sed -E 's|^(Exec[A-Za-z]*)=.*|\1=/bin/true|' "$1" >"$folder/musterd.service"

# add_tunnel NAME ORDERING...
add_tunnel() {
    printf '%s\n' '[Unit]' "${@:2}" '[Service]' 'ExecStart=/bin/true' >"$folder/$1.service"
}

# Like the units that Tailscale and ZeroTier install, these start after the network.
add_tunnels() {
    add_tunnel tailscaled 'Wants=network-pre.target' 'After=network-pre.target NetworkManager.service systemd-resolved.service'
    add_tunnel snap.tailscale.tailscaled 'Wants=network.target' 'After=network.target'
    add_tunnel zerotier-one 'Wants=network-online.target' 'After=network-online.target network.target'
}

has_cycle() {
    local output
    printf '%s\n' '[Unit]' 'Wants=musterd.service tailscaled.service zerotier-one.service' \
        'Wants=snap.tailscale.tailscaled.service' >"$folder/all.target"
    output=$(systemd-analyze verify --man=no "$folder/all.target" 2>&1) || true
    [[ $output == *'ordering cycle'* ]]
}

add_tunnels
if has_cycle; then
    echo "the agent and the tunnels have an ordering cycle"
    exit 1
fi
# The opposite order forms a cycle only if the agent is ordered after that tunnel.
for tunnel in tailscaled snap.tailscale.tailscaled zerotier-one; do
    add_tunnels
    add_tunnel "$tunnel" 'After=musterd.service'
    if ! has_cycle; then
        echo "the agent is not ordered after $tunnel"
        exit 1
    fi
done
