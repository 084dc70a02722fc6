# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash disable=SC2154 # tests/lib.sh sets "scratch"
# Shareable data disks on storage that can fail, on top of tests/lib.sh. The kinds:
#
#   nbd, nbd-name   QEMU's own NBD client, with the address or the name of the host "san". Each disk has a server and a port of its own
#   iscsi           QEMU's own iSCSI client. All disks are LUNs of one target on that host
#   rbd             QEMU's own Ceph client, after ceph_up of ceph.sh. An image has no exclusive lock, as a shared one must not
#   loop            a block device, whose backing file is on the FUSE mount /mnt/filer
#   loop-link       the same, by a link in /dev/disk/by-id that has the disk's name
#   loop-held       the same, which another process holds open, so that QEMU's close does not flush it
#   fuse            an image on /mnt/filer
#   fuse-relay      an image on a FUSE mount of its own, whose server accepts a request and then waits for /mnt/filer
#
#   san_up, server_up NAME         boots "san", or another such host. Call it before the other hosts boot, so that they know its name
#   nbd_clients=N                  how many clients the NBD servers take that are started from now on [the default of qemu-nbd, 1]
#   iscsi_host=NAME                the host of the iSCSI disks that are made from now on [san]
#   fuse_up HOST                   mounts /mnt/filer, which the last five kinds need
#   disk_make HOST KIND NAME       sets ${disk_file[NAME]} to the file with the disk's bytes, as a path here, and ${disk_source[NAME]} to
#                                  its name in a domain's XML. In Ceph, ${disk_object[NAME]} is their POOL/OBJECT
#   disk_xml NAME IO CACHE         prints the disk as vdb, with the alias ua-data
#   disk_bus=scsi                  makes that sdb, for the commands below too. A paused guest can give up only such a disk [virtio]
#   teardown_xml                   prints the element of a domain that turns on QEMU's asynchronous teardown
#   write_command DOMAIN BYTE [BLOCK]   prints the command of virsh with which the domain, even if paused, submits a write of 4 KiB [block 1]
#   flush_command DOMAIN           prints the one that waits for that write, and takes it from the page cache to the disk
#   block_holds NAME BYTE [BLOCK]  succeeds if that block of the disk is filled with the byte, such as "aa"
#   successor_writes NAME          fills block 1 with 55, on the server itself
#   disk_failure KIND              prints the usual HOW for that kind
#   storage_fails HOST HOW, storage_returns HOST HOW   HOW is "cut" (the cable of san), "stopped" (its servers) or "stalled" (/mnt/filer)
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

export LAB_CGROUPS=${LAB_CGROUPS-yes} # they tell the connections of a guest from those of its neighbours
declare -A disk_file=() disk_object=() disk_source=() disk_type=() disk_element=()
iscsi_target=iqn.2020-01.org.fence-virt:san
disk_bus=virtio iscsi_host=san n_exports=0

server_up() {
        boot "$1"
        host "$1" systemd-run -q --unit=san-iscsi tgtd -f
        wait_until 20 host "$1" tgtadm --lld iscsi --op new --mode target --tid 1 -T $iscsi_target || die "tgtd does not start"
        host "$1" tgtadm --lld iscsi --op bind --mode target --tid 1 -I ALL || die "tgtd accepts no initiators"
}

san_up() {
        server_up san
}

# Without extended attributes. Otherwise the kernel asks for one before each write, and a stalled server never gets the write itself.
fuse_mount() { # HOST NAME SOURCE [OPTION]
        host "$1" mkdir -p "$3" "/mnt/$2"
        host "$1" systemd-run -q --unit="$2" bindfs -f --xattr-none -o attr_timeout=0,entry_timeout=0 "${@:4}" "$3" "/mnt/$2"
        wait_until 20 host "$1" mountpoint "/mnt/$2" || die "cannot mount /mnt/$2"
}

fuse_up() {
        fuse_mount "$1" filer /srv/filer
}

san_listens() { # PORT
        [ -n "$(host san ss -Hltn "sport = $1")" ]
}

export_nbd() { # NAME SERVER
        local port=$((10809 + n_exports++))
        host san systemd-run -q --unit="san-$1" qemu-nbd --persistent ${nbd_clients:+"--shared=$nbd_clients"} --format=raw --port=$port \
                "--export-name=$1" "/srv/$1.img"
        wait_until 20 san_listens $port || die "qemu-nbd does not serve $1"
        disk_source[$1]=$1
        disk_element[$1]="<source protocol='nbd' name='$1'><host name='$2' port='$port'/></source>"
}

export_iscsi() { # NAME
        local lun=$((++n_exports))
        host "$iscsi_host" tgtadm --lld iscsi --op new --mode logicalunit --tid 1 --lun $lun -b "/srv/$1.img" || die "tgtd does not serve $1"
        disk_source[$1]=$iscsi_target/$lun
        disk_element[$1]="<source protocol='iscsi' name='${disk_source[$1]}'><host name='$(address "$iscsi_host")'/></source>"
}

export_rbd() { # NAME
        local prefix
        prefix=$(host san sh -ec "rbd create --size 1 --image-feature layering $1; rbd info --format json $1" | jq -er .block_name_prefix) ||
                die "Ceph does not make $1"
        disk_object[$1]=rbd/$prefix.0000000000000000 disk_source[$1]=rbd/$1
        disk_element[$1]="<source protocol='rbd' name='rbd/$1'><host name='$(address san)' port='6789'/></source>"
}

