# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash disable=SC2154 # networks.sh sets "card_type" and "card_source"
# Cluster nodes that cost no emulation, on top of tests/harness/networks.sh and cluster.sh. A node is a lab host, or only a network
# namespace. Its frames and the bytes of its /dev/ttyS1 pass through the QEMU of a tiny domain. So the host and the other nodes see what
# they would see of a Linux guest: the domain's tap device, MAC address and channel, and silence as soon as QEMU has exited.
#
#   node_hosts_up KIND HOST...     boots the hosts, with a network of that kind
#   node_hosts_connect             "fence-virtctl connect" for all of them
#   node_up NODE                   boots a lab host, with our agent as /usr/sbin/fence_{virt,xvm}, and Debian's in /opt/debian
#   namespace_up NODE              a node that only answers on the network
#   node_card NODE N MAC [ADDRESS/LEN]   gives it the interface lanN, which is the card N of its domain
#   node_define HOST DOMAIN NODE [CARD...]   a domain for that node. A CARD is MAC or MAC@BRIDGE, or "none" [guest_mac DOMAIN]
#                                  $node_uuid replaces guest_uuid DOMAIN, and $node_channel_xml the port to the shared socket
#   node_start HOST DOMAIN         starts it
#   node_clone NODE HOST DOMAIN    the node, whose domain has stopped, runs on in this new one, with its MAC address
#   node_channel NODE              connects its /dev/ttyS1, once the domain runs. The node loses its power when that QEMU exits
#   web_up N HOST [node_up]        all of these: the running domain webN is nodeN, at 10.99.0.1N [namespace_up]
#   node_list N...                 prints NAME=ADDRESS for those
#   node_corosync NODE NAME=ADDRESS...   starts corosync there, with the file that node_corosync_conf NAME=ADDRESS... prints
#   namespace_corosync NODE OTHER  runs corosync in a namespace, with the file of the node OTHER. $! is its PID
#   await_member NODE ID           waits until the corosync of NODE has that node ID as a member
#   nodes_join NODE N...           runs the corosync of NODE's cluster on these nodes of web_up, too, and waits for them
#   await_members NODE N...        waits until its corosync hears these nodes
#   outlast_token                  waits until a stop is older than what corosync may have heard
#   nodes_pacemaker N...           starts corosync and Pacemaker on these nodes of web_up, and waits for the cluster
#   boot_again NAME                boots a host or a node once it has lost its power
#   node_rejoin N NUMBER           boots nodeN after its loss of power, and waits until that many nodes are online
#   in_node NODE CMD...            runs CMD in its network namespace
#   answers NODE ADDRESS           that address answers NODE
#   await_nodes NODE N...          waits until these nodes of web_up answer NODE
#   node_agent NODE ACTION [TARGET]   runs $agent_program [fence_virt] as Pacemaker does, with the parameters $device [node_names=1]
#   qemu_pids HOST...              prints the running domains with their PIDs
#   crash HOST DOMAIN              kills its QEMU
#   is_ready HOST                  its status succeeds
#   has_failure HOST REGEX         its status fails, and a line of the text matches
#   type_cure HOST                 runs the commands that its status prints for its failures, also at the end of a sentence
#   check_disputed NAME HOST CMD...   the agent CMD fails for what HOST has seen, and no domain of any host is killed or started
. "$(dirname "${BASH_SOURCE[0]}")/../guest/lib.sh"
. "$top/tests/harness/cluster.sh"
. "$top/tests/harness/networks.sh"
. "$top/tests/harness/ssh.sh"

corosync_realtime=no
wires=/var/lib/wires # on the hosts. It outlasts their reboots
node_hosts=()
boot_sector "$top/tests/harness/identity-serial.S" "$scratch/forwarder"
at_exit nodes_down

node_hosts_up() {
        local name
        for name in "${@:2}"; do
                host_up "$name"
                libvirt_up "$name"
                network_up "$name" "$1"
                mkdir "$LAB_DIR/$name/root$wires"
                node_hosts+=("$name")
        done
}

