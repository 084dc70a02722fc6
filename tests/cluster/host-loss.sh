# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for the loss of one of two hosts with BMCs, on top of lib.sh. kvm1 runs web1, and kvm2 runs web2.
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
. "$top/tests/harness/bmc.sh"

bmc_protocol=ipmi # or redfish

# The hosts are not connected yet. Lab hosts have no SMBIOS tables of their own.
bmc_site_up() {
        local n
        hosts_up kvm1 kvm2
        bmc_up kvm1 kvm2
        for n in 1 2; do
                [ $bmc_protocol = ipmi ] || redfish_up kvm$n
                bmc_uuid kvm$n | put kvm$n /etc/fence-virt/system-uuid
                domain_start kvm$n web$n "$(uuid $n)"
                host kvm$n virsh -q autostart web$n
                host kvm$n systemctl -q enable --now fence-virt-listen@tcp.socket
        done
}

set_power() { # HOST PEER OWNER-OF-THE-BMC [OPTION]
        local device=(fence_ipmilan lanplus=1 cipher=3)
        [ $bmc_protocol = ipmi ] || device=(fence_redfish ssl_insecure=1)
        echo secret | host "$1" fence-virtctl host "$2" power "${@:4}" "${device[@]}" "ip=$(bmc_address "$3")" username=fence
}

# Gives kvm1 outlet 1 of the PDU of kvm2.
set_pdu() { # OPTION...
        echo secret | host kvm1 fence-virtctl host kvm2 power "$@" fence_netio "ip=$(bmc_address kvm2)" username=fence plug=1
}

# Repeats a failed request, as Pacemaker does. Has the exit status of the last attempt.
fence() { # HOST DOMAIN [ATTEMPTS]
        local attempt rc
        for ((attempt = 0; attempt < ${3:-4}; attempt++)); do
                host "$1" fence_virt -T 127.0.0.1 -k /etc/fence-virt/keys/default.key -o reboot -n "$2" -t 60 && return
                rc=$?
        done
        return "$rc"
}

# Prints "unknown" if a log is missing, which fails in arithmetic as well as in a comparison.
n_offs() {
        local commands
        if ! commands=$(bmc_commands kvm1 && bmc_commands kvm2); then
                echo unknown
                return 2
        fi
        grep -c off <<<"$commands" || :
}

# With "off", the switch passes nothing between the hosts, but both keep their carrier.
forwarding() { # on|off
        local h
        for h in kvm1 kvm2; do
                bridge -n "$LAB_TAG-sw" link set dev p-$h isolated "$([ "$1" = on ] && echo off || echo on)"
        done
}

# Brings both hosts and guests back, and empties the BMCs' logs.
recover() {
        local n
        forwarding on
        for n in 1 2; do
                lab heal kvm$n
                has_power kvm$n || power_return kvm$n
        done
        for n in 1 2; do
                wait_until 120 state_is kvm$((3 - n)) up kvm$n || die "kvm$n does not see its peer"
                wait_until 60 qemu_pid kvm$n web$n || die "kvm$n does not start its guest"
        done
        for n in 1 2; do
                wait_until 60 host kvm$n fence-virtctl host kvm$((3 - n)) power || die "kvm$n does not trust its peer's BMC"
                : >"$bmc_dir/kvm$n/commands"
        done
}

if_lost_is() { host kvm1 fence-virtctl host --json | jq -e --arg outcome "$1" '.hosts[] | select(.name == "kvm2") | .if_lost == $outcome'; }
device_says() { { host kvm1 fence-virtctl host kvm2 power || :; } | grep -E "$1"; }
