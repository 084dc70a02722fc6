# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for corosync and Pacemaker clusters, on top of tests/lib.sh.
#
#   corosync_up HOST...            forms a corosync cluster with a shared key. With corosync_realtime=no, corosync runs without
#                                  real-time priority [yes]. corosync_quorum: an extra line for the quorum section
#   has_left HOST NODE             HOST no longer sees the node in its cluster
#   pacemaker_up HOST...           forms a Pacemaker cluster with our agent installed
#   power_switch_up HOST...        Pacemaker there can cut their power, as long as the file $scratch/power exists. If that file
#                                  is not empty, the switch reports success without acting
#   power_device_up HOST...        the same device, for a caller that serves /run/power-request itself
#   null_device_up HOST...         a device that reports success and does nothing
#   device_is HOST ID STATE        the fence device has this state on HOST: "Started", "Stopped"...
#   three_hosts_up MEMBER...       boots h1 to h3 with libvirt, corosync and that group; serve_node connects them, and lets the client "node" ask h1
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

corosync_conf() { # HOST...
        local node id=0
        printf '%s\n' 'totem {' 'version: 2' 'cluster_name: lab' 'transport: udpu' '}' 'nodelist {'
        for node in "$@"; do
                printf '%s\n' 'node {' "name: $node" "nodeid: $((++id))" "ring0_addr: $(address "$node")" '}'
        done
        printf '%s\n' '}' 'system {' "sched_rr: ${corosync_realtime:-yes}" '}' 'quorum {' 'provider: corosync_votequorum' "two_node: $(($# == 2))" \
                ${corosync_quorum:+"$corosync_quorum"} '}'
}

corosync_up() {
        local node
        head -c 128 /dev/urandom >"$scratch/authkey"
        for node in "$@"; do
                corosync_conf "$@" | put "$node" /etc/corosync/corosync.conf
                put "$node" /etc/corosync/authkey <"$scratch/authkey"
                host "$node" chmod 0400 /etc/corosync/authkey
                host "$node" timeout 60 systemctl start corosync || die "corosync does not start on $node"
        done
}

has_left() {
        local members
        members=$(host "$1" corosync-quorumtool -l)
        [[ $members = *"(local)"* ]] && not grep -qw "$2" <<<"$members"
}

pacemaker_up() {
        local node
        for node in "$@"; do
                put "$node" /usr/sbin/fence_virt <"$BUILD/src/agent/fence_virt"
                corosync_conf "$@" | put "$node" /etc/corosync/corosync.conf
                host "$node" systemctl daemon-reload
                host "$node" timeout 60 systemctl start --no-block corosync pacemaker
        done
        for node in "$@"; do
                wait_until 120 online "$node" "$#" || die "no cluster on $node: $(host "$node" crm_mon -1 2>&1 | tail -n 5)"
        done
}

# A lab host sees the load of the whole machine, and a Pacemaker under load runs one action at a time.
ignore_machine_load() { # NODE
        host "$1" crm_attribute --name load-threshold --update 10000%
}

# The agent writes a request file, and the switch, which runs outside the hosts, executes it.
power_switch_up() {
        power_switch "$@" &
        at_exit kill $!
        power_device_up "$@"
}

null_device_up() {
        host "$1" cibadmin -C -o resources -X "<primitive id='placeholder' class='stonith' type='null'>
                <instance_attributes id='null-a'><nvpair id='null-h' name='hostlist' value='$*'/></instance_attributes></primitive>"
        wait_until 60 host "$1" sh -c 'crm_mon -1 | grep -E "null\):\s+Started"' || die "the null device does not start"
}

power_device_up() {
        local node
        for node in "$@"; do
                put "$node" /usr/sbin/fence_power <"$top/tests/harness/fence_power"
                host "$node" chmod 0755 /usr/sbin/fence_power
                put "$node" /etc/power-switch </dev/null
                allow_power_agent "$node"
        done
        host "$1" cibadmin -C -o resources -X "<primitive id='power' class='stonith' type='fence_power'>
                <instance_attributes id='power-a'><nvpair id='power-h' name='pcmk_host_list' value='$*'/></instance_attributes></primitive>"
        wait_until 60 power_works "$1" || die "the power switch does not start"
}

allow_power_agent() { # HOST
        printf '[Cluster]\nPowerAgents=fence_power\n' | put "$1" /etc/fence-virt/fence-virt.conf.d/power.conf
        host "$1" systemctl try-reload-or-restart fence-virt-exec.service
}

power_works() {
        host "$1" crm_mon -1 | grep -E 'fence_power\):\s+Started'
}

power_switch() { # HOST...
        local node target
        while sleep 0.1; do
                for node in "$@"; do
                        if ! [ -e "$scratch/power" ] || ! read -r target <"$(root_of "$node")/run/power-request"; then
                                continue
                        fi
                        rm "$(root_of "$node")/run/power-request"
                        [ -s "$scratch/power" ] || lab kill "$target"
                        touch "$(root_of "$node")/run/power-done"
                done
        done 2>/dev/null
}

online() { # HOST NUMBER
        [ "$(host "$1" crm_mon -1 | sed -n 's/.* Online: \[ \(.*\) \]/\1/p' | wc -w)" = "$2" ]
}

device_is() {
        host "$1" crm_mon -1 | grep -E "\* $2\s+\(stonith:fence_(virt|xvm)\):\s+$3"
}

three_hosts_up() {
        local h
        for h in h1 h2 h3; do
                host_up $h
                libvirt_up $h
                printf '[Group]\nMembers=%s\nSources=key:default\n' "$*" | put $h /etc/fence-virt/groups.d/web.conf
        done
        corosync_up h1 h2 h3
}

serve_node() {
        local h
        for h in h1 h2 h3; do
                host $h systemctl start fence-virt-cluster.socket
        done
        host h1 systemctl start fence-virt-listen@tcp.socket
        bare_up node
        give_key h1 node
}
