# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for upgrading lab hosts, on top of tests/lib.sh.
#
#   release_build VERSION          builds it, or a commit, once; sets $release to the build directory
#   upgrade HOST                   replaces the installed release by $BUILD, as the package does
#   unpack HOST, configure HOST    its two halves: the files, and the package's postinst. They lack its preinst, so the old services cannot work in between
#   upgrade_stopped HOST VERSION   stops the services of that release, replaces it, and leaves them stopped
#   log_calls HOST                 programs that start from now on log each call of the hook to /run/calls
#   fences HOST OWNER DOMAIN       a request to HOST kills the domain on OWNER, and another one starts it again
#   enable_site                    kvm1 to kvm3 serve TCP, and will start their services at boot
#   rolling_upgrade                upgrades these hosts, which run web1 to web3 on 0.9.0
#   confirm_lost_host VERB         after the loss of kvm3: kvm1 confirms that with the old release's verb, and fences web3
#   corosync_site                  sets these hosts up as a corosync cluster; needs tests/harness/cluster.sh
#   state_is HOST PEER REGEX       "fence-virtctl host" on HOST shows that state and detail
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

release_build() {
        local program
        release=$("$top/tools/build-release" "$1") || die "cannot build $1"
        # The tree can have the version of the release, and even its sources. Only the bytes tell an old process from a new one.
        for program in fenced-exec fenced-worker; do
                not cmp -s {"$release","$BUILD"}/src/$program/$program || die "$program is missing from $BUILD, or identical to that of $1"
        done
}

unpack() {
        DESTDIR=$(root_of "$1") meson install -C "$BUILD" --no-rebuild --quiet >/dev/null || die "cannot install on $1"
}

run_postinst() { # HOST VERSION
        host "$1" sh -ec 'systemd-sysusers; systemd-tmpfiles --create fence-virt.conf; systemctl try-reload-or-restart dbus' &&
                host "$1" sh "$top/debian/fence-virt-host.postinst" configure "$2"
}

configure() {
        local pid
        run_postinst "$1" 0.9.0 && pid=$(host "$1" systemctl show -P MainPID fence-virt-exec.service) &&
                host "$1" cmp "/proc/$pid/exe" /usr/lib/fence-virt/fenced-exec
}

upgrade() { # HOST
        host "$1" "$top/units/hold-units" && unpack "$1" && configure "$1"
}

upgrade_stopped() { # HOST VERSION
        host "$1" systemctl stop fence-virt.target && unpack "$1" && run_postinst "$@"
}

has_sigterm() { # HOST PID
        host "$1" grep -E '^ShdPnd:.*4000$' "/proc/$2/status"
}

start_services() { # HOST
        host "$1" systemctl start fence-virt-{cluster,listen@tcp}.socket fence-virt-exec.service || die "the executor of $1 does not start"
}

log_calls() { # HOST
        cc -shared -fPIC -o "$(root_of "$1")/usr/local/lib/log-calls.so" "$top/tests/upgrade/log-calls.c" || die "cannot build log-calls.so"
        put "$1" /etc/ld.so.preload <<</usr/local/lib/log-calls.so
}

agent() { # HOST OPTION...
        host "$1" fence_virt -T 127.0.0.1 -k /etc/fence-virt/keys/default.key -t 60 "${@:2}"
}

by_node() { # HOST ACTION NODE
        agent "$1" --node-names -o "$2" -n "$3"
}

fences() {
        ends_qemu "$2" "$3" agent "$1" -o off -n "$3" && agent "$1" -o on -n "$3" && qemu_pid "$2" "$3"
}

# The version that the running executor has logged last for this peer.
peer_version() { # HOST PEER
        local id
        id=$(host "$1" systemctl show -P InvocationID fence-virt-exec.service) && host "$1" journalctl --sync &&
                host "$1" journalctl -o cat "_SYSTEMD_INVOCATION_ID=$id" | sed -n "s/.*peer protocol version \([0-9]*\) with $2\.$/\1/p" | tail -n 1
}

# Succeeds if "fence-virtctl host" answers, and has no warning.
warns_of_no_peer() { # HOST
        local output
        output=$(host "$1" fence-virtctl host) && grep -E '^kvm[0-9] +[0-9]+ +up' <<<"$output" && not grep Warning <<<"$output"
}

state_is() { # HOST PEER REGEX
        host "$1" fence-virtctl host | grep -E "^$2 +[0-9]+ +$3"
}

site_works() { # STEP
        local from to
        for from in 1 2 3; do
                check "$1: kvm$from reaches its peers" wait_until 60 status_is kvm$from ^Ready
        done
        for from in 1 2 3; do
                check_equal "$1: kvm$from lists all guests" "web1 on web2 on web3 on" "$(agent kvm$from -o list | awk '{ print $1, $3 }' | sort | xargs)"
                check_equal "$1: from answers, not from its inventory" "3 of 3 domains are shown" "$(audit_field kvm$from FENCE_REASON FENCE_ACTION=list)"
                for to in 1 2 3; do
                        [ $to = $from ] || check "$1: kvm$from fences on kvm$to" fences kvm$from kvm$to web$to
                done
                to=$((from % 3 + 1))
                check "$1: kvm$from reboots on kvm$to" reboots_over_tcp kvm$from kvm$to web$to
        done
}

corosync_site() {
        local n
        for n in 1 2 3; do
                host_up kvm$n
                libvirt_up kvm$n
                domain_start kvm$n web$n
                printf '[Group]\nMembers=web1 web2 web3\nSources=key:default\n' | put kvm$n /etc/fence-virt/groups.d/web.conf
        done
        corosync_up kvm1 kvm2 kvm3
        for n in 1 2 3; do
                host kvm$n systemctl start fence-virt-cluster.socket
        done
}