node_hosts_connect() {
        local name
        ssh_up "${node_hosts[@]}"
        for name in "${node_hosts[@]}"; do
                host "$name" systemctl -q enable libvirtd.service 2>/dev/null
        done
        host "${node_hosts[0]}" fence-virtctl connect "${node_hosts[@]}" >&2 || die "connect fails"
}

# Removes all nodes and hosts.
nodes_down() {
        local name
        # shellcheck disable=SC2046 # one word for each job
        kill $(jobs -pr) 2>/dev/null
        wait
        for name in "/run/netns/$LAB_TAG"-*; do
                [ ! -e "$scratch/namespace-${name#*"/$LAB_TAG-"}" ] || ip netns del "${name##*/}"
        done
        rm -f "$scratch"/namespace-*
        lab down-all --force
        node_hosts=()
}

node_up() {
        local agent
        boot "$1"
        in_node "$1" ip link set eth0 down # or it would answer for the node's cards on the lab's switch
        for agent in fence_virt fence_xvm; do
                install -D /usr/sbin/fence_virt "$(root_of "$1")/opt/debian/$agent"
                rm -f "$(root_of "$1")/usr/sbin/$agent"
                install "$BUILD/src/agent/fence_virt" "$(root_of "$1")/usr/sbin/$agent" || die "no agent in $BUILD"
        done
}

namespace_up() {
        touch "$scratch/namespace-$1"
        ip netns add "$LAB_TAG-$1" || die "no namespace for $1"
}

in_node() {
        nsenter --net="/run/netns/$LAB_TAG-$1" "${@:2}"
}

wire_paths() { # NAME
        local name
        for name in "${node_hosts[@]}"; do
                echo "$LAB_DIR/$name/root$wires/$1"
        done
}

node_card() {
        local paths
        mapfile -t paths < <(wire_paths "$1.$2")
        nsenter --net="/run/netns/$LAB_TAG-$1" python3 "$top/tests/harness/identity-wire.py" card "lan$2" "${paths[@]}" >&2 &
        wait_until 30 test -S "${paths[-1]}.tx" || die "$1 has no card"
        in_node "$1" ip link set "lan$2" address "$3" up
        [ -z "${4:-}" ] || in_node "$1" ip addr add "$4" dev "lan$2"
}

node_channel() {
        local paths root
        mapfile -t paths < <(wire_paths "$1.serial")
        root=$(root_of "$1")
        (
                python3 "$top/tests/harness/identity-wire.py" serial "$root" "${paths[@]}" &
                trap 'kill $!; exit' TERM
                wait $!
                lab kill "$1"
        ) >&2 &
        wait_until 30 test -L "$root/dev/ttyS1" || die "$1 has no channel"
}

# The model has no header for offloads, which the redirector would pass on.
node_card_xml() { # MAC[@BRIDGE]
        local type=$card_type source=$card_source
        [[ $1 != *@* ]] || type=bridge source="<source bridge='${1#*@}'/>"
        echo "<interface type='$type'><mac address='${1%@*}'/>$source<model type='ne2k_pci'/><rom enabled='no'/></interface>"
}

node_serial_xml() { # PORT PATH
        echo "<serial type='unix'><source mode='connect' path='$2'><reconnect enabled='yes' timeout='1'/>" \
                "<seclabel model='dac' relabel='no'/></source><target port='$1'/></serial>"
}

# QEMU names a filter's queue as the tap device sees it.
node_redirector_xml() { # NODE N
        printf "<arg value='%s'/>" \
                -chardev "socket,id=rx$2,path=$wires/$1.$2.rx" -object "filter-redirector,id=from$2,netdev=hostnet$2,queue=tx,outdev=rx$2" \
                -chardev "socket,id=tx$2,path=$wires/$1.$2.tx" -object "filter-redirector,id=to$2,netdev=hostnet$2,queue=rx,indev=tx$2"
}

