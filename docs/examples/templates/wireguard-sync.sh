#!/bin/sh
# Gives wg0 the peers in peers.conf, which wireguard.mustache renders, and those in wg0.conf.
# It leaves out a peer whose key is malformed, because wg would reject the whole file.
set -eu

# Both files are read first, so that an error cannot leave wg0 with half of its configuration.
interface=$(wg-quick strip wg0)
# Trailing spaces and carriage returns would hide the empty lines between the peers.
rendered=$(sed 's/[[:space:]]*$//' /etc/wireguard/peers.conf)
# awk reads one peer at a time. Like wg, it ignores spaces, comments and the case of "PublicKey".
# A key is 32 bytes in base64, which limits its last digit.
peers=$(printf '%s\n' "$rendered" | awk -v RS= -F '\n' '
    {
        key = ""
        for (i = 1; i <= NF; i++) {
            line = $i
            gsub(/[ \t]|#.*/, "", line)
            if (tolower(line) ~ /^publickey=/)
                key = substr(line, index(line, "=") + 1)
        }
    }
    length(key) == 44 && key ~ /^[A-Za-z0-9+\/]+[AEIMQUYcgkosw048]=$/ {
        print
        next
    }
    /\[Peer\]/ { print "left out a peer whose key is malformed: " $1 > "/dev/stderr" }
')

# The last section for a key wins, so a member that is also in wg0.conf keeps the routes given there.
printf '%s\n' "$peers" "$interface" | wg syncconf wg0 /dev/stdin
