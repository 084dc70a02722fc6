# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for installing another release on h1 while its guests start, stop and migrate, on top of tests/upgrade/lib.sh.
#
#   events_up                      once h1 has the product and h2 is its partner of libvirt_pair: guests, scripts of the site, a closed gate
#   while_busy NAME LINK CMD...    runs the installer CMD, and checks that the hook was called once for each event, and is then active
#                                  under the name LINK. With an empty LINK, CMD removes the hook
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

hooks=/etc/libvirt/hooks

# hooks/qemu logs each event, and a preloaded library each call of our program.
events_up() {
        log_calls h1
        put h1 $hooks/qemu <<'END'
#!/bin/sh
echo "$1 $2" >>/run/events
END
        put h1 $hooks/qemu.d/10-site <<'END'
#!/bin/sh
[ "$1 $2" = "parked start" ] || exit 0
touch /run/is-parked
while [ -e /run/park ]; do sleep 0.1; done
END
        printf '#!/bin/sh\nsleep 0.05\n' | put h1 $hooks/qemu.d/storage
        host h1 chmod 0755 $hooks/qemu $hooks/qemu.d/{10-site,storage}
        host h1 systemctl restart libvirtd.service
        for name in cycling parked member; do
                domain_define h1 $name
        done
        domain_start h1 steady
        domain_disk=$LAB_SHARE domain_start h1 moving
        # The gate stays closed, because the other host of this cluster never answers.
        printf '[Group]\nMembers=member\nSources=key:default\n' | put h1 /etc/fence-virt/groups.d/web.conf
        corosync_conf h1 h2 | put h1 /etc/corosync/corosync.conf
        head -c 128 /dev/urandom | put h1 /etc/corosync/authkey
        host h1 chmod 0400 /etc/corosync/authkey
        host h1 systemctl -q enable --now fence-virt-cluster.socket
        host h1 systemctl start fence-virt-exec.service || die "the executor does not start"
        check_fails "control: the gate is closed" 1 'start gate is closed' host h1 virsh start member
        at_exit host h1 rm -f /run/park
        at_exit touch "$scratch/enough"
}

cycle() { host h1 virsh -q start cycling && host h1 virsh -q destroy cycling; }
move() { migrate h1 h2 moving && migrate h2 h1 moving; }
try_gate() { grep 'start gate is closed' <<<"$(host h1 virsh -q start member 2>&1)"; }

repeat() { # FUNCTION
        local said
        while [ ! -e "$scratch/enough" ]; do
                said=$($1 2>&1) || echo "$1: $said" >>"$scratch/failures"
                echo >>"$scratch/rounds-$1"
                sleep 0.5
        done
}

have_gone_round() {
        local load
        for load in "${loads[@]}"; do
                [ -s "$scratch/rounds-$load" ] || return
        done
}

await_round() {
        rm -f "$scratch"/rounds-*
        wait_until 90 have_gone_round || die "the guests make no progress"
}

begin_events() { # LINK
        local load
        loads=(cycle move ${1:+try_gate}) clients=()
        rm -f "$scratch/enough"
        : >"$scratch/failures"
        host h1 sh -c ': >/run/events; : >/run/calls'
        for load in "${loads[@]}"; do
                repeat "$load" &
                clients+=($!)
        done
        await_round
}

# Prints the events without a call as "<", and the calls without an event as ">". Those of a domain follow each other.
compare_calls() {
        diff <(host h1 sort -s -k 1,1 /run/events) <(host h1 sort -s -k 1,1 /run/calls) | grep '^[<>]'
}

# Until the removal, no event of a domain may be missing.
missed_before_removal() {
        local name
        for name in cycling moving parked; do
                host h1 grep "^$name " /run/calls >"$scratch/calls"
                host h1 grep "^$name " /run/events | head -n "$(wc -l <"$scratch/calls")" | diff - "$scratch/calls"
        done
}

hook_is_active() { host h1 grep '^active ' /run/fence-virt-hook/state; }

judge_events() { # NAME LINK
        await_round
        touch "$scratch/enough"
        wait "${clients[@]}"
        check_equal "$1: no start, stop or migration has failed, and the gate has not opened" '' "$(<"$scratch/failures")"
        check "$1: control: the hook has seen migrations" host h1 grep -x 'moving migrate' /run/calls
        check_equal "$1: libvirt finds no other link" "$2" "$(host h1 find $hooks -name '*fence-virt*' ! -path '*/daemon.d/*' -printf '%f\n' | sort | xargs)"
        if [ -z "$2" ]; then
                check_equal "$1: the hook was called once for each event until then" '' "$(missed_before_removal)"
                return
        fi
        check_equal "$1: the hook was called once for each of $(host h1 grep -c . /run/events) events" '' "$(compare_calls)"
        check "$1: it is active" wait_until 30 hook_is_active
}

guests_and_daemon() { qemu_pid h1 steady && host h1 systemctl show -P MainPID libvirtd.service; }

# meson hides what hook-link prints.
waits_or_has_ended() { # PID
        grep -q 'Waiting until libvirt' "$scratch/installer" || not kill -0 "$1" 2>/dev/null ||
                pgrep --older 3 -f "/src/hook/hook-link last"
}

# libvirt has listed its scripts for the start of "parked" before the installer begins, and runs ours only once that has to wait.
while_busy() {
        local before start installer
        before=$(guests_and_daemon)
        begin_events "$2"
        host h1 sh -c 'rm -f /run/is-parked; touch /run/park'
        host h1 virsh -q start parked >&2 &
        start=$!
        wait_until 30 host h1 test -e /run/is-parked || die "the script of the site does not wait"
        : >"$scratch/installer"
        "${@:3}" >"$scratch/installer" 2>&1 &
        installer=$!
        wait_until 120 waits_or_has_ended $installer
        host h1 rm /run/park
        wait $installer
        check_equal "$1: it succeeds" 0 $?
        cat "$scratch/installer" >&2
        wait $start
        check_equal "$1: so does a start that a script of the site has delayed" 0 $?
        host h1 virsh -q destroy parked >&2
        judge_events "$1" "$2"
        check_equal "$1: libvirtd and a running guest are the same processes" "$before" "$(guests_and_daemon)"
}
