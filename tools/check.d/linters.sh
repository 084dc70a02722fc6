# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash disable=SC2034
# The linters that look at single files, for the stages lint and lint-changed.
WERROR=true
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
shopt -s nullglob
failed=0

# check NAME CMD...: PASS when CMD succeeds and prints nothing
check() {
        local name=$1 output rc=0
        shift
        output=$("$@" 2>&1) || rc=$?
        if [ $rc = 0 ] && [ -z "$output" ]; then
                echo "PASS $name"
        else
                echo "$output"
                echo "FAIL $name: $(grep -m 1 . <<<"$output" || echo "$1 ended with $rc")"
                failed=1
        fi
}

each() { # CMD...: runs it on the files named on standard input, on all processors
        xargs -r -d '\n' -n 8 -P "$(nproc)" "$@"
}

quiet() { # CMD...: prints output only when it fails
        local output
        output=$("$@" 2>&1) || {
                tail -n 1 <<<"$output"
                return 1
        }
}

files() { # PATTERN...: files of the tree with one of these names
        local args=() pattern
        for pattern in "$@"; do
                args+=(-o -name "$pattern")
        done
        find . \( -path './.*' ! -path './.ci' ! -path './.ci/*' -o -path './build*' -o -name __pycache__ -o -name corpus \) -prune -o \
                -type f \( "${args[@]:1}" \) -print | sed 's,^\./,,' | sort
}

compiles() { # NAME CMD...
        local log=build-check/logs/lint-$1.log
        shift
        "$@" >"$log" 2>&1 || grep -aE -m 3 '(error|warning|ERROR):' "$log" || tail -n 1 "$log"
}

# With its default of 225,000 steps for each function, the static analyzer takes most of lint's time. The stage analyzer runs that.
shallow_analysis=(--extra-arg={-Xclang,-analyzer-config,-Xclang,max-nodes=10000})

lines() { # WORD...: nothing for no words
        [ $# = 0 ] || printf '%s\n' "$@"
}

without() { # LIST: filters standard input
        grep -vxFf "$1" || :
}

selected_like() { # REGEX
        lines "${selected[@]}" | grep -E "$1" || :
}

scripts() { # INTERPRETER
        local file
        for file in "${selected[@]}"; do
                ! head -n 1 "$file" | grep -aqE "^#!.*[/ ]$1" || echo "$file"
        done
}

select_files() { # reads their names from standard input
        mapfile -t selected
        mapfile -t c_files < <(selected_like '\.[ch]$')
        mapfile -t shell_files < <({ scripts '(ba|da)?sh'; selected_like '\.sh$'; } | sort -u)
        mapfile -t python_files < <({ scripts 'python3'; selected_like '\.py$'; } | sort -u)
        code_files=("${c_files[@]}" "${shell_files[@]}" "${python_files[@]}")
}

# The vectors are the bytes that a release has stored.
licensed() {
        local file
        while read -r file; do
                [ ! -s "$file" ] || head -n 3 "$file" | grep -q 'SPDX-License-Identifier: LGPL-2.1-or-later' || echo "$file has no SPDX line"
        done < <(lines "${code_files[@]}"; selected_like '((^|/)meson\.build|\.(in|socket|target|conf|rules|catalog))$' | grep -v ^tests/data/vectors/)
}

short_files() {
        wc -l /dev/null "${code_files[@]}" | awk '$2 != "total" && $1 > 1000 { print $2 " has " $1 " lines, more than 1,000" }'
}

no_marks() {
        # the pattern is written so that it does not find itself
        ! {
                lines /dev/null "${code_files[@]}"
                selected_like '((^|/)meson\.build|\.(in|scd|md))$'
        } | xargs -d '\n' grep -nE '\b(TO[D]O|FI[X]ME|XX[X])\b'
}

long_table() {
        local full long pattern kept job
        full=$(tools/check --list full | cut -d ' ' -f 1) && long=$(tools/check --list long | cut -d ' ' -f 1) || return
        while read -r pattern kept; do
                grep -qxF -- "$kept" <<<"$full" || echo "the row of $pattern names $kept, which is no job of full"
                for job in $long; do
                        # shellcheck disable=SC2053
                        [[ $job != $pattern ]] || continue 2
                done
                echo "no job matches $pattern"
        done < <(grep '^[^#]' tools/check.d/long)
}

python_syntax() {
        python3 - "$@" <<'END'
import ast, sys
for path in sys.argv[1:]:
    with open(path, encoding="utf-8") as f:
        ast.parse(f.read(), path)
END
}

# Outside the source tree, so that no package or search has them. npm refuses a Node.js that is older than package.json asks for.
node_dir=build-check/node
install_node_linters() {
        command -v npm >/dev/null || ! echo "npm is missing. Install Node.js 26, which Debian 12 and 13 lack" || return
        mkdir -p $node_dir && cp -a tools/check.d/node/. $node_dir &&
                npm ci --prefix $node_dir --prefer-offline --ignore-scripts --no-audit --no-fund --loglevel=error >/dev/null
}

# flake8-exempt and mypy-exempt list the files that predate these checks.
lint_selected() {
        local file
        check "every file has an SPDX line" licensed
        check "no file has more than 1,000 lines" short_files
        check "each row of tools/check.d/long has a job, and names one of full" long_table
        check "nothing is marked as unfinished" no_marks
        check clang-format each clang-format --dry-run -Werror < <(lines "${c_files[@]}")
        check shellcheck lint_files shellcheck -f gcc < <(lines "${shell_files[@]}")
        check "Python syntax" python_syntax "${python_files[@]}"
        check flake8 each flake8 --max-line-length=150 < <(lines "${python_files[@]}" | without tools/check.d/flake8-exempt)
        while read -r file; do
                check "mypy $file" mypy --strict --no-error-summary --cache-dir build-check/mypy "$file"
        done < <(lines "${python_files[@]}" | sed '/^tests\//d' | without tools/check.d/mypy-exempt)
        if [ -n "$(selected_like '^(cockpit|tools/check.d/node)/')" ]; then
                check "npm installs the linters" install_node_linters
                check eslint $node_dir/node_modules/.bin/eslint -c $node_dir/eslint.config.mjs cockpit $node_dir/eslint.config.mjs
                check "types of the Cockpit page" $node_dir/node_modules/.bin/tsc -p cockpit
        fi
        if [ -n "$(selected_like ^ansible/)" ]; then
                check ansible-lint quiet env ANSIBLE_ROLES_PATH=ansible/roles ansible-lint --offline --strict --profile production ansible
        fi
}
