# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# A site that is on call, on top of site.sh: kvm1 and kvm2, each with a BMC that the other may use, and the group web with a key.
#
#   on_call_site_up
#   request HOST ACTION [OPTION...]   sends a request with the group's key to that host
#   keep_fencing HOST DOMAIN       in the background, repeats a reboot until it succeeds, as Pacemaker does; then creates $scratch/fenced
. "$(dirname "${BASH_SOURCE[0]}")/site.sh"
. "$top/tests/harness/bmc.sh"

on_call_site_up() {
        local n
        machine_up 1 2
        bmc_up kvm1 kvm2
        ssh_up kvm1 kvm2
        for n in 1 2; do
                migrations_up kvm$n
                bmc_uuid kvm$n | put kvm$n /etc/fence-virt/system-uuid
                host kvm$n systemctl -q enable --now fence-virt-listen@tcp.socket
        done
        ctl kvm1 connect kvm1 kvm2 >&2 || die "no site"
        ctl kvm1 key new web --all-hosts >&2 || die "no key"
        ctl kvm1 add web web1=node1 web2=node2 --key=web --all-hosts >&2 || die "no group"
        for n in 1 2; do
                ctl kvm1 host kvm$n power --all-hosts --may-power-off fence_ipmilan lanplus=1 cipher=3 "ip=$(bmc_address kvm$n)" username=fence \
                        <<<secret >&2 || die "no power device for kvm$n"
        done
        wait_until 90 hosts_agree '^0 Ready' kvm1 kvm2 || die "the site is not ready"
}

request() {
        host "$1" fence_virt -T 127.0.0.1 -k /etc/fence-virt/keys/web.key -o "${@:2}"
}

keep_fencing() {
        rm -f "$scratch/fenced"
        {
                until request "$1" reboot -n "$2" -t 60 >/dev/null 2>&1; do
                        [ -d "$scratch" ] || exit
                        sleep 1
                done
                touch "$scratch/fenced"
        } &
        at_exit kill $!
}
