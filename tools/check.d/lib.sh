# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for the stages of tools/check.
set -euo pipefail

top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
cd "$top"
export LAB_TAG=${LAB_TAG:-chk}
. tools/check.d/resume.sh

build_targets() { # DIRECTORY
        ninja -C "$1" build.ninja && ninja -C "$1" -t targets all | cut -d : -f 1 | grep -xE "${targets:-all}" | xargs ninja -C "$1"
}

has_werror() { # DIRECTORY
        grep -qE '^ ARGS = .* -Werror ' "$1/build.ninja"
}

# build NAME MESON-OPTION...: builds build-check/NAME, with the compiler of $CC. Two stages may ask for the same one.
# $targets: a regular expression, to build only some targets. $WERROR: true if a warning is an error. Otherwise a build that the linters
# have made is used as it is, unless that fails.
build() {
        local name=$1 dir=build-check/$1
        shift
        mkdir -p build-check
        (
                flock 9 || exit
                # In a further subshell, since the first must keep the lock, and no child may inherit it.
                (
                        if [ ! -e "$dir/build.ninja" ]; then
                                rm -rf "$dir" # a setup that was interrupted
                                meson setup "$dir" "-Dwerror=${WERROR:-false}" -D{corosync,amqp,ovirt,delegate}=enabled "$@" || exit
                        fi
                        [ -z "${WERROR:-}" ] || has_werror "$dir" || meson configure "$dir" -Dwerror=true
                        ! build_targets "$dir" || exit 0
                        [ -z "${WERROR:-}" ] && has_werror "$dir" && meson configure "$dir" -Dwerror=false && build_targets "$dir"
                ) 9>&-
        ) 9>"build-check/$name.lock" || return
        echo "Built $dir" # ends the count of steps in the progress
}

# -g1 is enough for a backtrace, and much quicker to compile and link.
build_gcc() {
        CC=gcc build gcc -Dtests=enabled -Ddebug=false -Dc_args=-g1
}

# Without the unit tests, which take most of the time.
build_programs() {
        targets='(src|man|tests/bench|tests/simulator|tests/start-simulator|tests/worker-simulator)/.*' build_gcc
}

build_sanitize() {
        CC=clang CC_LD=lld build sanitize -Doptimization=0 -Dtests=enabled -Db_sanitize=address,undefined -Db_lundef=false
}

lint_files() { # LINTER [OPTION...]: checks the files named on standard input, except those that have passed with the same inputs
        tools/check.d/lint-files build-check/linted "$@"
}

# clang_tidy_files [OPTION...]: checks the files named on standard input; needs build_sanitize. tidy-exempt lists the tests that predate
# this check.
clang_tidy_files() {
        { grep -vxFf tools/check.d/tidy-exempt || :; } | lint_files clang-tidy --quiet -p build-check/sanitize "$@"
}

clang_tidy() { # [OPTION...]
        find src tests -name '*.c' | sort | clang_tidy_files "$@"
}

# meson_test NAME SUITE [OPTION...]: one line for each case, as far as the tests name their cases.
meson_test() {
        local dir=build-check/$1 rc=0
        shift
        # the machine may be busy; the timeout only has to catch hangs
        meson test -C "$dir" --setup default --no-rebuild --print-errorlogs --timeout-multiplier 10 --suite "$@" || rc=$?
        tools/check.d/results-to-lines "$dir/meson-logs/testlog-default.json"
        return $rc
}

unit_tests() { # NAME; they mostly wait
        meson_test "$1" unit --suite root --suite corpus --num-processes 4
}

# run_script FILE [INTERPRETER]: a script is one test, whose assertions print PASS NAME or FAIL NAME: WHY. It passes if it exits with 0,
# has passed an assertion and has failed none.
run_script() {
        resumable "$1${VARIANT:+@$VARIANT}" judge_script "$@"
}

judge_script() {
        local name=${1#tests/}${VARIANT:+@$VARIANT} log rc=0 start=$SECONDS
        log=build-check/logs/${name//\//-}.log
        mkdir -p build-check/logs
        timeout --foreground -k 30 "${SCRIPT_SECONDS:-1800}" "${@:2}" "$1" >"$log" 2>"$log.err" || rc=$?
        if grep -aq '^FAIL ' "$log"; then
                echo "FAIL $name: $(grep -ac '^FAIL ' "$log") assertions, first: $(grep -am 1 '^FAIL ' "$log" | cut -c 6-)"
        elif [ $rc != 0 ] || ! grep -aq '^PASS ' "$log"; then
                echo "FAIL $name: ended with $rc after $(grep -ac '^PASS ' "$log") assertions: $(tail -n 1 "$log.err")"
        else
                echo "PASS $name: $(grep -ac '^PASS ' "$log") assertions in $((SECONDS - start)) s"
                return 0
        fi
        return 1
}

# run_scripts DIRECTORY: runs every executable file there. Parallel jobs share the work: see TAKEN in tools/check. To run the scripts a
# second time, give that run a name in VARIANT.
run_scripts() {
        local script failed=0
        for script in "$1"/*; do
                [ -f "$script" ] || continue
                [ -z "${TAKEN:-}" ] || mkdir "$TAKEN/${script//\//-}${VARIANT:-}" 2>/dev/null || continue
                if [ -x "$script" ]; then
                        tools/lab down-all --force # clean up after a script that was killed
                        run_script "$script" || failed=1
                elif [ "$(head -c 2 "$script")" = '#!' ]; then
                        echo "FAIL $script: a script that is not executable"
                        failed=1
                fi
        done
        return $failed
}
