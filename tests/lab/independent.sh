# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for two independent hosts, kvm1 and kvm2, as in docs/transports.md.
#
#   independent_up                 boots both, with a file server
#   define_with_data_disk NAME     on kvm1. It boots from a local image, and has a shareable disk on the file server
#   copy_to_kvm2 NAME              its definition, and its local image if it has one
#   serve_on_both NAME...          as members with AllowAbsent=. The output of "add" is in $scratch/add-HOST
#   ask HOST ACTION NAME [SECONDS]; ask_by_node calls the agent as Pacemaker does with node_names=1
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

key=/etc/fence-virt/keys/web.key

independent_up() {
        libvirt_pair kvm1 kvm2
        truncate -s 1M "$LAB_SHARE/data.img" && chmod 0666 "$LAB_SHARE/data.img"
}

define_with_data_disk() {
        domain_define kvm1 "$1" '' "<disk type='file'><driver name='qemu' type='raw'/><target dev='vdb' bus='virtio'/><shareable/>
                <source file='$LAB_SHARE/data.img'><seclabel model='dac' relabel='no'/></source></disk>"
}

copy_to_kvm2() {
        local image=/var/lib/libvirt/images/$1.img
        [ ! -e "$(root_of kvm1)$image" ] || cp -p {"$(root_of kvm1)","$(root_of kvm2)"}"$image"
        host kvm1 virsh dumpxml "$1" | put kvm2 /run/copy.xml
        host kvm2 virsh -q define /run/copy.xml >&2 || die "cannot copy $1"
}

serve_on_both() {
        local name
        host kvm1 fence-virtctl key new web --fx2 >/dev/null
        host kvm2 install -m 0600 -o fence-virt -g fence-virt /dev/stdin $key <"$(root_of kvm1)$key"
        for name in kvm1 kvm2; do
                host $name systemctl -q enable --now fence-virt-listen@tcp.socket
                host $name fence-virtctl add web "$@" --key=web --no-channel --allow-absent >"$scratch/add-$name" 2>&1 || die "add fails on $name"
        done
}

ask() {
        host kvm1 fence_virt -T "$(address "$1")" -k $key -o "$2" -n "$3" -t "${4:-30}"
}

ask_by_node() {
        printf '%s\n' "ipaddr=$(address "$1")" "key_file=$key" node_names=1 "action=$2" "nodename=$3" "timeout=${4:-30}" | host kvm1 fence_virt
}
