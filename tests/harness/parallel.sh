# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash disable=SC2154 # tests/lib.sh sets "scratch"
# Runs independent checks on all processors, on top of tests/lib.sh.
#
#   in_parallel CMD...     starts CMD, which makes checks, once a processor is free. CMD has an empty $scratch of its own
#   finish_parallel        waits for all of them, and ends the script as finish does
parallel_pids=() parallel_commands=()
exec {free_processors}<> <(:)
printf '%*s' "$(nproc)" '' >&"$free_processors"

# Exits like finish, and with 2 if CMD has checked nothing.
parallel_job() { # CMD...
        scratch=$(mktemp -dp "$scratch") n_passed=0 n_failed=0
        "$@"
        rm -rf "$scratch"
        [ $n_passed -gt 0 ] || [ $n_failed -gt 0 ] || exit 2
        finish
}

in_parallel() {
        read -rN 1 -u "$free_processors"
        (
                (parallel_job "$@") # if that is killed, its processor is still returned
                rc=$?
                printf ' ' >&"$free_processors"
                exit $rc
        ) &
        parallel_pids+=($!) parallel_commands+=("$*")
}

finish_parallel() {
        local i
        for i in "${!parallel_pids[@]}"; do
                wait "${parallel_pids[i]}"
                case $? in
                0) n_passed=$((n_passed + 1)) ;;
                1) n_failed=$((n_failed + 1)) ;;
                *) fail "${parallel_commands[i]}" "ended without a result" ;;
                esac
        done
        finish
}
