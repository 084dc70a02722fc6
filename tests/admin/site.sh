# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# The example site of the README and the guides, before anything is typed. The packages of tools/package are in /root.
#
# The hosts have libvirt, and neither fence-virt nor corosync. The Linux guests web1 and web2 are too small for pcs, so their Pacemaker runs on the
# lab hosts node1 and node2, which run each request through the agent in their guest.
. "$(dirname "${BASH_SOURCE[0]}")/../package/lib.sh"
. "$top/tests/guest/lib.sh"
. "$top/tests/harness/cluster.sh"
. "$top/tests/harness/bmc.sh"
. "$top/tests/harness/ssh.sh"
. "$top/tests/harness/manual.sh"

corosync_realtime=no

give_packages() { # MACHINE
        local name
        put "$1" /etc/apt/apt.conf.d/yes <<<'APT::Get::Assume-Yes "true";'
        for name in host agent cockpit; do
                put "$1" "/root/fence-virt-${name}_1.deb" <"$(echo "$packages/fence-virt-$name"_*.deb)"
        done
}

# A host as the distribution installs it.
plain_host_up() { # HOST
        boot "$1"
        guests_on "$1"
        host "$1" sh -c 'systemctl -q enable libvirtd.service && systemctl -q add-wants sockets.target sink.socket' >&2
        corosync_remove "$1"
        give_packages "$1"
}

machines_up() { # HOST...
        local machine
        guests_image
        for machine; do
                plain_host_up "$machine"
        done
        for machine in node1 node2; do
                boot $machine
                give_packages $machine
        done
        ssh_up "$@" node1 node2
}

site_up() { # HOST-OF-WEB1 HOST-OF-WEB2
        # shellcheck disable=SC2046
        machines_up $(printf '%s\n' "$@" | uniq)
        guest_define "$1" web1 idle-channel # which gives it a controller, as the guest agent of virt-install does
        guest_define "$2" web2 idle-channel
        guest_boot web1 web2
}

site_bmcs_up() {
        local h
        bmc_up kvm1 kvm2
        for h in kvm1 kvm2; do
                bmc_uuid $h | put $h /etc/fence-virt/system-uuid # lab hosts have no SMBIOS tables of their own
                printf '%s\n' "$(bmc_address kvm1) bmc1" "$(bmc_address kvm2) bmc2 pdu" >>"$(root_of $h)/etc/hosts"
        done
}

# Pacemaker gives the agent its options on standard input. A guest's console takes one command at a time.
relay_agent() { # NUMBER
        install "$BUILD/src/agent/fence_virt" "$(root_of "node$1")/opt"
        put "node$1" /usr/sbin/fence_virt <<END
#!/bin/sh
options=\$([ \$# != 0 ] || cat)
case \$*\$options in
*metadata* | *validate-all*) echo "\$options" | /opt/fence_virt "\$@" ;;
*) flock /run/console.lock ssh -n ${guest_host[web$1]} \\
        "python3 '$top/tests/guest/console.py' /run/guests/console/web$1 90 'echo \$(echo "\$options" | base64 -w 0) | base64 -d | fence_virt \$*'" ;;
esac
END
}

nodes_up() {
        pacemaker_up node1 node2
        relay_agent 1
        relay_agent 2
}

readme_install() {
        local machine
        for machine in ${all_hosts:-kvm1 kvm2}; do
                check "$machine installs its package" type_command "$machine" "$(typed_command ../README.md '^apt install ./fence-virt-host')"
        done
        for machine in node1 node2; do
                check "$machine installs the agent" type_command $machine "$(typed_command ../README.md '^apt install ./fence-virt-agent')"
        done
}

readme_create_device() {
        follow setup.md 'The fence device' 1
        check "node1 creates the README's device" type_command node1 "$(typed_command ../README.md '^pcs stonith create')"
        follow setup.md 'The fence device' 2
}

# The steps of the quick start on the hosts, without the power devices.
quick_start_hosts_up() {
        follow several-hosts.md 'Quick start: two hosts'
        follow several-hosts.md 'Connecting the hosts'
        follow several-hosts.md 'Creating the group on every host'
}

# The steps of the quick start in the guests.
quick_start_nodes_up() {
        local line
        nodes_up
        line=$(typed_command ../README.md '^pcs stonith create')
        check "add prints: $line" grep -xF "  $line" "$scratch/printed"
        check "node1# $line" host node1 sh -c "$line"
        check "add prints the property" grep -xF "  $(typed_command several-hosts.md '^pcs property set stonith-max')" "$scratch/printed"
        follow several-hosts.md 'Keeping Pacemaker trying'
        wait_until 60 device_is node1 fence-web Started || die "the fence device does not start: $(host node1 crm_mon -1)"
        service_up
}

service_up() {
        host node1 pcs resource create service ocf:pacemaker:Dummy state=/run/service >&2 || die "Pacemaker takes no resource"
}

has_resource() { host "$1" test -e /run/service; }
sees() { host "$1" fence-virtctl host | grep -E "^$2 +[0-9]+ +up"; }

put_resource_on() { # NODE
        host "$1" cibadmin -R -o constraints -X "<constraints><rsc_location id='l' rsc='service' node='$1' score='100'/></constraints>"
        host "$1" timeout 90 crm_resource --wait || die "the nodes do not settle"
        check "control: the resource runs on $1" has_resource "$1"
        check "control: and not on the other node" not has_resource "node$((3 - ${1#node}))"
}

last_fence() { # HOST DOMAIN: its requester and transport
        host "$1" journalctl --sync
        host "$1" fence-virtctl history >&2
        host "$1" fence-virtctl history --json "$2" |
                jq -r --arg domain "$2" '[.records[] | select(.target == $domain and .action == "reboot")] | last | "\(.requester) \(.transport)"'
}

cut_power() { # NUMBER
        power_lose "kvm$1"
        lab kill "node$1"
}

start_guest() { # NUMBER
        wait_until 60 host "${guest_host[web$1]}" virsh start "web$1" || die "web$1 does not start"
}

# Boots the node once its guest has booted.
start_node() { # NUMBER
        guest_ready "web$1"
        lab boot "node$1" >&2
        host "node$1" systemctl start corosync pacemaker
        wait_until 120 online "node$1" 2 || die "node$1 does not rejoin"
}

bring_back() { # NUMBER
        power_return "kvm$1"
        wait_until 90 sees "kvm$1" "kvm$((3 - $1))" || die "kvm$1 does not rejoin"
        start_guest "$1"
        start_node "$1"
}
