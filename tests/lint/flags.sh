#!/bin/bash
# flags.sh MUSTERD MUSTER: checks that the man pages and --help list the same options, and the same
# commands and subcommands of muster.
musterd=$1
muster=$2
source "$(dirname "$0")/help.sh"
source "$(dirname "$0")/lint.sh" "$(dirname "$0")/../.."

# Prints the long options that appear anywhere in a program's help.
options_in_help() {
    each_help "$1" | grep -oE -- '--[a-z][a-z-]+' | sort -u
}

# Prints the long options of a page, which writes them as `Fl -name`.
options_in_page() {
    grep -oE '(Fl|,) -[a-z][a-z-]+' "$1" | sed 's/.* /-/' | sort -u
}

# Prints the commands of a page. `.It Ic ring Cm show` stands for both "ring" and "ring show".
commands_in_page() {
    awk '$1 == ".It" && $2 == "Ic" { print $3; if ($4 == "Cm") print $3, $5 }' "$1" | sort -u
}

# compare PAGE PROGRAM IN_PAGE IN_HELP: the last two are sorted lists, one name per line.
compare() {
    local name
    [ -n "$4" ] || complain manual "$1" 1 "$2 --help lists nothing" "check that it is built"
    while read -r name; do
        complain manual "$1" 1 "$2 has $name, but the page does not" "describe it there"
    done < <(comm -13 <(echo "$3") <(echo "$4"))
    while read -r name; do
        complain manual "$1" 1 "the page has $name, but $2 does not" "remove or correct it"
    done < <(comm -23 <(echo "$3") <(echo "$4"))
}

daemon_options=$(options_in_help "$musterd")
options=$(options_in_help "$muster")
commands=$(commands_of "$muster" | sort -u)
compare docs/musterd.8 musterd "$(options_in_page docs/musterd.8)" "$daemon_options"
compare docs/muster.1 muster "$(options_in_page docs/muster.1)" "$options"
compare docs/muster.1 muster "$(commands_in_page docs/muster.1)" "$commands"
verdict "$(wc -l <<<"$daemon_options") options of musterd, $(wc -l <<<"$options") options and $(wc -l <<<"$commands") commands of muster"
