#!/bin/bash
# example.sh MUSTERD: checks that the example configuration has exactly the keys that musterd defines.
# Also checks that it is valid, both as shipped and with its settings uncommented.
musterd=$1
source "$(dirname "$0")/lint.sh" "$(dirname "$0")/../.."

example=systemd/musterd.toml
work=$(mktemp -d "${TMPDIR:-/tmp}/muster-example.XXXXXX")
trap 'rm -rf "$work"' EXIT
for name in ${!MUSTER_@}; do
    [ "$name" = MUSTER_LINT_ALLOW ] || unset "$name"
done

# List section.key for each setting, including commented-out ones. Skip tags, whose keys are user-defined.
awk '/^\[/ { section = substr($1, 2, length($1) - 2) "."; next }
     section == "tag." { next }
     match($0, /^#?[a-z_]+ = /) { key = $1; sub(/^#/, "", key); print section key }' \
    "$example" | sort >"$work/example"
# List the keys that the code defines, in the same format.
{ grep -ohP '^ *\{"", "\K[a-z_]+' daemon/config/options.cpp | grep -vx tag
  sed -nE 's/^ *\{"([a-z]+)", "([a-z_]+)".*/\1.\2/p' daemon/config/options.cpp; } | sort >"$work/code"
[ -s "$work/code" ] || complain example daemon/config/options.cpp 1 "no option was found" "correct this lint"
for key in $(comm -13 "$work/example" "$work/code"); do
    complain example "$example" 1 "the key $key is missing" "add it, with its default"
done
for key in $(comm -23 "$work/example" "$work/code"); do
    complain example "$example" 1 "there is no key $key" "take it out"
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
verdict "$(wc -l <"$work/code") keys"
