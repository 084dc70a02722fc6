# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for the tests with a QEMU that is stuck in its exit, on top of truth.sh. The hosts are a and b. Only the first close() on a mount
# waits for the file server, so each case needs a FILER of its own.
#
#   mount_filer HOST FILER         mounts /mnt/FILER, with a log file in it
#   freeze HOST FILER, thaw HOST FILER
#   logs_to FILER kernel|qemu      the domains that are defined from now on keep a file open there. If the kernel closes it, the command
#                                  line is already gone; if QEMU does, the UUID is still visible
#   other_qemu_exits HOST FILER    a QEMU of no domain is stuck until `thaw`
#   save_sticks NAME FILER         the domain, which runs on a, is saved to $LAB_SHARE/NAME.sav. Its QEMU is stuck until `thaw`
#   runs_on_b NAME VIRSH-ARGUMENT...   starts or restores it there by hand
#   request ID HOST ACTION NAME SECONDS   in the background
#   is_waiting ID, status_of ID    the second waits for the agent, and sets $status
#   check_no_success CHECK ID NAME   the request fails or times out, while the guest runs on
. "$(dirname "${BASH_SOURCE[0]}")/truth.sh"
. "$top/tests/harness/filer.sh"

declare -A requests
without_file=$quick_start

freeze() { host "$1" systemctl kill -s STOP "$2"; }
thaw() { host "$1" systemctl kill -s CONT "$2"; }
has_no_command_line() { prints_nothing host "$1" cat "/proc/$2/cmdline"; } # HOST PID
is_shut_off() { host "$1" timeout 3 virsh -q domstate "$2" | grep 'shut off'; }
pulse_differs() { [ "$(pulse "$1")" != "$2" ]; }
writes() { wait_until 30 pulse_differs "$1" "$(pulse "$1")"; }

mount_filer() {
        filer_up "$1" "$2"
        host "$1" install -m 0666 /dev/null "/srv/$2/log"
        at_exit thaw "$1" "$2"
}

logs_to() {
        local name arguments=(-d guest_errors -D "/mnt/$1/log")
        [ "$2" = kernel ] || arguments=(-chardev "file,id=log,path=/mnt/$1/log")
        for name in a b; do
                host $name install -d -m 0777 "/mnt/$1"
        done
        quick_start="<commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'>$(printf "<arg value='%s'/>" "${arguments[@]}")
                </commandline>$without_file"
}

other_qemu_exits() {
        local pid
        mount_filer "$1" "$2"
        host "$1" systemd-run -q --unit="qemu-$2" sh -c "exec qemu-system-x86_64 -S -nodefaults -display none 3>>/mnt/$2/log"
        pid=$(host "$1" systemctl show -P MainPID "qemu-$2")
        wait_until 20 host "$1" grep -q ^qemu "/proc/$pid/comm" || die "the other QEMU does not start"
        freeze "$1" "$2"
        host "$1" kill -KILL "$pid"
        wait_until 20 has_no_command_line "$1" "$pid" || die "the other QEMU keeps its command line"
        not qemu_gone "$1" "$pid" || die "the other QEMU is not stuck"
}

save_sticks() {
        freeze a "$2"
        host a timeout 90 virsh -q save "$1" "$LAB_SHARE/$1.sav" >&2
        wait_until 60 is_shut_off a "$1" || die "libvirt does not give up on $1"
        lives "$1" || die "the QEMU of $1 is not stuck with its UUID"
}

runs_on_b() {
        host b virsh -q "${@:2}" >&2
        writes "$1" || die "$1 does not run on b"
}

request() {
        ask "$2" "$3" "$4" -t "$5" >"$scratch/request-$1" &
        requests[$1]=$!
}

is_waiting() { kill -0 "${requests[$1]}"; }

status_of() {
        wait "${requests[$1]}"
        status=$(cat "$scratch/request-$1")
}

check_no_success() {
        status_of "$2"
        check_match "$1: it fails or times out" '^(1|255)$' "$status"
        check "$1: control: the guest runs" writes "$3"
}
