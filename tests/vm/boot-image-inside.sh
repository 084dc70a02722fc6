# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# The guests of boot-image, inside its host.
# shellcheck source=tests/vm/storage-inside.sh
. /mnt/storage-inside.sh

# A network namespace with a host name of its own is another client for the server, with its own lease.
second_client_up() {
        ip netns add second && ip -n second link add eth0 type veth peer name eth2 netns filer &&
                ip -n second address add 10.9.2.2/24 dev eth0 && ip -n second link set eth0 up && ip -n second link set lo up &&
                ip -n filer address add 10.9.2.9/24 dev eth2 && ip -n filer link set eth2 up &&
                nsenter --net=/run/netns/second unshare --uts sh -c 'hostname second && mount --mkdir -t nfs -o vers=4.2 10.9.2.9:/nfs4 /second'
}

# The LUN is on the path that stays up.
mounts_up() {
        attach nfs4 && attach nfs3 && attach nolock && volumes=1 filer=10.9.1.9 attach iscsi && second_client_up
}

# The guest has written B to its boot image.
boot_from() { # KIND NAME MODE [DISKS]
        local image=/srv/filer/$1/$2.img
        make_image "$image" && mkdir -p "$rows/$2" &&
                ln -s "$image" "$rows/$2/stored" && echo "/$1/$2.img" >"$rows/$2/disk" &&
                guest_up "$2" "$3" "$(disk_xml "/$1/$2.img" vda "$3")${4:-}" && guest_writes "$2" 0 B -f && retry 10 was_last "$image" B
}

with_data_disk() { # NAME PATH
        boot_from nfs4 "$1" native-none "$(disk_xml "$2" vdb native-none '<shareable/>')" && echo "$2" >"$rows/$1/disk"
}

with_cdrom() { # NAME
        mkdir -p "$rows/$1" && make_image "$images/$1.img" && make_image /srv/filer/nfs4/install.iso &&
                guest_up "$1" threads-default "$(disk_xml "$images/$1.img" vda threads-default)
                        <disk type='file' device='cdrom'><source file='/nfs4/install.iso'><seclabel model='dac' relabel='no'/></source>
                        <target dev='hdc' bus='ide'/></disk>"
}

# Asks for all of them at once. The row's file RECORD gets the agent's exit status.
ask_all() { # RECORD ACTION NAME...
        local name
        for name in "${@:3}"; do
                { ask "$2" "$name" &>>"$rows/$name/log"; echo $? >"$rows/$name/$1"; } &
        done
        wait
}

answers() { # NAME RECORD...
        (cd "$rows/$1" && cat "${@:2}" | xargs)
}

# qemu-io takes the locks of QEMU.
second_qemu_writes() { # NAME
        qemu-io -f raw -t none -c "write -q -P $(printf %d "'S") 4096 4096" "/second/$1.img"
}

runs_again() { # NAME
        [ "$(virsh -q domstate "$1")" = running ] && [ "$(pid "$1")" != "$(<"$rows/$1/pid")" ]
}
