# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash disable=SC2016
# Fences under real KVM, on the emulated processor of a host of tools/vm-host. kvm-inside.sh has the guests, and judges each fence by the
# kernel's trace and by the bytes on the guest's disk.
#
#   kvm_up RELEASE [KERNEL-OPTION...]   boots a host in $vm_dir, and installs $BUILD. $kvm_image is the kind of its image [kvm]
#   kvm COMMAND                         runs a shell command there, with the functions of kvm-inside.sh
#   check_row NAME COMMAND              the same as a check, which logs the output
#   linux_guest_rows, device_rows       the tables
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

export VM_KVM=yes VM_SHARED_DISK=$scratch/shared-disk
truncate -s 1M "$VM_SHARED_DISK"

kvm() { vm ". /mnt/kvm-inside.sh; $1"; }

logged() { "$@" | tee /dev/fd/8; }

check_row() {
        check "$1" logged kvm "$2" 8>&2
}

kvm_up() {
        vm_image=$("$top/tools/vm-image" "$1-${kvm_image:-kvm}") || die "no image of $1"
        mkdir -p "$vm_dir/share"
        DESTDIR=$scratch/build meson install -C "$BUILD" --no-rebuild --quiet >&2 || die "nothing to install"
        tar -C "$scratch/build" -cf "$vm_dir/share/build.tar" --exclude=./usr/share/{doc,man} .
        share_guest "$scratch/build/usr/sbin/fence_virt"
        boot_sector "$top/tests/harness/pulse.S" "$vm_dir/share/pulse"
        cp "$top"/tests/vm/{inside,storage-kinds,kvm-inside}.sh "$vm_dir/share"
        at_exit "$top/tools/vm-host" down "$vm_dir"
        # With fixed addresses, the emulator translates a program once instead of at each start.
        vm_boot security=none audit=0 norandmaps intel_iommu=on "${@:2}"
        kvm set_up >&2 || die "the host cannot be set up"
        vm_configure >&2 || die "the listeners do not start"
}

linux_guest_rows() {
        check_row "a Linux guest starts" linux_up
        check_row "control: the trace shows a reply that comes while the guest's threads run" 'pulse_up web2 && not_fenced web2'
        check_row "the guest fences another through its channel" 'fenced web2 guest "fence_virt -t 300 -o off -n web2"'
        check_match "the host knows who asked, and how" '0001 serial|serial .*0001$' "$(last_fence web2)"
        check_row "the guest fences another over vsock" 'pulse_up web3 && fenced web3 guest "fence_virt -S 2 -t 300 -o off -n web3"'
        check_match "the host knows that too" '0001 vsock|vsock .*0001$' "$(last_fence web3)"
        check_row "a guest that has just crashed" 'pulse_up web2 && fenced web2 crash_and_ask web2'
        check_row "the Linux guest itself, with vhost-vsock" 'fenced web1 by_tcp -o off -n web1'
}

device_rows() {
        local row
        check_row "a hung guest" 'pulse_up web2 && kill -STOP $(pid web2) && fenced web2 by_tcp -o off -n web2'
        check_row "a guest whose libvirtd hangs" 'pulse_up web2 && fenced web2 without_libvirtd by_tcp -o off -n web2'
        for row in huge_pages io_thread vhost_scsi vfio; do
                check_row "a guest with ${row/_/ }" "${row}_up web2 && fenced web2 by_tcp -o off -n web2"
        done
        check_row "a fence fails or times out while vhost-scsi has a write pending" 'vhost_scsi_up web3 && waits_for_device web3'
        check_row "a QEMU that is halted on dead NFS enters its guest no more" 'nfs_up && nfs_guest_up web3 && halts_on_nfs web3'
        check_row "the fence of one with a shareable disk fails or times out" 'nfs_guest_up web4 "<shareable/>" && waits_for_nfs web4'
        [ $n_failed = 0 ] || vm 'journalctl -o short-monotonic --no-hostname -t fence-virt -t fenced-change -t fenced-worker' >&2
}
