# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for upgrading lab hosts, on top of tests/lib.sh.
#
#   release_build COMMIT           builds it once from the git history; sets $release to the build directory
#   unpack HOST                    installs the files of $BUILD, and restarts nothing
#   configure HOST [VERSION]       runs the package's postinst, as for an upgrade from that version [0.1.0]
#   fences HOST OWNER DOMAIN       a request to HOST kills the domain on OWNER, and another one starts it again
#   rolling_upgrade COMMIT VERSION PEER-VERSION   upgrades kvm1 to kvm3, which run web1 to web3 on that release
#   upgrade_beside_a_lost_host VERSION            the same, after the loss of kvm3
#   corosync_site                  sets these hosts up as a corosync cluster; needs tests/harness/cluster.sh
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

release_build() {
        local tree=$top/build-check/releases/$1
        release=$tree/build
        mkdir -p "$tree"
        (
                flock 9
                [ ! -e "$tree/built" ] || exit 0
                rm -rf "$release"
                git --git-dir="$top/.git" archive "$1" | tar -x -C "$tree" &&
                        meson setup "$release" "$tree" -Dtests=disabled -Dman=disabled -Dwerror=false -Doptimization=0 -Ddebug=false &&
                        ninja -C "$release" && touch "$tree/built"
        ) 9>"$tree.lock" >&2 || die "cannot build $1; this needs a clone with the whole history"
}

unpack() {
        DESTDIR=$(root_of "$1") meson install -C "$BUILD" --no-rebuild --quiet >/dev/null || die "cannot install on $1"
}

configure() {
        local pid
        host "$1" sh -ec 'systemd-sysusers; systemd-tmpfiles --create fence-virt.conf; systemctl try-reload-or-restart dbus' &&
                host "$1" sh "$top/debian/fence-virt-host.postinst" configure "${2:-0.1.0}" &&
                pid=$(host "$1" systemctl show -P MainPID fence-virt-exec.service) &&
                host "$1" cmp "/proc/$pid/exe" /usr/lib/fence-virt/fenced-exec
}

agent() { # HOST OPTION...
        host "$1" fence_virt -T 127.0.0.1 -k /etc/fence-virt/keys/default.key -t 60 "${@:2}"
}

fences() {
        local pid
        pid=$(qemu_pid "$2" "$3") && agent "$1" -o off -n "$3" && qemu_gone "$2" "$pid" && agent "$1" -o on -n "$3" && qemu_pid "$2" "$3"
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

rolling_upgrade() {
        local n socket
        for n in 1 2 3; do
                host kvm$n systemctl start fence-virt-listen@tcp.socket
                for socket in fence-virt-{cluster,amqp}.socket; do
                        ! host kvm$n systemctl -q is-active "$socket" || host kvm$n systemctl -q enable "$socket"
                done
                host kvm$n systemctl reload-or-restart fence-virt-exec.service
        done
        site_works "$1"
        for n in 1 2 3; do
                unpack kvm$n
                host kvm$n pkill -P "$(host kvm$n systemctl show -P MainPID fence-virt-exec.service)" -KILL
                check "kvm$n unpacked: the old executor fences with new workers" fences kvm$n kvm$n web$n
                check "kvm$n is upgraded" configure kvm$n "$2"
                site_works "$n upgraded"
                check_fails "$n upgraded: the status of kvm1 is ready, and covers kvm3" 0 ' web3 +on .* kvm3 .* yes$' host kvm1 fence-virtctl
        done
        for n in $(printf '%s\n' "$3" 4 | uniq); do
                check "kvm1 has negotiated version $n with kvm3" host kvm1 journalctl -g "peer protocol version $n with kvm3"
        done
        for n in 1 2 3; do
                check "kvm$n has rejected no message" journal_lacks kvm$n 'wrong seal|failed authentication|incompatible peer'
                check "kvm$n has read its state files" journal_lacks kvm$n 'Failed to read /(run|var/lib)/fence-virt'
                check "the start gate of kvm$n is open" host kvm$n test -e /run/fence-virt-gate/open
                check "kvm$n has declared its members" host kvm$n grep -x "name web$n" /var/lib/fence-virt/declaration
                check "kvm$n warns of no peer" prints_nothing host kvm$n sh -c 'fence-virtctl host | sed -n /Warning/p'
                check "kvm$n has no failed unit" prints_nothing host kvm$n systemctl list-units --failed --no-legend 'fence-virt*'
        done
}

# The third host is lost before the other two are upgraded, so all that they know of it comes from the files of the old release.
upgrade_beside_a_lost_host() { # VERSION
        local n
        wait_until 60 host kvm1 grep -q web3 /var/lib/fence-virt/inventory || die "web3 is not listed"
        lab kill kvm3
        wait_until 60 host kvm1 fence-virtctl host kvm3 off >&2 || die "kvm3 cannot be confirmed"
        check "the old release confirms the lost guest off" wait_until 60 agent kvm1 -o off -n web3
        for n in 1 2; do
                unpack kvm$n
                check "kvm$n is upgraded" configure kvm$n "$1"
                check "$n upgraded: kvm3 is still down" wait_until 60 host kvm1 sh -c 'fence-virtctl host | grep -E "^kvm3 +[0-9]+ +down"'
                check "$n upgraded: its guest is still known, and off" agent kvm1 -o off -n web3
        done
        check "the fence is still recorded for it" host kvm1 grep -E '^3 ([0-9]+ ){10}[1-9].* kvm3$' /var/lib/fence-virt/hosts
}
