#!/bin/bash
# example.sh MUSTERD: checks that the example configuration is valid, both as shipped and
# with its settings uncommented.
musterd=$1
source "$(dirname "$0")/lint.sh" "$(dirname "$0")/../.."

example=systemd/musterd.toml
work=$(mktemp -d "${TMPDIR:-/tmp}/muster-example.XXXXXX")
trap 'rm -rf "$work"' EXIT
for name in ${!MUSTER_@}; do
    [ "$name" = MUSTER_LINT_ALLOW ] || unset "$name"
done

# valid FILE WHAT: reports an error if musterd --validate rejects FILE.
valid() {
    if ! "$musterd" --config "$1" --validate >"$work/said" 2>&1; then
        complain example "$example" 1 "$2 is refused: $(cat "$work/said")" "correct the example"
    fi
}
valid "$example" "the example as it stands"
# Keep one key of each mutually exclusive pair: data_dir and ephemeral, keyring and encrypt_key, voters
# and expect. Remove the DNS name that does not resolve, and use a keyring file that exists.
printf '["%s"]' "$(head -c 32 /dev/urandom | base64)" >"$work/keyring"
chmod 600 "$work/keyring"
sed -E 's/^#([a-z_]+ = )/\1/; /^ephemeral/d; /^encrypt_key/d; /^expect/d; s/^voter = false/voter = true/; s/"muster.example.org", //
        s|^keyring = .*|keyring = "'"$work"'/keyring"|' "$example" >"$work/all.toml"
valid "$work/all.toml" "the example with every line in force"
verdict "the example is valid"
