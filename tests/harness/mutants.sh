# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash disable=SC2154 # tests/lib.sh sets "top" and "scratch"
# Builds a simulator and its mutants. The script sets the arrays "flags" and "libraries", and ends with finish_parallel.
#
#   simulator_build SOURCE...           builds it
#   check_simulator ARG...              it passes. Otherwise the mutants prove nothing, since each of them is "found"
#   check_mutant PATCH REGEX ARG...     with that patch, the simulator exits with 1, and a line of its output matches
. "$top/tests/harness/parallel.sh"
flags=() libraries=()
original=$scratch/original
compiler=$("$top/tools/compiler")

simulator_compile() { # DIRECTORY SOURCE...: links these and the objects that are there already
        (cd "$1" && printf '%s\0' "${@:2}" |
                xargs -0 -n 1 -P "$(nproc)" "$compiler" -std=gnu23 -D_GNU_SOURCE -O2 -ffunction-sections -I"$original" "${flags[@]}" -c &&
                "$compiler" -Wl,--gc-sections -o simulator ./*.o "${libraries[@]}")
}

simulator_build() {
        # The linker drops the functions that read files, and with them the need for the configured paths.
        install -D /dev/null "$original/config.h"
        simulator_compile "$original" "$@" || die "the simulator does not compile"
}

check_simulator() {
        in_parallel adopt "$original/simulator" "$@"
}

mutant_is_found() { # PATCH REGEX ARG...
        local name changed file
        name=$(basename "$1" .patch)
        mapfile -t changed < <(sed -n 's,^+++ b/,,p' "$1")
        cp "$original"/*.o "$scratch"
        for file in "${changed[@]}"; do
                install -D -m 0644 "$top/$file" "$scratch/$file"
        done
        patch -s -p1 -d "$scratch" -i "$1" || die "$name cannot be applied"
        simulator_compile "$scratch" "${changed[@]}" || die "$name does not compile"
        check_fails "$name is found" 1 "$2" "$scratch/simulator" "${@:3}"
}

check_mutant() {
        in_parallel mutant_is_found "$@"
}
