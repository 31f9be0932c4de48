#!/bin/bash
# completions.sh MUSTERD MUSTER: checks that the completions for bash, zsh and fish have exactly the
# commands, subcommands and options that --help lists.
musterd=$1
muster=$2
source "$(dirname "$0")/help.sh"
source "$(dirname "$0")/lint.sh" "$(dirname "$0")/../.."

script=cli/completions.sh
work=$(mktemp -d "${TMPDIR:-/tmp}/muster-completions.XXXXXX")
trap 'rm -rf "$work"' EXIT
for program in musterd muster; do
    if ! bash "$script" "$program" "${!program}" "$work" >"$work/output" 2>&1; then
        complain completions "$script" 1 "$(cat "$work/output")" "correct it"
    fi
    bash -n "$work/$program.bash" || complain completions "$script" 1 "$program.bash has a syntax error" "correct it"
done

# in_help PROGRAM: prints each command's full name, and that name followed by each of its options.
in_help() {
    { commands_of "${!1}"
      each_help "${!1}" | sed -nE 's/^([^\t]*)\t  (-[a-z], ?)?(--?[a-z][a-z-]*).*/\1 \3/p'
    } | sed 's/^ //' | sort -u
}
# completed PROGRAM: prints the same list from the bash completions.
completed() {
    bash -c '
        source "$1"
        each() {
            local name
            for name in $("_$2_options" "$1"); do
                [[ $name == -? && $name != -n ]] || echo "${1:+$1 }$name"
            done
            for name in $("_$2_commands" "$1"); do
                echo "${1:+$1 }$name"
                each "${1:+$1 }$name" "$2"
            done
        }
        each "" "$2"' - "$work/$1.bash" "$1" | sort -u
}
for program in musterd muster; do
    in_help "$program" >"$work/help"
    completed "$program" >"$work/completed"
    [ -s "$work/help" ] || complain completions "$script" 1 "$program --help lists nothing" "check that it is built"
    while read -r line; do
        complain completions "$script" 1 "$program: '${line# }' is in only one of --help and the completions" "check read_help in that script"
    done < <(comm -3 "$work/help" "$work/completed" | tr -d '\t')
    # zsh and fish must have the same names in their own syntax.
    for name in $(sed 's/.* //' "$work/help" | sort -u); do
        grep -qF -e "'$name:" "$work/_$program" ||
            complain completions "$script" 1 "$program: the zsh completions lack $name" "check read_help in that script"
        case $name in
            --*) form="-l ${name#--} " ;;
            -*) form="-s ${name#-} " ;;
            *) form="-a '$name'" ;;
        esac
        grep -qF -e "$form" "$work/$program.fish" ||
            complain completions "$script" 1 "$program: the fish completions lack $name" "check read_help in that script"
    done
done

# Members choose their own names. A name with shell syntax must be neither executed nor offered.
mkdir "$work/bin"
cat >"$work/bin/muster" <<'EOF'
#!/bin/sh
cat <<'END'
NAME  ADDRESS  STATUS
node-1.a  10.0.0.1:7946  alive
$(id>ran)  10.0.0.2:7946  alive
`id>ran`  10.0.0.3:7946  alive
;id>ran  10.0.0.4:7946  alive
END
EOF
chmod +x "$work/bin/muster"
offered=$(cd "$work" && PATH="$work/bin:$PATH" bash -c '
    source ./muster.bash
    COMP_WORDS=(muster explain "") COMP_CWORD=2
    _muster
    printf "%s\n" "${COMPREPLY[@]}"')
[ "$offered" = node-1.a ] && [ ! -e "$work/ran" ] ||
    complain completions "$script" 1 "the member names offered are: $offered" "offer only plain names, and execute none"
verdict "$(wc -l <"$work/help") commands and options of muster"
