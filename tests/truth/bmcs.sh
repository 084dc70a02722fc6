# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# The BMCs of FOCUS=power, for tests/truth/run.
#
#   bmcs_up HOST...          gives each host a BMC that bmcs.py can break. Call it before the executors start
#   may_power_off SEED HOST...   lets each host power off the others, through IPMI and Redfish alternately. /root/set-up-power repeats that
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
. "$top/tests/harness/bmc.sh"

bmcs_up() {
        local name other
        bmc_up "$@"
        for name; do
                : >"$bmc_dir/$name/lie"
                : >"$bmc_dir/$name/readings"
                : >"$bmc_dir/$name/refusals"
                echo 0 | tee "$bmc_dir/$name"/{delay,busy-at-off,busy-at-on} >"$bmc_dir/$name/busy-until"
                bmc_source=$top/tests/truth redfish_up "$name"
                bmc_uuid "$name" | put "$name" /etc/fence-virt/system-uuid
                for other; do
                        printf '%s\n' "$(address "$other") $other" "$(bmc_address "$other") bmc-$other"
                done >>"$(root_of "$name")/etc/hosts"
        done
        mv "$bmc_dir/chassis" "$bmc_dir/chassis.real"
        cp "$top/tests/truth/chassis" "$bmc_dir/chassis"
        export top bmc_dir
        export -f lab address bmc_number bmc_address bmc_cut bmc_heal bmc_lag power_lose power_return host_hang
}

knows_peers() { # HOST NUMBER
        [ "$(host "$1" fence-virtctl host | grep -cE '^[a-z]+ +[0-9]+ +up')" -ge "$2" ]
}

# Redfish does not verify certificates here, so that only the product can notice a swap.
may_power_off() {
        local name peer n=$1 agents=('fence_ipmilan lanplus=1 cipher=3' 'fence_redfish ssl_insecure=1')
        shift
        for name; do
                host "$name" systemctl -q enable libvirtd.service fence-virt-listen@tcp.socket
                [ "$PRODUCT" != cluster ] || host "$name" systemctl -q enable corosync.service 2>/dev/null
                wait_until 90 knows_peers "$name" $(($# - 1)) || die "$name does not find its peers"
        done
        for peer; do
                n=$((n + 1))
                for name; do
                        [ "$name" = "$peer" ] ||
                                echo "echo secret | fence-virtctl host $peer power --may-power-off ${agents[n % 2]} ip=bmc-$peer username=fence" \
                                        >>"$(root_of "$name")/root/set-up-power"
                done
        done
        for name; do
                host "$name" sh -e /root/set-up-power >"$scratch/power" 2>&1 || die "$name cannot use the BMCs: $(tail -n 1 "$scratch/power")"
        done
}
