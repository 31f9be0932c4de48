#!/bin/bash
# Usage: completions.sh PROGRAM FILE FOLDER
#
# Generates the shell completions for PROGRAM (muster or musterd) from the --help output of the
# executable FILE. Writes PROGRAM.bash, _PROGRAM (zsh) and PROGRAM.fish into FOLDER. The build runs
# this after linking, so the completions always match the program.
#
# A "place" is the path of commands typed so far, such as "", "ring" or "ring owners".
set -euo pipefail
program=$1 file=$2 folder=$3
mkdir -p "$folder"
table=$(mktemp "${TMPDIR:-/tmp}/completions.XXXXXX")
trap 'rm -f "$table"' EXIT

# read_help PLACE < HELP: prints one row for each command, option and argument. The tab-separated
# columns are place, kind, name, short name, value type ("-" if it takes no value) and description.
#
# A section starts with a title that ends in a colon. Its entries are indented by two spaces, and
# two more spaces separate a term from its description. Continuation lines are indented further.
read_help() {
    awk -v place="$1" '
    function value_type(placeholder) {
        sub(/\.\.\.$/, "", placeholder)
        if (placeholder == "") return "-"
        if (gsub(/\|/, " ", placeholder)) return "words " placeholder
        if (placeholder ~ /^(PATH|FILE)$/) return "files"
        if (placeholder == "DIR") return "directories"
        if (placeholder == "CMD") return "commands"
        if (placeholder == "COMMAND") return "topics"
        if (placeholder ~ /^(MEMBER|OLD|NEW)$/) return "members"
        return "text"
    }
    function flush(   word, count, short) {
        if (term == "") return
        if (match(term, /^-[a-z], ?/)) { short = substr(term, 1, 2); term = substr(term, RLENGTH + 1) }
        count = split(term, word, " ")
        sub(/^ +/, "", description)
        gsub(/[\t`$"\\]/, "", description)
        gsub("\047", "\342\200\231", description)  # descriptions end up in single quotes
        printf "%s\t%s\t%s\t%s\t%s\t%s\n", place, kind, word[1], short,
            value_type(kind == "argument" ? word[count] : word[2]), description
        term = ""
    }
    /^   / { sub(/^ +/, " "); description = description $0; next }
    { flush() }
    /^  / && kind != "" {
        term = substr($0, 3); description = ""
        if (match(term, /  +/)) { description = substr(term, RSTART); term = substr(term, 1, RSTART - 1) }
        next
    }
    !/^[A-Z].*:$/ || /^Examples:/ { kind = ""; next }
    { kind = /[Oo]ptions:$/ ? "option" : /^(Arguments|Positionals):/ ? "argument" : "command" }
    END { flush() }'
}

# commands_at PLACE: prints the commands of PLACE that are in the table.
commands_at() {
    awk -F '\t' -v place="$1" '$1 == place && $2 == "command" { print $3 }' "$table"
}

"$file" --help | read_help "" >"$table"
for command in $(commands_at ""); do
    "$file" "$command" --help | read_help "$command" >>"$table"
    for subcommand in $(commands_at "$command"); do
        "$file" "$command" "$subcommand" --help | read_help "$command $subcommand" >>"$table"
    done
done
if [ -z "$(commands_at "")" ] || ! grep -q $'\toption\t' "$table"; then
    echo "cannot parse the output of $program --help" >&2
    exit 1
fi
# The argument of `help` is the name of a command.
sed -i "s/\ttopics\t/\twords $(commands_at "" | paste -sd ' ')\t/" "$table"

# These three print the branches of a shell `case` statement.
names() { # names KIND: the commands or options of each place
    awk -F '\t' -v kind="$1" '$2 == kind {
            if (!($1 in all)) order[++count] = $1
            all[$1] = all[$1] " " $3 ($4 == "" ? "" : " " $4)
        }
        END { for (i = 1; i <= count; i++) printf "        \"%s\") echo \"%s\" ;;\n", order[i], substr(all[order[i]], 2) }' "$table"
}
described() { # described KIND: like names, with descriptions for zsh
    awk -F '\t' -v kind="$1" '$2 == kind {
            name = $3; gsub(/:/, "\\:", name)
            if (!($1 in all)) order[++count] = $1
            all[$1] = all[$1] " \047" name ":" $6 "\047" ($4 == "" ? "" : " \047" $4 ":" $6 "\047")
        }
        END { for (i = 1; i <= count; i++) printf "        \"%s\") found=(%s) ;;\n", order[i], substr(all[order[i]], 2) }' "$table"
}
values() { # the value type for "PLACE OPTION", and for "PLACE " that of the first argument
    awk -F '\t' '$2 == "option" && $5 != "-" {
            printf "        \"%s %s\"%s) echo \"%s\" ;;\n", $1, $3, ($4 == "" ? "" : " | \"" $1 " " $4 "\""), $5 }
        $2 == "argument" && !($1 in seen) { seen[$1] = 1; printf "        \"%s \") echo \"%s\" ;;\n", $1, $5 }' "$table"
}
name=${program//-/_}
# Offer only plain names. Members choose their own names, and a shell could execute code in one.
members='muster members 2>/dev/null | awk "NR > 1 && \$1 ~ /^[A-Za-z0-9._-]+\$/ { print \$1 }"'

# Prints the functions that bash and zsh share.
shared() {
    cat <<EOF
_${name}_commands() {
    case "\$1" in
$(names command)
    esac
}
_${name}_options() {
    case "\$1" in
$(names option)
    esac
}
# _${name}_value PLACE OPTION: prints the value type. A place inherits its parents' options.
_${name}_value() {
    case "\$1 \$2" in
$(values)
        *) [ -z "\$1" ] || [ -z "\$2" ] || _${name}_value "\$([[ \$1 == *' '* ]] && echo "\${1% *}")" "\$2" ;;
    esac
}
# _${name}_place WORD...: prints the commands among the words, skipping options and values.
_${name}_place() {
    local place= word skip=
    for word in "\$@"; do
        if [ -n "\$skip" ]; then
            skip=
        elif [[ \$word == -* ]]; then
            [[ \$word == *=* ]] || skip=\$(_${name}_value "\$place" "\$word")
        elif [[ " \$(_${name}_commands "\$place") " == *" \$word "* ]]; then
            place="\${place:+\$place }\$word"
        fi
    done
    echo "\$place"
}
EOF
}

cat >"$folder/$program.bash" <<EOF
# Completes $program in bash. Generated from its --help.
$(shared)
_${name}() {
    local word=\${COMP_WORDS[COMP_CWORD]} before=\${COMP_WORDS[COMP_CWORD - 1]} place value=
    place=\$(_${name}_place "\${COMP_WORDS[@]:1:COMP_CWORD-1}")
    if [[ \$word != -* ]]; then
        [[ \$before != -* ]] || value=\$(_${name}_value "\$place" "\$before")
        [ -n "\$value" ] || [ -n "\$(_${name}_commands "\$place")" ] || value=\$(_${name}_value "\$place" "")
    fi
    case \$value in
        "words "*) mapfile -t COMPREPLY < <(compgen -W "\${value#words }" -- "\$word") ;;
        # Bash's own completion quotes the name, keeps variables, and ends a folder with a slash.
        files) compopt -o default; COMPREPLY=() ;;
        directories) compopt -o dirnames; COMPREPLY=() ;;
        commands) mapfile -t COMPREPLY < <(compgen -c -- "\$word") ;;
        members) mapfile -t COMPREPLY < <(compgen -W "\$($members)" -- "\$word") ;;
        text) COMPREPLY=() ;;
        *)
            local all
            all="\$(_${name}_commands "\$place") \$(_${name}_options "\$place")"
            [ -z "\$place" ] || all="\$all \$(_${name}_options "")"
            mapfile -t COMPREPLY < <(compgen -W "\$all" -- "\$word")
            ;;
    esac
}
complete -F _${name} $program
EOF

cat >"$folder/_$program" <<EOF
#compdef $program
# Completes $program in zsh. Generated from its --help.
$(shared)
_${name}_describe() {
    local -a found
    case "\$1" in
$(described command)
    esac
    (( \${#found} == 0 )) || _describe -t commands command found
    found=()
    case "\$1" in
$(described option)
    esac
    (( \${#found} == 0 )) || _describe -t options option found
}
_${name}() {
    local word=\${words[CURRENT]} before=\${words[CURRENT - 1]} place value=
    place=\$(_${name}_place "\${(@)words[2,CURRENT - 1]}")
    if [[ \$word != -* ]]; then
        [[ \$before != -* ]] || value=\$(_${name}_value "\$place" "\$before")
        [ -n "\$value" ] || [ -n "\$(_${name}_commands "\$place")" ] || value=\$(_${name}_value "\$place" "")
    fi
    case \$value in
        "words "*) compadd -- \${=value#words } ;;
        files) _files ;;
        directories) _files -/ ;;
        commands) _command_names -e ;;
        members) compadd -- \${(f)"\$($members)"} ;;
        text) _message value ;;
        *)
            _${name}_describe "\$place"
            [ -z "\$place" ] || _${name}_describe ""
            ;;
    esac
}
if [ "\${funcstack[1]:-}" = "_$program" ]; then
    _${name} "\$@"
else
    compdef _${name} $program
fi
EOF

{
    echo "# Completes $program in fish. Generated from its --help."
    echo "complete -c $program -f"
    members=$members awk -F '\t' -v program="$program" '
        # Returns a fish condition that holds if the command line has reached the place.
        function at(place,   part, count, text) {
            if (place == "") return ""
            count = split(place, part, " ")
            text = "__fish_seen_subcommand_from " part[1]
            if (count > 1) text = text "; and __fish_seen_subcommand_from " part[2]
            return text
        }
        function arguments(value) {
            if (value == "-") return ""
            if (value ~ /^words /) return " -x -a \047" substr(value, 7) "\047"
            if (value == "files" || value == "commands") return " -r -F"
            if (value == "directories") return " -x -a \047(__fish_complete_directories)\047"
            if (value == "members") return " -x -a \047(" members ")\047"
            return " -x"
        }
        function line(condition, rest) {
            print "complete -c " program (condition == "" ? "" : " -n \047" condition "\047") rest
        }
        BEGIN { members = ENVIRON["members"] }
        { rows[NR] = $0 }
        $2 == "command" { inner[$1] = inner[$1] " " $3 }
        END {
            for (i = 1; i <= NR; i++) {
                split(rows[i], f, "\t")
                if (f[2] == "command") {
                    condition = f[1] == "" ? "__fish_use_subcommand" : at(f[1]) "; and not __fish_seen_subcommand_from" inner[f[1]]
                    line(condition, " -a \047" f[3] "\047 -d \047" f[6] "\047")
                } else if (f[2] == "option") {
                    name = f[3] ~ /^--/ ? " -l " substr(f[3], 3) : " -s " substr(f[3], 2)
                    if (f[4] != "") name = name " -s " substr(f[4], 2)
                    line(at(f[1]), name arguments(f[5]) " -d \047" f[6] "\047")
                } else if (f[5] == "members" || f[5] ~ /^words /) {
                    line(at(f[1]), " -a \047" (f[5] == "members" ? "(" members ")" : substr(f[5], 7)) "\047 -d \047" f[6] "\047")
                } else if (f[5] == "files" || f[5] == "commands") {
                    line(at(f[1]), " -F")
                }
            }
        }' "$table"
} >"$folder/$program.fish"
