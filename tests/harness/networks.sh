# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash disable=SC2154 # tests/guest/lib.sh sets "guest_host"
# The networks that real hosts give their guests, on top of tests/guest/lib.sh. Each is 10.99.0.0/24, and 10.99.0.1 is the guests' gateway.
#
#   network_up HOST KIND           after libvirt_up. From then on, the form nic-lan of guest_define and guest_card NAME give a card on it
#                                    bridge        a Linux bridge
#                                    uplinked      one that takes over eth0, so that all such hosts share it. hN has 10.99.0.N
#                                    nat           libvirt's NAT network, whose bridged packets bypass netfilter
#                                    nat_filtered  the same with br_netfilter, so that libvirt masquerades multicast
#                                    routed        libvirt's routed network, with br_netfilter
#                                    firewalld     libvirt's NAT network in firewalld's zone libvirt, with port 1229 opened
#                                    ovs           Open vSwitch, with its datapath in user space
#                                    ovn           OVN with its defaults, on that. Each card needs ovn_port HOST DOMAIN ADDRESS first
#                                    macvtap       macvtap, and a macvlan device for the host
#                                    router        a bridge without an address, from which a router leads to the host. No multicast
#   uplink_at_boot HOST            after "uplinked": each boot creates that bridge again
#   $network_host                  the host's address as its guests see it. Except with "router", that is on its interface lan
#   network_forwards HOST          succeeds when every port of lan has passed the spanning tree's delay
#   network_guests_up HOST KIND [FILE=PATH...]   guests_up with network_guests_image, network_up, and a key on HOST
#   network_guests_image [FILE=PATH...]   guests_image with Debian's agent as /opt/debian/fence_xvm, and what it needs for a key
#   guest_join NAME ADDRESS        gives a guest that has booted this address and the key
#   stranger_join HOST KIND NAME ADDRESS   a network namespace of HOST on that network, which is no domain
. "$top/tests/harness/swap.sh"

guests_key="a key of sixty-four bytes for the guests on the bridge, as text"

