# Reads the --help of muster and musterd for the lints. Source this file.
#
# It shares no code with cli/completions.sh, because completions.sh checks that script's parser.

# commands_of PROGRAM [COMMAND...]: prints the full name of every command below, one per line, such
# as "ring" and "ring owners".
commands_of() {
    local name
    [ $# -le 3 ] || return 0  # a program that always prints the same help must not recurse forever
    for name in $("$@" --help | awk '/^[^ ]/ { on = /:$/ && !/^(Arguments|Positionals|Examples):/ }
                                     on && /^  [a-z]/ { print $1 }'); do
        echo "${*:2}${2:+ }$name"
        commands_of "$@" "$name"
    done
}

# each_help PROGRAM: prints the help of the program and of every command. Each line is prefixed with
# the command's full name and a tab.
each_help() {
    local command
    { echo; commands_of "$1"; } | while read -r command; do
        # shellcheck disable=SC2086  # a full name is several words
        "$1" $command --help </dev/null | sed "s/^/$command\t/"
    done
}
