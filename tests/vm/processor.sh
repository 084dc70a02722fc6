# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Builds everything for the processor that the script is named after, and runs the unit tests, golden vectors and fuzz corpora under qemu-user.
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

arch=$(basename "$0")
dir=$top/build-check/$arch

# qemu-user 7.2 lacks SO_PEEK_OFF, which these programs need.
unsupported_programs='listen-channel|listen-dial'
# It also lacks IP_MULTICAST_IF and PR_SET_CHILD_SUBREAPER, and drops surplus descriptors of a message without MSG_CTRUNC.
unsupported_cases='datagram::comes_from_the_address_that_it_names|worker::dies_with_its_executor|bus_filter::a_call_has_the_descriptors_that_belong_to_it'

cross() {
        "$top/tools/cross" "$arch" "$@"
}

results() {
        local names
        mapfile -t names < <(meson test -C "$dir" --no-rebuild --list --suite unit --suite corpus | sed -n 's,.* / ,,p' | grep -vxE "$unsupported_programs")
        # One program at a time: emulation is slow, and the tests have time limits.
        cross meson test -C "$dir" --setup default --no-rebuild --timeout-multiplier 40 --num-processes 1 "${names[@]}" >&2
        "$top/tools/check.d/results-to-lines" "$dir/meson-logs/testlog-default.json" | grep -vE "$unsupported_cases"
}

file=$(cross) || die "no libraries for $arch"
[ -e "$dir/build.ninja" ] ||
        cross meson setup "$dir" "$top" --cross-file "$file" -Dwerror=true -D{corosync,amqp,ovirt,delegate,tests}=enabled -D{man,static-agent}=disabled \
                -Doptimization=0 -Ddebug=false >&2 || die "cannot configure the build"
cross ninja -C "$dir" >&2 || die "it does not build"
rm -f "$dir/meson-logs/testlog-default.json"
adopt results
finish