is_held() { # HOST DOMAIN
        host "$1" fence-virtctl gate | grep -E "^$2 +restart"
}

# The restart of web1 fails on kvm1. It is dropped a minute after libvirt's first refusal, so release it before that.
hold_restart() {
        slow_hook_up kvm1
        slow_hook_set kvm1 fail
        check "a reboot cannot start its guest" agent kvm1 -o reboot -n web1
        check "so the restart is held" wait_until 30 is_held kvm1 web1
}

release_restart() {
        slow_hook_set kvm1 0
        check "the held restart is made" wait_until 120 started_as kvm1 web1 booted
}

confirm_lost_host() { # VERB
        wait_until 60 host kvm1 fence-virtctl host kvm3 "$1" || die "kvm3 cannot be confirmed"
        check "the old release confirms the lost guest off" wait_until 60 agent kvm1 -o off -n web3
}

starts_as() { # HOST DOMAIN REASON
        wait_until 90 host "$1" test -e /run/fence-virt-gate/open && host "$1" virsh -q start "$2" && started_as "$@"
}

enable_site() {
        local n unit
        for n in 1 2 3; do
                for unit in corosync.service fence-virt-{cluster,amqp}.socket; do
                        ! host kvm$n systemctl -q is-active "$unit" || host kvm$n systemctl -q enable "$unit" 2>/dev/null
                done
                host kvm$n systemctl -q enable libvirtd.{socket,service} 2>/dev/null
                host kvm$n systemctl -q enable --now fence-virt-listen@tcp.socket
                host kvm$n systemctl start fence-virt-exec.service
                # The last step of an installation. It records the settings of the sockets.
                host kvm$n /usr/lib/fence-virt/restart-units >&2 || die "cannot complete the installation on kvm$n"
        done
        for n in 1 2 3; do
                wait_until 60 status_is kvm$n ^Ready || die "kvm$n is not ready"
        done
}

# Uses a copy of the agent, which stands for that of a guest: the installed one is being replaced.
keep_rebooting() { # HOST OWNER DOMAIN
        local pid said
        while [ -e "$scratch/asking" ]; do
                pid=$(qemu_pid "$2" "$3")
                if ! said=$(host "$1" /root/fence_virt -T 127.0.0.1 -k /etc/fence-virt/keys/default.key -t 60 -o reboot -n "$3" 2>&1); then
                        echo "$1 does not reboot $3: $said $(audit_field "$1" FENCE_REASON "FENCE_TARGET=$3")"
                elif ! qemu_gone "$2" "$pid" >&2; then
                        echo "$1 has replied before the end of $3"
                elif ! wait_until 90 qemu_replaced "$2" "$3" "$pid" >&2; then
                        echo "$3 has not come back"
                fi >>"$scratch/failures"
                echo >>"$scratch/rounds"
        done
}

await_reboot() {
        : >"$scratch/rounds"
        wait_until 180 test -s "$scratch/rounds" || die "the requests make no progress"
}

# Meanwhile ASKED is told again and again to reboot a guest of OWNER, and kvm1 holds the restart of web1.
upgrade_under_load() { # HOST ASKED OWNER
        local client
        : >"$scratch/failures"
        touch "$scratch/asking"
        keep_rebooting "$2" "$3" "web${3#kvm}" &
        client=$!
        await_reboot
        hold_restart
        check "$1 is upgraded" upgrade "$1"
        check "$1: the restart is still held" is_held kvm1 web1
        release_restart
        await_reboot
        rm "$scratch/asking"
        wait $client
        check_equal "$1: no request has failed meanwhile" '' "$(<"$scratch/failures")"
}

rolling_upgrade() {
        local n
        enable_site
        host kvm1 cp /usr/sbin/fence_virt /root/fence_virt
        wait_until 60 agent kvm1 -o status -n web3 || die "kvm1 does not find web3"
        wait_until 60 host kvm1 grep -q web3 /var/lib/fence-virt/inventory || die "web3 is not listed"
        lab kill kvm3
        confirm_lost_host confirm-off
        for n in 1 2; do
                upgrade_under_load kvm$n kvm1 kvm2
                check "kvm$n: kvm3 is still down" wait_until 60 state_is kvm$n kvm3 down
                check "kvm$n: and its guest is off" agent kvm$n -o off -n web3
        done

        lab boot kvm3 >&2 || die "kvm3 does not boot again"
        check "kvm3 returns with the old release, and starts its guest" starts_as kvm3 web3 booted
        site_works "both releases"
        check_fails "the status of kvm1 is ready, and covers kvm3" 0 ' web3 +on .* kvm3 .* yes$' host kvm1 fence-virtctl status --timeout=20
        check_fails "and so is that of kvm3" 0 ' web1 +on .* kvm1 .* yes$' host kvm3 fence-virtctl status --timeout=20
        check_equal "the peer protocol version of kvm1 and kvm3" 5 "$(peer_version kvm1 kvm3)"

        upgrade_under_load kvm3 kvm1 kvm3
        site_works "all upgraded"
        for n in 1 2 3; do
                check "kvm$n has rejected no message" journal_lacks kvm$n 'failed authentication|incompatible peer'
                check "kvm$n has read its state files" journal_lacks kvm$n 'Failed to read /(run|var/lib)/fence-virt'
                check "the start gate of kvm$n is open" host kvm$n test -e /run/fence-virt-gate/open
                check "kvm$n has declared its members" host kvm$n grep -x "name web$n" /var/lib/fence-virt/declaration
                check "kvm$n warns of no peer" warns_of_no_peer kvm$n
                check "kvm$n has no failed unit" prints_nothing host kvm$n systemctl list-units --failed --no-legend 'fence-virt*'
        done
}
