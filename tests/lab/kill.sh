# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for the tests of fences while libvirt or the storage is stuck, on top of harness/filer.sh. The requests go to the host h1.
#
#   ask ACTION [DOMAIN [SECONDS]]  the agent, with the default key
#   serve DOMAIN...                holders of that key may fence these
#   fenced NAME ACTION HOST DOMAIN   checks that the request succeeds, and that the QEMU was gone by then
#   libvirtd HOST SIGNAL
#   start_on_filer DOMAIN          its disk is in /mnt/filer
. "$(dirname "${BASH_SOURCE[0]}")/../harness/filer.sh"

ask() {
        host h1 fence_virt -T 127.0.0.1 -k /etc/fence-virt/keys/default.key -o "$1" ${2:+-n "$2"} ${3:+-t "$3"}
}

status() { host h1 fence-virtctl status || [ $? = 1 ]; }
was_dropped() { status | grep "restart of $1 was dropped"; }

serve() {
        printf '[Group]\nMembers=%s\nSources=key:default\n' "$*" | put h1 /etc/fence-virt/groups.d/web.conf
        printf '%s\n' '[Limits]' FencesPerMinute{Requester,Key,Host}=0 | put h1 /etc/fence-virt/fence-virt.conf
        host h1 systemctl -q enable --now fence-virt-listen@tcp.socket
        host h1 systemctl reload-or-restart fence-virt-exec.service
        wait_until 60 ask status "$1" || die "h1 does not answer"
}

fenced() {
        local pid
        pid=$(qemu_pid "$3" "$4") || die "$4 does not run on $3"
        check "$1: $2 succeeds" ask "$2" "$4"
        check "$1: its QEMU was gone by then" qemu_gone "$3" "$pid"
}

libvirtd() {
        host "$1" systemctl kill --kill-who=main -s "$2" libvirtd.service
}

start_on_filer() {
        host h1 qemu-img create -q -f qcow2 "/mnt/filer/$1.qcow2" 8M
        domain_disk='' domain_start h1 "$1" '' "<disk type='file'><driver type='qcow2'/><source file='/mnt/filer/$1.qcow2'/>
                <target dev='vda' bus='virtio'/></disk>"
}
