# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for sites that "fence-virtctl connect" sets up, on top of lib.sh. Host kvmN runs webN.
#
#   machine_up N...                boots and installs kvmN, and starts webN with a controller for a channel
#   change_address HOST ADDRESS    also in /etc/hosts of all hosts
#   verdict HOST                   prints the exit status and the first line of its status; its JSON is in $scratch/HOST.json,
#                                  where the problems of other hosts have the IDs that they have there
#   hosts_agree REGEX HOST...      they give the same verdict, which matches
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
. "$top/tests/harness/ssh.sh"
mkdir "$scratch/json"

machine_up() {
        local n
        for n; do
                host_up "kvm$n"
                libvirt_up "kvm$n"
                host "kvm$n" systemctl -q enable libvirtd.service 2>/dev/null
                domain_start "kvm$n" "web$n" "$(uuid "$n")" "<controller type='virtio-serial'/>"
        done
}

change_address() { # HOST ADDRESS
        local old file
        old=$(host "$1" ip -4 -br addr show eth0 | awk '{ sub("/.*", "", $3); print $3 }')
        host "$1" sh -c "ip addr del $old/24 dev eth0 && ip addr add $2/24 dev eth0"
        for file in "$LAB_DIR"/*/root/etc/hosts; do
                sed -i "s/^$old /$2 /" "$file"
        done
}

ctl() { # HOST ARGUMENT...
        host "$1" fence-virtctl "${@:2}"
}

verdict() {
        local rc=0
        ctl "$1" status --json --timeout=20 >"$scratch/printed.json" || rc=$?
        cat "$scratch/printed.json" >>"$scratch/json/status"
        jq '.problems[] |= (.id = (.host_id // .id))' "$scratch/printed.json" >"$scratch/$1.json"
        echo "$rc $(jq -r .summary "$scratch/$1.json")"
}

hosts_agree() {
        local h all
        all=$(for h in "${@:2}"; do verdict "$h"; done | sort -u)
        echo "${all//$'\n'/ | }"
        [[ $all != *$'\n'* && $all =~ $1 ]]
}

# Like check with wait_until, but a failure shows the last output.
eventually() { # NAME SECONDS CMD...
        wait_until "${@:2}" && pass "$1" && return
        check "$1" "${@:3}"
}