node_define() {
        local cards=("${@:4}") devices arguments='' n
        [ $# != 3 ] || cards=("$(guest_mac "$2")")
        [ "${cards[0]}" != none ] || cards=()
        devices="<controller type='usb' model='none'/><memballoon model='none'/>"
        devices+=$(node_serial_xml 0 "$wires/$3.serial")${node_channel_xml:-$(node_serial_xml 1 /run/fence-virt/serial.sock)}
        for n in "${!cards[@]}"; do
                devices+=$(node_card_xml "${cards[n]}")
                arguments+=$(node_redirector_xml "$3" "$n")
        done
        quick_start="$quick_start<commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'>$arguments</commandline>" \
                domain_define "$1" "$2" "${node_uuid:-$(guest_uuid "$2")}" "$devices"
        dd if="$scratch/forwarder" of="$(root_of "$1")$domain_disk/$2.img" conv=notrunc status=none
}

node_start() { # HOST DOMAIN
        host "$1" virsh -q start "$2" >&2 || die "$2 does not start on $1"
}

node_clone() {
        in_node "$1" ip link set lan0 address "$(guest_mac "$3")"
        node_define "$2" "$3" "$1"
        node_start "$2" "$3"
}

web_up() {
        "${3:-namespace_up}" "node$1"
        node_card "node$1" 0 "$(guest_mac "web$1")" "10.99.0.1$1/24"
        node_define "$2" "web$1" "node$1"
        node_start "$2" "web$1"
        [ -z "${3:-}" ] || node_channel "node$1"
}

node_list() {
        local n
        for n; do
                echo "node$n=10.99.0.1$n"
        done
}

node_corosync_conf() {
        local pair id=0
        printf '%s\n' 'totem {' 'version: 2' 'cluster_name: web' "transport: ${node_transport:-udpu}" "token: ${node_token:-5000}" '}' 'nodelist {'
        for pair; do
                printf '%s\n' 'node {' "name: ${pair%=*}" "nodeid: $((++id))" "ring0_addr: ${pair#*=}" '}'
        done
        printf '%s\n' '}' 'system {' 'sched_rr: no' '}' 'quorum {' 'provider: corosync_votequorum' "two_node: $(($# == 2))" '}'
}

node_corosync() {
        node_corosync_conf "${@:2}" | put "$1" /etc/corosync/corosync.conf
        host "$1" systemctl reset-failed corosync 2>/dev/null # its start limit
        host "$1" timeout 60 systemctl restart corosync || die "corosync does not start on $1"
}

namespace_corosync() {
        local pid
        if pid=$(cat "$scratch/corosync-$1.pid" 2>/dev/null) && grep -qsF "$scratch/corosync-$1.conf" "/proc/$pid/cmdline"; then
                kill -KILL "$pid"
                wait "$pid"
        fi 2>/dev/null
        in_node "$1" ip link set lo up # a node that is alone sends the token to itself
        cp "$(root_of "$2")/etc/corosync/corosync.conf" "$scratch/corosync-$1.conf"
        # shellcheck disable=SC2016
        nsenter --net="/run/netns/$LAB_TAG-$1" unshare --mount sh -ec 'for dir in /run /dev/shm /var/lib/corosync; do mount -t tmpfs tmpfs $dir; done
                exec corosync -f -c "$0"' "$scratch/corosync-$1.conf" &>"$scratch/corosync-$1.log" &
        echo $! >"$scratch/corosync-$1.pid"
}

await_member() {
        wait_until 60 host "$1" sh -c "corosync-cmapctl -g runtime.members.$2.status | grep -q joined" || die "the node $2 does not join $1"
}

nodes_join() {
        local n
        for n in "${@:2}"; do
                if [ -e "$scratch/namespace-node$n" ]; then
                        namespace_corosync "node$n" "$1"
                else
                        put "node$n" /etc/corosync/corosync.conf <"$(root_of "$1")/etc/corosync/corosync.conf"
                        host "node$n" systemctl restart corosync || die "corosync does not start on node$n"
                fi
        done
        await_members "$@"
}

# A node stays a member for a while after it has fallen silent, and the statistics are up to 1.5 s old.
# shellcheck disable=SC2016 # the node expands them
hears() { # NODE ID...
        host "$1" sh -ec 'sleep 2
                since=$(corosync-cmapctl -m stats -g stats.srp.time_since_token_last_received)
                [ $((${since##* } & 0xffffffff)) -lt $0 ]
                for id; do corosync-cmapctl -g runtime.members.$id.status | grep -q joined; done' $((${node_token:-5000} / 3)) "${@:2}"
}

await_members() {
        wait_until 180 eval "hears $* && hears $*" && return
        tail -n 20 "$scratch"/corosync-*.log >&2
        die "the corosync of $1 does not hear the nodes ${*:2}"
}

outlast_token() {
        sleep 19 # the report rounds the age of a member up to 16 s
}

nodes_pacemaker() {
        local n nodes
        mapfile -t nodes < <(node_list "$@")
        for n; do
                node_corosync "node$n" "${nodes[@]}"
                host "node$n" systemctl start --no-block pacemaker
        done
        wait_until 120 online "node$1" $# || die "no cluster: $(host "node$1" crm_mon -1 2>&1 | tail -n 5)"
        ignore_machine_load "node$1"
}

boot_again() {
        wait_until 30 has_no_power "$1" || die "$1 has not lost its power"
        lab boot "$1" >&2 || die "$1 does not boot again"
}

node_rejoin() {
        boot_again "node$1"
        node_channel "node$1"
        host "node$1" systemctl start corosync pacemaker
        wait_until 120 online "node$1" "$2" || die "node$1 does not join again"
}

answers() {
        [[ $(in_node "$1" env LC_ALL=C timeout 0.5 bash -c ": </dev/tcp/$2/9" 2>&1) = *'Connection refused'* ]]
}

await_nodes() {
        local n
        for n in "${@:2}"; do
                wait_until 60 answers "$1" "10.99.0.1$n" || die "node$n does not answer $1"
        done
}

node_agent() {
        # shellcheck disable=SC2086 # one line for each word
        printf '%s\n' ${device-node_names=1} "action=$2" ${3:+"nodename=$3"} | host "$1" "${agent_program:-fence_virt}"
}

qemu_pids() {
        local name
        for name; do
                host "$name" sh -c 'cd /run/libvirt/qemu && grep -H . -- *.pid' | sed "/^driver/d; s/^/$name:/"
        done
}

crash() {
        local pid
        pid=$(qemu_pid "$1" "$2") && host "$1" kill -KILL "$pid" && wait_until 30 qemu_gone "$1" "$pid"
}

is_ready() {
        local text
        text=$(host "$1" fence-virtctl status --timeout=20) || ! echo "$text" | tr -s '\n ' ' '
}

has_failure() {
        local text rc=0
        text=$(host "$1" fence-virtctl status --timeout=20) || rc=$?
        tr -s '\n ' ' ' <<<"$text" | tee "$scratch/failure"
        [ $rc = 1 ] && grep -qE -- "$2" "$scratch/failure"
}

# A command that needs a decision is only in the text of the cure.
type_cure() {
        local text commands command
        text=$(host "$1" fence-virtctl status --timeout=20 | tee -a /dev/stderr)
        commands=$(host "$1" fence-virtctl status --timeout=20 --json | jq -r '.problems[] | select(.severity == "fail" and .follows_from == null) |
                .commands[], (.cure | capture("[Rr]un: (?<command>(fence-virtctl (add|remove)|virsh dumpxml) .*)").command)')
        [ -n "$commands" ] || ! echo "the status has no command" || return
        while IFS= read -r command; do
                grep -qF -- " $command" <<<"$text" || ! echo "the status does not print $command" || return
        done <<<"$commands"
        host "$1" bash -ec "$commands"
}

check_disputed() {
        local before
        before=$(qemu_pids "${node_hosts[@]}")
        check_refused "$1" "$2" 'disputed|wrong-node' "${@:3}"
        check_equal "$1: no domain is killed or started" "$before" "$(qemu_pids "${node_hosts[@]}")"
}
