# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for tests/vm, on top of tests/lib.sh. A script has one host of tools/vm-host, and the packages of tools/package.
#
#   vm_up RELEASE KERNEL-OPTION...     boots the host. /mnt/new has the packages, /mnt/old the same with a lower version
#   vm_reboot KERNEL-OPTION...         shuts it down, and boots it again
#   vm COMMAND                         runs a shell command there, with the functions of inside.sh
#   vm_configure                       lets all domains fence each other, and starts the listeners
#   unharmed WHEN                      restarts libvirtd, and checks that the processes in $running still are the domains
#   nothing_denied WHEN COMMAND        the denials that COMMAND prints there include the provoked one, which names "fence-control", and no other
#   last_fence TARGET                  prints the requester's UUID and the listener of its last "off"
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

vm_dir=$scratch/vm
vm_image='' running=''

vm() {
        "$top/tools/vm-host" run "$vm_dir" ". /mnt/inside.sh; $1"
}

share_packages() { # RELEASE
        local name
        mkdir -p "$vm_dir"/share/{old,new}
        for name in agent host selinux; do
                cp "$top/build-package/$1/fence-virt-$name"_*.deb "$vm_dir/share/new/$name.deb" || die "tools/package has not built for $1"
                dpkg-deb -R "$vm_dir/share/new/$name.deb" "$scratch/$name"
                sed -i -E 's/^Version: .*/Version: 0.0.1/; s/(fence-virt-host \(>= )[^)]*/\10.0.1/' "$scratch/$name/DEBIAN/control"
                dpkg-deb -Znone -b "$scratch/$name" "$vm_dir/share/old/$name.deb" >/dev/null
        done
}

# The module for vsock is loaded only here: it would take CID 2 away from the loopback that other tests use.
share_guest() { # AGENT
        local image=$top/build-check/guest/vm module
        "$top/tools/guest-image" "$image" || die "no image of a guest"
        module=$(find "$image/../kernel" -name vmw_vsock_virtio_transport.ko)
        "$top/tools/guest-image" "$image" "$1=/usr/sbin/fence_virt" "$module=/vsock.ko" || die "no image of a guest"
        cp -r "$image" "$vm_dir/share/guest"
}

vm_boot() {
        "$top/tools/vm-host" up "$vm_dir" "$vm_image" audit=1 audit_backlog_limit=8192 log_buf_len=8M sysctl.kernel.printk_ratelimit=0 "$@" >&2 ||
                die "the host does not boot: $(tail -n 1 "$vm_dir/console")"
}

vm_up() {
        vm_image=$("$top/tools/vm-image" "$1") || die "no image of $1"
        share_packages "$1"
        share_guest "$scratch/agent/usr/sbin/fence_virt"
        cp "$top/tests/vm/inside.sh" "$vm_dir/share"
        at_exit "$top/tools/vm-host" down "$vm_dir"
        vm_boot "${@:2}"
}

vm_reboot() {
        vm 'systemd-run -q --on-active=2 systemctl poweroff'
        wait_until 600 test ! -e "$vm_dir/pid" || die "the host does not shut down: $(tail -n 1 "$vm_dir/console")"
        vm_boot "$@"
}

vm_configure() {
        vm 'printf "[Group]\nMembers=web1 web2 web3 web4\nSources=key:default\n" >/etc/fence-virt/groups.d/web.conf &&
                printf "[Executor]\nOperationTimeoutSec=110\nConnectTimeoutSec=30\n" >/etc/fence-virt/fence-virt.conf &&
                systemctl enable --now fence-virt-listen@{serial,tcp,vsock}.socket && systemctl start fence-virt-exec'
}

unharmed() {
        [ -n "$running" ] || die "no domain runs"
        check_equal "$1, the domains survive a restart of libvirtd" "$running" "$(vm 'systemctl restart libvirtd && domains')"
}

nothing_denied() { # WHEN COMMAND
        local denied
        denied=$(vm "$2")
        check_match "$1: control: the provoked denial is reported" fence-control "$denied"
        check_equal "$1: nothing else of ours was denied" "" "$(grep -v fence-control <<<"$denied")"
}

last_fence() { # TARGET
        vm "journalctl --sync; journalctl -t fence-virt -o cat --output-fields=FENCE_SOURCE_UUID,FENCE_LISTENER -n 1 FENCE_ACTION=off FENCE_TARGET=$1 | xargs"
}
