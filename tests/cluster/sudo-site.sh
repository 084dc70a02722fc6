# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for a site with BMCs whose administrator, deploy, has sudo; on top of site.sh. That user types the manual's commands.
#
#   install_two_hosts              prepares kvm1 and kvm2, which are not connected yet
#   add_group_and_bmcs             once they are, gives them the group web with a key, and their power devices
#   install_kvm3                   prepares a new machine of that name
#   as_deploy HOST COMMAND         runs a shell command with sudo
#   refused NAME REGEX ARGUMENTS   checks that "connect ARGUMENTS" on kvm1 fails for that reason, and changes no host
#   state                          prints the checksums of all hosts' files
#   is_complete HOST...            these hosts are ready, and the loss of each one ends with a power-off
. "$(dirname "${BASH_SOURCE[0]}")/site.sh"
. "$top/tests/harness/bmc.sh"

# root cannot log in. Only the user has a key.
admit_deploy() { # HOST...
        local h
        for h; do
                printf 'PermitRootLogin no\nPasswordAuthentication no\n' | put "$h" /etc/ssh/sshd_config.d/site.conf
                put "$h" /etc/sudoers.d/deploy <<<'deploy ALL=(ALL) NOPASSWD: ALL'
                host "$h" sh -ec 'useradd -m -p "*" deploy; mv /root/.ssh ~deploy; chown -R deploy: ~deploy; systemctl reload ssh'
        done
}

as_deploy() { # HOST COMMAND
        host "$1" runuser -u deploy -- sudo -n sh -c "$2"
}

type_command() { as_deploy "$@" <<<secret; }

state() {
        local h
        for h in kvm1 kvm2 kvm3; do
                host $h sh -c 'find /etc/corosync /etc/fence-virt -type f | sort | xargs sha256sum; systemctl is-active corosync' 2>&1
        done
}

refused() { # NAME REGEX ARGUMENTS
        local before
        before=$(state)
        check_fails "$1: refused" 1 "$2.* Nothing was changed" on_one_line as_deploy kvm1 "fence-virtctl connect $3"
        check_equal "$1: no host is changed" "$before" "$(state)"
}

install_kvm3() {
        local h
        host_up kvm3
        libvirt_up kvm3
        host kvm3 systemctl -q enable libvirtd.service 2>/dev/null
        bmc_uuid kvm3 | put kvm3 /etc/fence-virt/system-uuid
        ssh_up kvm3
        admit_deploy kvm3
        for h in kvm1 kvm2 kvm3; do
                sed -i '/ kvm3$/d; / bmc3$/d' "$(root_of $h)/etc/hosts"
                printf '%s\n' "$(address kvm3) kvm3" "$(bmc_address kvm3) bmc3" >>"$(root_of $h)/etc/hosts"
                host $h sh -c 'rm -f ~deploy/.ssh/known_hosts; ip neigh flush all'
        done
        printf '%s\n' "$(address kvm1) kvm1" "$(address kvm2) kvm2" >>"$(root_of kvm3)/etc/hosts"
}

is_complete() { # HOST...
        local h
        hosts_agree '^0 Ready' "$@" || return
        for h; do
                jq -e '[.problems[].id, .hosts[].if_lost] - ["power-device-untested"] | unique == ["power-off"]' "$scratch/$h.json" && continue
                jq -c --arg host "$h" '[$host, .hosts[].if_lost, (.problems[] | select(.id != "power-device-untested"))]' "$scratch/$h.json"
                return 1
        done
}

install_two_hosts() {
        local h
        machine_up 1 2
        ssh_up kvm1 kvm2
        bmc_up kvm1 kvm2
        admit_deploy kvm1 kvm2
        for h in kvm1 kvm2; do
                bmc_uuid $h | put $h /etc/fence-virt/system-uuid
                printf '[Power]\nTurnSec=20\n' | put $h /etc/fence-virt/fence-virt.conf.d/site.conf
        done
}

add_group_and_bmcs() {
        local h
        for h in kvm1 kvm2; do
                host $h systemctl -q enable --now fence-virt-listen@tcp.socket
        done
        check "the caller of sudo changes all hosts" as_deploy kvm1 \
                'fence-virtctl key new web --all-hosts && fence-virtctl add web web1=node1 web2=node2 --key=web --all-hosts'
        for h in kvm1 kvm2; do
                check "the BMC of $h is set up from kvm1" as_deploy kvm1 \
                        "fence-virtctl host $h power --all-hosts --may-power-off fence_ipmilan ip=$(bmc_address $h) username=fence lanplus=1" <<<secret
        done
}
