# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers that make libvirt on h1 handle the exit of a fenced QEMU only after the guest's restart, on top of kill.sh.
#
#   late_exits_up                  installs a hook of the site, starts libvirt, and defines the domains "first" and "last"
#   reboot_before_exit_is_handled DOMAIN   checks that it is rebooted, while the hook of "first" holds up the exits
#   handle_exits                   ends that hook, and waits for libvirt and the starter
. "$(dirname "${BASH_SOURCE[0]}")/kill.sh"

signal_qemu() { host h1 kill "-$1" "$(qemu_pid h1 "$2")"; }
is_off() { [ "$(domain_state h1 "$1")" = "shut off" ]; }
starter_is_idle() { prints_nothing host h1 ls /run/fence-virt-hook/held; }

reboot_before_exit_is_handled() { # DOMAIN
        host h1 sh -c 'rm -f /run/waiting-*; touch /run/hold-first; virsh -q "start first; start last"' >&2
        signal_qemu KILL first
        wait_until 20 host h1 test -e /run/waiting-first || die "the hook does not run"
        signal_qemu STOP "$1"
        check "$1 is rebooted" reboots_guest h1 "$1" ask reboot "$1"
        wait_until 20 starter_is_idle || die "the start does not end"
        signal_qemu KILL last
}

handle_exits() {
        host h1 sh -c 'rm /run/hold-*'
        wait_until 30 is_off last || die "libvirt does not handle the exits"
        wait_until 30 starter_is_idle || die "the starter stays busy"
}

late_exits_up() {
        put h1 /etc/libvirt/hooks/qemu <<'END'
#!/bin/sh
while [ "$2" = stopped ] && [ -e "/run/hold-$1" ]; do touch "/run/waiting-$1"; sleep 0.1; done
END
        host h1 sh -c 'chmod 0755 /etc/libvirt/hooks/qemu; systemctl try-restart libvirtd'
        libvirt_up h1
        domain_define h1 first
        domain_define h1 last
}
