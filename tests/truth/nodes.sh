# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash disable=SC2034,SC2154 # the variables are those of tests/truth/run
# The site of FOCUS=identity: two Linux guests and the client host are the nodes of one cluster, on a bridge that all hosts share. See mistakes.py.

bridges_up() { # HOST...
        local name
        for name in "$@"; do
                host "$name" sh -ec "ip link add lan address \$(cat /sys/class/net/eth0/address) type bridge mcast_snooping 0
                        ip addr flush dev eth0; ip link set eth0 master lan; ip addr add $(address "$name")/24 dev lan; ip link set lan up" ||
                        die "no bridge on $name"
        done
}

node_domain() { # NODE HOST DOMAIN FORM
        guest_define "$2" "$3" nic-lan
        vm_host[$3]=$2
        guests+=("$1=$(guest_uuid "$3")=$(image_of "$3")=$2=$4")
}

nodes_up() {
        local n home network
        network=$(address g)
        export SITE_NETWORK=${network%.*}
        guests_on "$SITE_OUTSIDER"
        for n in 1 2; do
                home=${hosts[(n - 1) % ${#hosts[@]}]}
                node_domain node$n "$home" web$n original
                node_domain node$n "$home" clone$n clone
                node_domain node$n "$SITE_OUTSIDER" web$n copy
        done
        {
                printf '%s\n' 'totem {' 'version: 2' 'cluster_name: web' 'transport: udpu' '}' 'system {' 'sched_rr: no' '}' 'nodelist {'
                printf 'node {\nname: %s\nnodeid: %d\nring0_addr: %s\n}\n' node1 1 "$SITE_NETWORK.201" node2 2 "$SITE_NETWORK.202" g 3 "$network"
                printf '}\n'
        } | put g /etc/corosync/corosync.conf
        host g timeout 60 systemctl start corosync || die "corosync does not start on g"
}
