# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for the stages of tools/check.
set -euo pipefail

top=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
cd "$top"
export LAB_TAG=${LAB_TAG:-chk}
compiler=$(tools/compiler)

build_targets() { # DIRECTORY
        ninja -C "$1" build.ninja && ninja -C "$1" -t targets all | cut -d : -f 1 | grep -xE "${targets:-all}" | xargs ninja -C "$1"
}

has_werror() { # DIRECTORY
        grep -qE '^ ARGS = .* -Werror ' "$1/build.ninja"
}

# What meson reads only when it sets a build up, and ninja does not watch.
describe_toolchain() {
        echo "${CFLAGS:-} | ${CPPFLAGS:-} | ${LDFLAGS:-}"
        "$compiler" --version
        dpkg-query -W 'gcc*' 'clang*' binutils meson '*-dev' 2>/dev/null || :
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
                        if [ ! -e "$dir/build.ninja" ] || ! describe_toolchain | cmp -s - "$dir/toolchain"; then
                                rm -rf "$dir"
                                meson setup "$dir" "-Dwerror=${WERROR:-false}" -D{corosync,amqp,ovirt,delegate}=enabled "$@" || exit
                                describe_toolchain >"$dir/toolchain"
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
        CC=$compiler build gcc -Dtests=enabled -Ddebug=false -Dc_args=-g1
}

# Without the unit tests, which take most of the time.
build_programs() {
        targets='(src|man|tests/bench|tests/(race-|start-|worker-|)simulator)/.*' build_gcc
}

build_sanitize() {
        CC=clang-22 CC_LD=lld build sanitize -Doptimization=0 -Dtests=enabled -Db_sanitize=address,undefined -Db_lundef=false
}

lint_files() { # LINTER [OPTION...]: checks the files named on standard input, except those that have passed with the same inputs
        tools/check.d/lint-files build-check/linted "$@"
}

# clang_tidy_files [OPTION...]: checks the files named on standard input; needs build_sanitize. tidy-exempt lists the tests that predate
# this check.
clang_tidy_files() {
        { grep -vxFf tools/check.d/tidy-exempt || :; } | lint_files clang-tidy-22 --quiet -p build-check/sanitize "$@"
}

clang_tidy() { # [OPTION...]
        find src tests -name '*.c' | sort | clang_tidy_files "$@"
}

# meson_test NAME SUITE [OPTION...]: one line for each case, as far as the tests name their cases.
meson_test() {
        local dir=build-check/$1 rc=0
        shift
        rm -f "$dir"/meson-logs/testlog-*.json # the name depends on the options
        # the machine may be busy; the timeout only has to catch hangs
        meson test -C "$dir" --setup default --no-rebuild --print-errorlogs --timeout-multiplier 10 --suite "$@" || rc=$?
        tools/check.d/results-to-lines "$dir"/meson-logs/testlog-*.json
        return $rc
}

# unit_tests NAME UPTIME: each program begins with that many seconds on its clocks, whatever the machine's are. They mostly wait.
unit_tests() {
        meson_test "$1" unit --suite root --suite corpus --num-processes 4 --wrapper "'$top/tools/with-uptime' $2"
}
