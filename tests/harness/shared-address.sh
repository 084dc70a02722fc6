# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Several hosts on one multicast address, and the node g1 with Debian's agent. Host hN runs webN.
#
#   virtd_hosts_up NUMBER          boots them with fence_virtd, and sets $hosts
#   swap_hosts                     imports and swaps on each
#   connect_hosts                  makes a corosync cluster of them
#   hosts_are_ready                succeeds when every executor is, and with connect_hosts sees all others
#   outcome HOST DOMAIN CMD...     runs a fence, and prints "fenced", "failed", or "false" if it succeeds while the QEMU runs
. "$(dirname "${BASH_SOURCE[0]}")/cluster.sh"
. "$top/tests/harness/swap.sh"

corosync_realtime=no

virtd_hosts_up() {
        local n
        hosts=() are_connected=no
        boot g1
        for ((n = 1; n <= $1; n++)); do
                hosts+=("h$n")
                host_up "h$n"
                libvirt_up "h$n"
                domain_start "h$n" "web$n"
        done
        head -c 4096 /dev/urandom | share_key $xvm_key g1 "${hosts[@]}"
        for n in "${hosts[@]}"; do
                virtd_up "$n" multicast "key_file = \"$xvm_key\"; interface = \"eth0\";" 2>/dev/null
        done
}

hosts_are_ready() {
        local name
        for name in "${hosts[@]}"; do
                status_is "$name" '^Ready' || return
                [[ $are_connected = no || $(host "$name" fence-virtctl host | grep -v "^$name " | grep -cE '^h[0-9] +[0-9]+ +up') = $((${#hosts[@]} - 1)) ]] || return
        done
}

swap_hosts() {
        local name
        for name in "${hosts[@]}"; do
                swap "$name" 2>/dev/null || die "the swap fails on $name"
        done
        wait_until 60 hosts_are_ready || die "the hosts are not ready"
}

connect_hosts() {
        local name
        corosync_up "${hosts[@]}"
        for name in "${hosts[@]}"; do
                host "$name" sh -c 'systemctl -q enable corosync && systemctl -q enable --now fence-virt-cluster.socket' 2>/dev/null
        done
        are_connected=yes
        wait_until 90 hosts_are_ready || die "the hosts do not connect"
}

outcome() {
        local pid
        pid=$(qemu_pid "$1" "$2") || return
        if ! "${@:3}" >&2; then
                echo failed
        elif qemu_gone "$1" "$pid"; then
                echo fenced
        else
                echo false
        fi
}
