# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Debian's corosync and Pacemaker inside the guests web1 and web2, as node1 and node2, on top of tests/guest/lib.sh.
#
#   nodes_configure NETWORK TOKEN   writes corosync.conf, in which node N has the address NETWORK followed by N. TOKEN: milliseconds
#   ${node_files[@]}               what the image of the guests needs
#   node_start N                   starts the cluster in a guest that has its address
#   await NAME GUEST CONDITION     a check that waits for the shell command CONDITION there, and ends the script if it fails
#   printed_device HOST            makes the group, and prints the parameters of the fence device that "add" prints
#   device_xml PARAMETERS [AGENT]  prints that device for the CIB [fence_virt]
declare -F guest_run >/dev/null || . "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
guest_memory=640
export GUEST_SECONDS=400

# shellcheck disable=SC2034 # for the scripts
node_files=(/usr/sbin/{corosync,corosync-quorumtool,pacemakerd,cibadmin,crm_mon,stonith_admin} /usr/lib/pacemaker/pacemaker-*
        /usr/share/pacemaker/*.{rng,xsl} /usr/lib/ocf/resource.d/{pacemaker/Dummy,heartbeat/.ocf-shellfuncs} /usr/lib/ocf/lib/heartbeat/ocf-*
        "$scratch/corosync.conf=/etc/corosync/corosync.conf")

nodes_configure() {
        {
                printf '%s\n' 'totem {' 'version: 2' 'cluster_name: web' 'transport: udpu' "token: $2" '}' 'nodelist {'
                printf 'node {\nname: node%d\nnodeid: %d\nring0_addr: %s\n}\n' 1 1 "${1}1" 2 2 "${1}2"
                printf '%s\n' '}' 'system {' 'sched_rr: no' '}' 'quorum {' 'provider: corosync_votequorum' 'two_node: 1' '}'
        } >"$scratch/corosync.conf"
}

node_start() {
        guest_run "web$1" "set -e
                hostname node$1
                printf '%s\n' root:x:0:0::/root:/bin/sh hacluster:x:100:100::/:/bin/false >/etc/passwd
                printf '%s\n' root:x:0: haclient:x:100: >/etc/group
                mkdir -p /dev/shm /var/lib/corosync /var/log/pacemaker /var/lib/pacemaker/cib /var/lib/pacemaker/cores /var/lib/pacemaker/pengine
                chown -R hacluster:haclient /var/log/pacemaker /var/lib/pacemaker
                mount -t tmpfs shm /dev/shm
                ln -s /run /var/run
                setsid corosync -f >/var/log/corosync.log 2>&1 &
                setsid sh -c 'until corosync-quorumtool -s; do sleep 2; done; exec pacemakerd' >/var/log/pacemakerd.log 2>&1 &" ||
                die "node$1 does not start"
}

# Polls inside the guest, where each crm_mon takes a second or more.
await() {
        guest_run "$2" "end=\$((\$(date +%s) + 300)); until $3; do [ \$(date +%s) -lt \$end ] || exit 1; sleep 3; done" >/dev/null 2>&1 && {
                pass "$1"
                return
        }
        GUEST_SECONDS=60 guest_run "$2" "tail -n 5 /var/log/*.log; grep -E 'error|warning|crit' /var/log/pacemaker/pacemaker.log | tail -n 30
                crm_mon -1" >&2
        die "not true within 300 s: $1"
}

printed_device() {
        host "$1" fence-virtctl add web web1=node1 web2=node2 | sed -n 's/^  pcs stonith create fence-web fence_virt \(.*\) meta .*/\1/p'
}

device_xml() {
        echo "<primitive id='fence-web' class='stonith' type='${2:-fence_virt}'><instance_attributes id='fence-web-a'>"
        sed -E "s|([a-z_]+)=([^ ]+)|<nvpair id='\1' name='\1' value='\2'/>|g" <<<"$1"
        echo "</instance_attributes></primitive>"
}