network_guests_image() {
        guests_image "$@" /usr/sbin/fence_virt=/opt/debian/fence_xvm /lib/*/lib{softokn3,freeblpriv3}.so
}

guest_card() {
        echo "<interface type='$card_type'><mac address='$(guest_mac "$1")'/>$card_source<model type='virtio'/><rom enabled='no'/></interface>"
}

libvirt_network_up() { # HOST MODE BR_NETFILTER
        put "$1" /run/lan.xml <<<"<network><name>lan</name><forward mode='$2'/><bridge name='lan'/><ip address='10.99.0.1' prefix='24'/></network>"
        host "$1" sh -ec "[ $3 = 0 ] || [ -d /proc/sys/net/bridge ] || modprobe br_netfilter
                [ ! -d /proc/sys/net/bridge ] || sysctl -qw net.bridge.bridge-nf-call-iptables=$3
                virsh -q 'net-define /run/lan.xml; net-start lan'"
        card_type=network card_source="<source network='lan'/>"
}

network_nat() { libvirt_network_up "$1" nat 0; }
network_nat_filtered() { libvirt_network_up "$1" nat 1; }
network_routed() { libvirt_network_up "$1" route 1; }

network_bridge() {
        host "$1" sh -ec 'ip link add lan address 52:54:00:00:00:07 type bridge; ip addr add 10.99.0.1/24 dev lan; ip link set lan up'
}

uplink_script() { # HOST
        echo "ip link add lan address 02:00:00:00:00:0${1#h} type bridge mcast_snooping 0; ip addr flush dev eth0
                ip link set eth0 master lan; ip addr add $(address "$1")/24 dev lan; ip addr add 10.99.0.${1#h}/24 dev lan; ip link set lan up"
}

network_uplinked() {
        host "$1" sh -ec "$(uplink_script "$1")"
}

uplink_at_boot() {
        uplink_script "$1" | put "$1" /root/uplink
        printf '%s\n' '[Unit]' 'Before=network.target corosync.service libvirtd.service' '[Service]' Type=oneshot 'ExecStart=sh -e /root/uplink' \
                '[Install]' WantedBy=multi-user.target | put "$1" /etc/systemd/system/uplink.service
        host "$1" systemctl -q enable uplink.service
}

network_firewalld() {
        firewalld_start "$1" && host "$1" systemctl restart libvirtd &&
                libvirt_network_up "$1" nat 0 &&
                host "$1" sh -ec 'firewall-cmd -q --zone=libvirt --add-port=1229/udp --add-port=1229/tcp
                        firewall-cmd --get-zone-of-interface=lan | grep -x libvirt'
}

network_ovs() {
        card_source="<source bridge='lan'/><virtualport type='openvswitch'/><driver name='qemu'><host csum='off'/></driver>"
        host "$1" sh -ec 'mkdir -p /run/openvswitch; ovsdb-tool create /run/ovs.db
                systemd-run -q ovsdb-server /run/ovs.db --remote=punix:/run/openvswitch/db.sock; ovs-vsctl --retry --no-wait init
                systemd-run -q ovs-vswitchd; ovs-vsctl add-br lan -- set bridge lan datapath_type=netdev
                ip addr add 10.99.0.1/24 dev lan; ip link set lan up'
}

# shellcheck disable=SC2016 # the host expands them
network_ovn() {
        network_ovs "$1" && host "$1" sh -ec 'mkdir -p /run/ovn /var/log/ovn
                for db in nb sb; do
                        ovsdb-tool create /run/ovn/$db.db /usr/share/ovn/ovn-$db.ovsschema
                        systemd-run -q ovsdb-server /run/ovn/$db.db --remote=punix:/run/ovn/ovn${db}_db.sock
                done
                ovs-vsctl set open . external_ids:system-id=host external_ids:ovn-remote=unix:/run/ovn/ovnsb_db.sock \
                        external_ids:ovn-encap-type=geneve external_ids:ovn-encap-ip=127.0.0.1 external_ids:ovn-bridge-datapath-type=netdev
                ovs-vsctl add-br br-int -- set bridge br-int datapath_type=netdev fail_mode=secure
                systemd-run -q ovn-northd; systemd-run -q ovn-controller' && wait_until 60 host "$1" ovn-nbctl ls-add lan
}

ovn_port() {
        local port
        port=$(guest_uuid "port of $2")
        card_source="<source bridge='br-int'/><virtualport type='openvswitch'><parameters interfaceid='$port'/></virtualport>"
        card_source+="<driver name='qemu'><host csum='off'/></driver>"
        host "$1" ovn-nbctl lsp-add lan "$port" -- lsp-set-addresses "$port" "$(guest_mac "$2") $3" || die "OVN takes no port for $2"
}

network_macvtap() {
        card_type=direct card_source="<source dev='eth0' mode='bridge'/>"
        host "$1" sh -ec "systemd-run -q python3 '$top/tests/harness/tap-nodes.py'
                ip link add lan link eth0 type macvlan mode bridge; ip addr add 10.99.0.1/24 dev lan; ip link set lan up"
}

network_router() {
        network_host=10.98.0.2
        host "$1" sh -ec 'ip link add lan type bridge; ip link set lan up; ip netns add router
                ip link add port type veth peer name inside netns router; ip link set port master lan up
                ip link add office type veth peer name outside netns router; ip addr add 10.98.0.2/24 dev office; ip link set office up
                ip -n router addr add 10.99.0.1/24 dev inside; ip -n router link set inside up
                ip -n router addr add 10.98.0.1/24 dev outside; ip -n router link set outside up
                ip netns exec router sysctl -qw net.ipv4.ip_forward=1; ip route add 10.99.0.0/24 via 10.98.0.1'
}

network_up() {
        # shellcheck disable=SC2034 # for the scripts
        network_host=10.99.0.1 card_type=bridge card_source="<source bridge='lan'/>"
        "network_$2" "$1" >&2 || die "no network $2 on $1"
}

network_forwards() {
        local ports
        ports=$(host "$1" bridge link) && not grep -E 'state (listening|learning)' <<<"$ports"
}

network_guests_up() {
        network_guests_image "${@:3}"
        host_up "$1"
        guests_on "$1"
        network_up "$1" "$2"
        share_key $xvm_key "$1" <<<"$guests_key"
}

guest_join() {
        guest_network "$1" "$2/24"
        guest_run "$1" "ip route add default via 10.99.0.1; mkdir -p /etc/cluster; umask 077; echo '$guests_key' >$xvm_key" || die "$1 takes no key"
        wait_until 30 network_forwards "${guest_host[$1]}" || die "the port of $1 does not forward"
}

stranger_join() {
        local card
        case $2 in
        ovs) card="ovs-vsctl add-port lan $3 -- set interface $3 type=internal" ;;
        macvtap) card="ip link add $3 link eth0 type macvlan mode bridge" ;;
        *) card="ip link add to-$3 type veth peer name $3; ip link set to-$3 master lan up" ;;
        esac
        host "$1" sh -ec "ip netns add $3; $card; ip link set $3 netns $3
                ip -n $3 addr add $4/24 dev $3; ip -n $3 link set $3 up; ip -n $3 route add default via 10.99.0.1" || die "$3 has no network"
        wait_until 30 network_forwards "$1" || die "the port of $3 does not forward"
}
