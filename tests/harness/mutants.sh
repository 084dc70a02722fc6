# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash disable=SC2154 # tests/lib.sh sets "top" and "scratch"
# Builds a simulator and its mutants. The script sets the arrays "flags" and "libraries".
#
#   simulator_build SOURCE...           builds $scratch/simulator
#   check_mutant PATCH REGEX ARG...     with that patch, the simulator exits with 1, and a line of its output matches
flags=() libraries=()

simulator_compile() { # DIRECTORY SOURCE...: links these and the objects that are there already
        (cd "$1" && cc -std=gnu17 -D_GNU_SOURCE -O2 -ffunction-sections -I"$scratch" "${flags[@]}" -c "${@:2}" &&
                cc -Wl,--gc-sections -o simulator ./*.o "${libraries[@]}")
}

simulator_build() {
        # The linker drops the functions that read files, and with them the need for the configured paths.
        : >"$scratch/config.h"
        simulator_compile "$scratch" "$@" || die "the simulator does not compile"
}

check_mutant() {
        local name changed
        name=$(basename "$1" .patch)
        mapfile -t changed < <(sed -n 's,^+++ b/,,p' "$1")
        mkdir "$scratch/$name"
        cp "$scratch"/*.o "$scratch/$name"
        (cd "$top" && cp --parents "${changed[@]}" "$scratch/$name")
        patch -s -p1 -d "$scratch/$name" -i "$1" || die "$name cannot be applied"
        simulator_compile "$scratch/$name" "${changed[@]}" || die "$name does not compile"
        check_fails "$name is found" 1 "$2" "$scratch/$name/simulator" "${@:3}"
}
