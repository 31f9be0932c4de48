#!/usr/bin/env bash
# Checks that the agent's unit starts after the tunnels, and so stops before them, without an ordering cycle.
# A local LDAP server must be able to start after the agent.
#
#     tests/install/ordering.sh UNIT
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -r "$folder"' EXIT
sed -E 's|^(Exec[A-Za-z]*)=.*|\1=/bin/true|' "$1" >"$folder/musterd.service"

# add_service NAME ORDERING...
add_service() {
    printf '%s\n' '[Unit]' "${@:2}" '[Service]' 'ExecStart=/bin/true' >"$folder/$1.service"
}

# Like the units that Tailscale and ZeroTier install, these start after the network.
add_tunnels() {
    add_service tailscaled 'Wants=network-pre.target' 'After=network-pre.target NetworkManager.service systemd-resolved.service'
    add_service snap.tailscale.tailscaled 'Wants=network.target' 'After=network.target'
    add_service zerotier-one 'Wants=network-online.target' 'After=network-online.target network.target'
}

has_cycle() {
    local output
    printf '%s\n' '[Unit]' 'Wants=musterd.service tailscaled.service zerotier-one.service' \
        'Wants=snap.tailscale.tailscaled.service slapd.service nslcd.service' >"$folder/all.target"
    output=$(systemd-analyze verify --man=no "$folder/all.target" 2>&1) || true
    [[ $output == *'ordering cycle'* ]]
}

add_tunnels
add_service slapd 'After=musterd.service'
add_service nslcd 'After=slapd.service'  # as in Debian
if has_cycle; then
    echo "the agent, the tunnels and the LDAP services have an ordering cycle"
    exit 1
fi
# The opposite order forms a cycle only if the agent is ordered after that tunnel.
for tunnel in tailscaled snap.tailscale.tailscaled zerotier-one; do
    add_tunnels
    add_service "$tunnel" 'After=musterd.service'
    if ! has_cycle; then
        echo "the agent is not ordered after $tunnel"
        exit 1
    fi
done
