#!/bin/bash
# scripts.sh python|javascript: checks every file of that language that exempt.txt does not list.
#
# Python files get flake8. Those that are not tests also get mypy: the files outside tests/, and
# the test runner itself. JavaScript files get ESLint.
#
# Each tool is first run on a file with a known fault, so that a broken configuration cannot pass.
set -euo pipefail
cd "$(dirname "$0")/../.."
lint=$PWD/tests/lint
if [ ! -e .git ]; then
    echo "git lists the files to check, but this is not a git checkout"
    exit 77
fi

# new_files GLOB...
new_files() {
    local file
    git -c safe.directory='*' -c core.quotePath=false ls-files --cached --others --exclude-standard -- "$@" |
        while read -r file; do
            if [ -f "$file" ] && ! grep -qxF "$file" "$lint/exempt.txt"; then
                echo "$file"
            fi
        done
}

# must_report RULE COMMAND...: COMMAND must fail and mention RULE.
must_report() {
    local output
    if output=$("${@:2}" 2>&1) || [[ $output != *"$1"* ]]; then
        printf 'FAILED: %s did not report %s in a file that has this fault:\n%s\n' "$2" "$1" "$output"
        return 1
    fi
}

run_flake8() { flake8 --isolated --max-line-length 120 "$@"; }
run_mypy() { mypy --config-file "$lint/mypy.ini" "$@"; }
run_eslint() { build/eslint/node_modules/.bin/eslint --config build/eslint/eslint.config.mjs --max-warnings 0 "$@"; }

check_python() {
    local files sources
    mapfile -t files < <(new_files '*.py')
    mapfile -t sources < <(printf '%s\n' "${files[@]}" | awk '(!/^tests\// || /^tests\/runner\//) && !/_test\.py$/')
    must_report F401 run_flake8 - <<<'import os'
    must_report no-untyped-def run_mypy --command 'def f(x): return x'
    run_flake8 "${files[@]}"
    run_mypy "${sources[@]}"
    echo "flake8 checked ${#files[@]} files and mypy ${#sources[@]}"
}

# Debian's ESLint is too old for current JavaScript, so a pinned version comes from npm.
install_eslint() {
    source tests/support/packages.sh
    check_command node
    mkdir -p build/eslint
    if ! cmp -s "$lint/eslint/package-lock.json" build/eslint/installed.json; then
        cp "$lint"/eslint/package*.json build/eslint/
        npm ci --prefix build/eslint --ignore-scripts --no-audit --no-fund
        cp "$lint/eslint/package-lock.json" build/eslint/installed.json
    fi
    # The configuration imports modules, so it must be beside them.
    cp "$lint/eslint/eslint.config.mjs" build/eslint/
}

check_javascript() {
    local files
    install_eslint
    mapfile -t files < <(new_files '*.js' '*.mjs' '*.cjs')
    must_report no-undef run_eslint --stdin --stdin-filename agent/frontends/http/page/new.js <<<'document.title = missing;'
    run_eslint "${files[@]}"
    echo "ESLint checked ${#files[@]} files"
}

case ${1:-} in
    python | javascript) "check_$1" ;;
    *)
        echo "usage: bash tests/lint/scripts.sh python|javascript" >&2
        exit 2
        ;;
esac
