# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash disable=SC2034,SC2154 # tests/lib.sh sets "top", and reads "quick_start"
# For the benchmarks, after tests/lib.sh. None of their domains has the shortcut of the tests.
#
#   target_define HOST NAME   defines a domain whose fence is timed, see define-domain; target_start HOST NAME also starts it
quick_start=

# The goal and the limit, as ratios to fence_virtd. That takes libvirt's word for a stopped domain. We examine its processes, log and disks twice: to
# authorize the request and choose the host that answers, and then under the domain's lock.
crashed_goal=1:3

target_define() {
        host "$1" "$top/tests/bench/define-domain" "$2" || die "cannot define $2 on $1"
}

target_start() {
        target_define "$@"
        host "$1" virsh -q start "$2" >/dev/null || die "cannot start $2 on $1"
}
