# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash disable=SC2154 # tests/lib.sh sets "scratch"
# Checks that are the same with corosync and with a broker. The hosts ${site}1 to ${site}3 run web1 to web3, and the client "node" asks the first.
: "${site:?}"

agent() { # ACTION [DOMAIN]
        host node fence_virt -T "$(address "${site}1")" -o "$1" ${2:+-n "$2"}
}

check_forwarding() {
        local id pid
        check_equal "the list has the guests of all hosts" "web1 web2 web3" "$(agent list | sed 's/ .*//' | xargs)"
        check "the status of a guest on another host" agent status web3
        check "it is fenced there" ends_qemu "${site}3" web3 agent off web3
        id=$(audit_field "${site}1" FENCE_REQUEST_ID)
        check_equal "both journals use the same request ID" "host libvirt" \
                "$(audit_field "${site}1" FENCE_BACKEND "FENCE_REQUEST_ID=$id") $(audit_field "${site}3" FENCE_BACKEND "FENCE_REQUEST_ID=$id")"
        check "it is started there" agent on web3
        pid=$(qemu_pid "${site}3" web3)
        check "it is rebooted there" agent reboot web3
        check "it has a new QEMU process" qemu_replaced "${site}3" web3 "${pid:-1}"
}

serve_multicast() {
        local h
        cp "$(root_of "${site}1")/etc/fence-virt/keys/default.key" "$scratch/default.key"
        for h in "${site}1" "${site}2" "${site}3"; do
                put "$h" /etc/fence-virt/keys/default.key <"$scratch/default.key"
                host "$h" sh -c 'chown fence-virt: /etc/fence-virt/keys/default.key; chmod 0600 /etc/fence-virt/keys/default.key'
                printf '[Multicast]\nLocalGuestsOnly=no\n' | put "$h" /etc/fence-virt/fence-virt.conf
                host "$h" systemctl reload fence-virt-exec
                host "$h" systemctl start fence-virt-listen@multicast.socket
        done
}