# Loop devices belong to the machine, so another lab may take the free one first.
attach_loop() { # HOST NAME
        # shellcheck disable=SC2016
        disk_source[$2]=$(host "$1" sh -ec 'test -e /dev/loop-control || mknod /dev/loop-control c 10 237
                device=$(losetup -f | cut -d " " -f 1)
                test -e "$device" || mknod -m 0666 "$device" b 7 "${device#/dev/loop}"
                losetup "$device" "$0" && echo "$device"' "/mnt/filer/$2.img")
}

link_device() { # HOST NAME
        host "$1" mkdir -p /dev/disk/by-id
        host "$1" ln -s "${disk_source[$2]}" "/dev/disk/by-id/$2" || die "no link for $2"
        disk_source[$2]=/dev/disk/by-id/$2
}

disk_make() {
        local server=$1 directory=/srv/filer label="<seclabel model='dac' relabel='no'/>"
        [[ $2 != @(nbd*|rbd) ]] || server=san directory=/srv
        [ "$2" != iscsi ] || server=$iscsi_host directory=/srv
        disk_file[$3]=$(root_of "$server")$directory/$3.img
        truncate -s 1M "${disk_file[$3]}" || die "cannot make the disk $3"
        chmod 0666 "${disk_file[$3]}"
        disk_type[$3]=network
        case $2 in
        nbd) export_nbd "$3" "$(address san)" ;;
        nbd-name) export_nbd "$3" san ;;
        iscsi) export_iscsi "$3" ;;
        rbd) export_rbd "$3" ;;
        loop | loop-link | loop-held)
                wait_until 10 attach_loop "$1" "$3" || die "no loop device for $3"
                at_exit host "$1" losetup -d "${disk_source[$3]}"
                [ "$2" != loop-held ] || host "$1" systemd-run -q --unit="hold-$3" -p "StandardInput=file:${disk_source[$3]}" --service-type=exec sleep inf
                [ "$2" != loop-link ] || link_device "$1" "$3"
                disk_type[$3]=block disk_element[$3]="<source dev='${disk_source[$3]}'>$label</source>"
                ;;
        fuse | fuse-relay)
                disk_source[$3]=/mnt/filer/$3.img
                if [ "$2" = fuse-relay ]; then
                        fuse_mount "$1" "relay-$3" /mnt/filer
                        disk_source[$3]=/mnt/relay-$3/$3.img
                fi
                disk_type[$3]=file disk_element[$3]="<source file='${disk_source[$3]}'>$label</source>"
                ;;
        *) die "no such kind of disk: $2" ;;
        esac
}

disk_xml() {
        local target=vdb
        [ $disk_bus = virtio ] || target=sdb
        echo "<disk type='${disk_type[$1]}' device='disk'><driver name='qemu' type='raw' io='$2' cache='$3'/>${disk_element[$1]}" \
                "<target dev='$target' bus='$disk_bus'/><shareable/><alias name='ua-data'/></disk>"
}

# libvirt has an element for it only since 9.6, and QEMU 8.1 renamed the option.
teardown_xml() {
        local arguments=(-async-teardown)
        [[ $(chroot "${LAB_ROOT:-/}" qemu-system-x86_64 -help) != *-run-with* ]] || arguments=(-run-with async-teardown=on)
        echo "<commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'>$(printf "<arg value='%s'/>" "${arguments[@]}")</commandline>"
}

io_command() { # DOMAIN WORD...
        local device=/machine/peripheral/ua-data/virtio-backend
        [ $disk_bus = virtio ] || device=ua-data
        echo "qemu-monitor-command --hmp $1 'qemu-io -d $device \"${*:2}\"'"
}

write_command() {
        io_command "$1" aio_write -q -P "0x$2" $((${3:-1} * 4096)) 4096
}

flush_command() {
        echo "$(io_command "$1" aio_flush); $(io_command "$1" flush)"
}

disk_bytes() { # NAME
        if [ -n "${disk_object[$1]:-}" ]; then
                host san timeout 60 rados -p "${disk_object[$1]%/*}" get "${disk_object[$1]#*/}" -
        else
                cat "${disk_file[$1]}"
        fi
}

block_holds() {
        [ "$(disk_bytes "$1" 2>/dev/null | od -An -v -tx1 -w1 -j $((${3:-1} * 4096)) -N 4096 2>/dev/null | uniq)" = " $2" ]
}

successor_writes() {
        head -c 4096 /dev/zero | tr '\0' '\125' | if [ -n "${disk_object[$1]:-}" ]; then
                host san timeout 60 rados -p "${disk_object[$1]%/*}" put "${disk_object[$1]#*/}" - --offset 4096
        else
                dd of="${disk_file[$1]}" bs=4096 seek=1 iflag=fullblock conv=notrunc status=none
        fi
}

disk_failure() {
        [[ $1 = @(nbd*|iscsi|rbd) ]] && echo cut || echo stalled
}

storage_fails() {
        at_exit storage_returns "$@"
        case $2 in
        cut) lab cut san ;;
        stopped) host san systemctl kill -s STOP 'san-*' ;;
        stalled) host "$1" systemctl kill -s STOP filer ;;
        esac || die "the storage is not $2"
}

storage_returns() {
        case $2 in
        cut) lab heal san ;;
        stopped) host san systemctl kill -s CONT 'san-*' ;;
        stalled) host "$1" systemctl kill -s CONT filer ;;
        esac
}
