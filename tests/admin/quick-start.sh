# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for typing the README's quick start for two hosts, with the package of tools/package.
#
# kvm1 and kvm2 begin with libvirt and a running Linux guest each, web1 and web2, and have neither fence-virt nor corosync. These guests are
# too small for pcs, so their Pacemaker runs on the lab hosts node1 and node2, which run each request through the agent in their guest.
. "$(dirname "${BASH_SOURCE[0]}")/../package/lib.sh"
. "$top/tests/guest/lib.sh"
. "$top/tests/harness/cluster.sh"
. "$top/tests/harness/bmc.sh"
. "$top/tests/harness/ssh.sh"

corosync_realtime=no

commands() { # NUMBER: the lines of that block of the section
        awk -v block="$1" '/^## / { here = /two hosts$/ } here && /^```/ { n++; next } here && n == 2 * block - 1' "$top/README.md"
}

# Reads lines with a prompt. A command that asks for a password gets that of the BMCs.
type_in() {
        local at command h before=$n_passed
        while read -r at command; do
                [ "$at" != 'all#' ] || at='kvm1 kvm2'
                for h in ${at%#}; do
                        host "$h" sh -c "cd /root && $command" <<<secret >"$scratch/output" 2>&1 ||
                                die "$h# $command: $(tail -n 3 "$scratch/output")"
                        tee -a "$scratch/printed" <"$scratch/output" >&2
                        pass "$h# $command"
                done
        done
        [ "$n_passed" != "$before" ] || die "the README lacks a block of commands"
}

hosts_up() {
        local n
        guests_image
        for n in 1 2; do
                boot kvm$n
                guests_on kvm$n
                host kvm$n systemctl -q enable libvirtd.service >&2
                guest_define kvm$n web$n idle-channel # which gives it a controller, as the guest agent of virt-install does
                corosync_remove kvm$n
                put kvm$n /etc/apt/apt.conf.d/yes <<<'APT::Get::Assume-Yes "true";'
                put kvm$n /root/fence-virt-host_1.deb <"$(echo "$packages"/fence-virt-host_*.deb)"
                bare_up node$n
        done
        guest_boot web1 web2
        ssh_up kvm1 kvm2 node1 node2
}

# Pacemaker gives the agent its options on standard input.
relay_agent() { # NUMBER
        put "node$1" /usr/sbin/fence_virt <<END
#!/bin/sh
options=\$(cat)
case \$options in
*action=metadata* | *action=validate-all* | '') echo "\$options" | /usr/local/sbin/fence_virt "\$@" ;;
*) ssh kvm$1 "python3 '$top/tests/guest/console.py' /run/guests/console/web$1 90 'echo \$(echo "\$options" | base64 -w 0) | base64 -d | fence_virt'" ;;
esac
END
}

nodes_up() {
        local line
        pacemaker_up node1 node2
        relay_agent 1
        relay_agent 2
        { grep '^pcs stonith create' "$top/README.md" | sed 's/^/node1# /' && commands 2; } >"$scratch/pcs"
        while read -r _ line; do
                check "add prints: $line" grep -xF "  $line" "$scratch/printed"
        done <"$scratch/pcs"
        type_in <"$scratch/pcs"
        wait_until 60 device_is node1 fence-web Started || die "the fence device does not start: $(host node1 crm_mon -1)"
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

bring_back() { # NUMBER
        power_return "kvm$1"
        wait_until 90 sees "kvm$1" "kvm$((3 - $1))" || die "kvm$1 does not rejoin"
        host "kvm$1" systemctl start sink.socket
        wait_until 60 host "kvm$1" virsh start "web$1" || die "web$1 does not start"
        guest_ready "web$1"
        lab boot "node$1" >&2
        host "node$1" systemctl start corosync pacemaker
        wait_until 120 online "node$1" 2 || die "node$1 does not rejoin"
}
