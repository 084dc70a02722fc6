# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Shared helpers for the scripts in tests/interop, tests/lab and tests/guest. A script starts with
#
#       #!/bin/bash
#       . "$(dirname "$0")/../lib.sh"
#
# calls the functions below and ends with `finish`. It is run as root, by tools/check or by hand, and prints PASS or FAIL for each check; a
# script without any counts as failed. Everything it started is cleaned up on exit, however it exits.
#
# Results
#   pass NAME, fail NAME WHY...
#   check NAME CMD...              PASS when CMD succeeds; else FAIL with the last line of its output
#   check_not NAME CMD...          PASS when the predicate CMD exits with 1. A request needs one of the next checks instead, since the
#                                  agent also exits with 1 if it cannot log in
#   check_fails NAME STATUS REGEX CMD...   CMD exits with STATUS ("1", "1|4"), and a line of its output matches
#   check_refused NAME HOST CAUSE CMD...   the agent CMD exits with 1, and HOST records that FENCE_CAUSE meanwhile. Where cases share
#                                  an ID, CAUSE is "ID: REGEX", and the reason must match too
#   check_denied NAME HOST CAUSE CMD...    the same for the exit status 3
#   check_refused_or_late NAME HOST CAUSE CMD...   the same as check_refused, or the agent says that its timeout has passed
#   not CMD...                     succeeds when CMD exits with 1. Unlike `!`, it fails when CMD could not answer
#   prints_nothing CMD...          succeeds when CMD does, without output
#   output_lacks REGEX CMD...      succeeds when CMD does, with output, and no line matches
#   check_equal NAME WANT GOT
#   check_match NAME REGEX TEXT    a line of TEXT matches
#   adopt CMD...                   forwards and counts the PASS and FAIL lines that CMD prints; fails if there are none
#   die WHY...                     reports a fatal FAIL, cleans up and exits
#   finish                         ends the script: 0 when something passed and nothing failed
#   wait_until SECONDS CMD...      0 as soon as CMD succeeds, 1 after that time. CMD is tried 20 times a second
#   never SECONDS CMD...           0 if CMD has not succeeded within that time, and then exits with 1
#   at_exit CMD...                 CMD is run when the script ends, the last one first
#
# Environment
#   BUILD                          the build directory [build-check/gcc]
#   LAB_TAG, LAB_DIR               as for tools/lab
#   $scratch                       a directory of the script's own, removed at the end
#   $top                           of the source tree
#
# Hosts (tools/lab: a real systemd as PID 1, on a common bridge; names up to 10 characters)
#   host_up NAME [ADDR/LEN]        boots a host with the product installed, nothing of it started
#   product_install NAME           installs it on a host that is up
#   bare_up NAME [ADDR/LEN]        boots a host without it: Debian's programs, and our agent as /usr/local/sbin/fence_{virt,xvm}
#   host NAME CMD...               runs CMD there, with its exit status
#   put NAME PATH                  writes standard input to a file there (0644, root)
#   address NAME                   its address
#   root_of NAME                   its root, as a path here
#   lab CMD...                     tools/lab: cut, heal, kill, boot, down...
#   has_power NAME, has_no_power NAME   both fail for a host that the lab does not know
#   status_is HOST TEXT            succeeds when the status line of its executor matches
#   unit_pause HOST UNIT, unit_resume HOST UNIT   stops and continues its main process
#   give_key HOST NAME             copies HOST's default.key to NAME's /etc/cluster/fence_xvm.key
#
#   libvirt_pair A B               two hosts as of host_up, with libvirtd, between which domains migrate live, and with storage that
#                                  both see. pair_up=boot: without the product
#   migrate FROM TO NAME [OPTION...]   as `virsh migrate --live` does
#   firewalld_start HOST           starts firewalld, and waits until it answers
#
# Domains (TCG, 32 MiB, an empty disk: QEMU sits in its firmware, and that is enough to be fenced)
#   libvirt_up HOST                starts libvirtd.socket and waits until libvirtd answers
#   domain_disk=DIR                where images are, for those made from now on [/var/lib/libvirt/images]; $LAB_SHARE on hosts of
#                                  libvirt_pair: shared storage; empty: domains have no disk
#   domain_xml NAME [UUID [DEVICES]]   prints XML
#   boot_sector SOURCE FILE        assembles one, for a guest that has to do something
#   domain_put HOST NAME [UUID [DEVICES]]   makes its image, and writes the XML to /run/NAME.xml
#   domain_define HOST NAME ...    does that and defines it; domain_start HOST NAME ... also starts it
#   domain_state HOST NAME         as virsh says it: "running", "shut off", ...
#   qemu_pid HOST NAME             pid of its QEMU as seen in HOST; 1 when there is none, 2 when that is unknown
#   qemu_gone HOST PID             succeeds when no such process is there, or only a zombie without other threads; 1 when it runs,
#                                  2 when that is unknown
#   has_cleaned_up HOST NAME       succeeds once libvirt no longer reports an instance whose QEMU has exited
#   are_channels_connected HOST NAME   succeeds when its QEMU has a channel, and no channel or port on the shared socket is cut
#   qemu_replaced HOST NAME PID    succeeds when the domain runs, and as another process than PID
#   ends_qemu HOST NAME CMD...     succeeds when the domain runs, CMD succeeds, and that QEMU is gone when CMD returns
#   reboots_over_tcp HOST OWNER NAME [KEY]   succeeds when a request to HOST, with that key [default], reboots the domain on OWNER
#   libvirt_silence HOST           stops libvirtd with a signal and hides its definitions, so that nothing can answer for it;
#                                  libvirt_revive HOST undoes that
#   libvirt_lock HOST              as vdsm does on hosts of oVirt: to change a domain now takes a password. /run/vdsm/auth.conf
#                                  has it, in libvirt's format. Read-only access (virsh -r) needs none
#   late_kills HOST MSEC SEED [PROCEDURE...]   delays "destroy" calls to libvirtd by up to MSEC, as on a busy host; or these procedures
#                                  of its protocol
#   late_calls HOST                prints how many it has delayed so far; has_late_calls HOST [N] succeeds if that is more than N [0]
#   slow_kills HOST                takes CAP_KILL from fenced-change, so that the kill of a stopped QEMU lasts ten seconds. Call it
#                                  before the first request
#   slow_hook_up HOST              installs a libvirt hook of the site. After slow_hook_set HOST SECONDS|fail, it delays or fails each
#                                  start; slow_hook_has_begun HOST DOMAIN succeeds once it has been called since
#   started_as HOST NAME REASON    it runs, and was "booted" or "restored"
#   holds_nothing HOST             succeeds when no start is pending there
#
# Audit
#   audit HOST [FIELD=VALUE...]    the records that match, oldest first, one JSON object a line
#   journal_lacks HOST REGEX       succeeds when its journal can be read, and no field matches
#   audit_field HOST FIELD [FIELD=VALUE...]   that field of the newest record that matches
set -uo pipefail
[ ! -t 0 ] || exec </dev/null # fence-virtctl asks questions on a terminal

top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
BUILD=$(realpath -m "${BUILD:-$top/build-check/gcc}")
export LAB_TAG=${LAB_TAG:-chk}
export LAB_DIR=${LAB_DIR:-/run/lab-$LAB_TAG}
export LAB_SHOW=$top
scratch=$(mktemp -d)
n_passed=0 n_failed=0 at_exit=() hosts_used=

pass() {
        n_passed=$((n_passed + 1))
        printf 'PASS %s\n' "$1"
}

fail() {
        local name=$1
        shift
        n_failed=$((n_failed + 1))
        printf 'FAIL %s: %s\n' "$name" "$(tr '\n' ' ' <<<"$*")"
}

check() {
        local name=$1 output rc
        shift
        output=$("$@" 2>&1)
        rc=$?
        if [ $rc = 0 ]; then
                pass "$name"
        else
                fail "$name" "$* ended with $rc: $(tail -n 1 <<<"$output")"
        fi
}

check_not() {
        check_fails "$1" 1 '' "${@:2}"
}

check_fails() {
        local name=$1 output rc=0
        output=$("${@:4}" 2>&1) || rc=$?
        if [[ "|$2|" = *"|$rc|"* ]]; then
                check_match "$name" "$3" "$output"
        else
                printf '%s:\n%s\n' "$name" "$output" >&2
                fail "$name" "${*:4} ended with $rc instead of $2: $(tail -n 1 <<<"$output")"
        fi
}

check_refused() {
        check_fails "$1" 1 "$(cause_pattern "$3")" with_causes "$2" "${@:4}"
}

check_denied() {
        check_fails "$1" 3 "$(cause_pattern "$3")" with_causes "$2" "${@:4}"
}

check_refused_or_late() {
        check_fails "$1" '1|255' "$(cause_pattern "$3")|(reply|host) in time" with_causes "$2" "${@:4}"
}

cause_pattern() { # CAUSE
        local id reason
        IFS=: read -r id reason <<<"$1"
        echo "^cause ($id): ${reason:+.*(${reason# })}"
}

# Runs CMD and prints the failures that HOST records for it, except for the list request that the agent sends after one.
with_causes() { # HOST CMD...
        local since=$EPOCHREALTIME rc=0
        "${@:2}" || rc=$?
        audit "$1" --since "@$since" | jq -r 'select(.FENCE_CAUSE and .FENCE_ACTION != "list") | "cause \(.FENCE_CAUSE): \(.FENCE_REASON)"'
        return $rc
}

not() {
        local rc=0
        "$@" || rc=$?
        [ $rc = 1 ]
}

prints_nothing() {
        local output
        output=$("$@") || return 2
        printf %s "$output"
        [ -z "$output" ]
}

output_lacks() {
        local output
        output=$("${@:2}") && [ -n "$output" ] || return 2
        not grep -aE -- "$1" <<<"$output"
}

check_equal() {
        if [ "$2" = "$3" ]; then
                pass "$1"
        else
                fail "$1" "wanted '$2', got '$3'"
        fi
}

check_match() {
        if grep -qE -- "$2" <<<"$3"; then
                pass "$1"
        else
                fail "$1" "no line of '$3' matches '$2'"
        fi
}

adopt() {
        local line before=$((n_passed + n_failed)) failed_before=$n_failed
        while IFS= read -r line; do
                case $line in
                "PASS "*) pass "${line#PASS }" ;;
                "FAIL "*)
                        n_failed=$((n_failed + 1))
                        printf '%s\n' "$line"
                        ;;
                esac
        done < <("$@" 2>"$scratch/adopted" || echo "FAIL $*: ended with $?: $(tail -n 1 "$scratch/adopted")")
        [ $n_failed = $failed_before ] || cat "$scratch/adopted" >&2
        [ $((n_passed + n_failed)) != $before ] || fail "$*" "tested nothing"
}

die() {
        fail "$(basename "$0")" "$@"
        exit 1
}

finish() {
        [ $n_passed -gt 0 ] && [ $n_failed = 0 ]
        exit
}

wait_until() {
        local end=$((${EPOCHREALTIME/./} + $1 * 1000000))
        shift
        until "$@" >/dev/null 2>&1; do
                ((${EPOCHREALTIME/./} < end)) || return 1
                (read -rt 0.05 <> <(:)) || : # in a subshell, since <(:) would replace the caller's $!
        done
}

never() {
        not wait_until "$@" && not "${@:2}"
}

at_exit() {
        at_exit+=("$(printf '%q ' "$@")")
}

clean_up() {
        local rc=$? i
        trap '' HUP INT TERM
        for ((i = ${#at_exit[@]} - 1; i >= 0; i--)); do
                eval "${at_exit[i]}" || :
        done
        [ $n_failed = 0 ] || for i in $(lab list | cut -d ' ' -f 1); do # what a rare failure has left
                timeout 10 "$top/tools/lab" exec "$i" journalctl -q -n 200 -o short-precise -u 'fence-virt*' -u libvirtd >&2
        done
        [ -z "$hosts_used" ] || lab down-all --force
        rm -rf "$scratch"
        exit $rc
}
trap clean_up EXIT
trap 'exit 1' HUP INT TERM

# --- hosts -----------------------------------------------------------------------------------------------------------
lab() {
        "$top/tools/lab" "$@"
}

boot() {
        hosts_used=yes
        lab up "$@" >"$scratch/up" 2>&1 || die "host $1 does not boot: $(tail -n 1 "$scratch/up")"
}

host_up() {
        boot "$@"
        product_install "$1"
}

product_install() {
        DESTDIR=$(root_of "$1") meson install -C "$BUILD" --no-rebuild --quiet >"$scratch/install" 2>&1 ||
                die "cannot install on $1: $(tail -n 1 "$scratch/install")"
        host "$1" sh -c 'systemd-sysusers && systemd-tmpfiles --create fence-virt.conf && systemctl daemon-reload && systemctl try-reload-or-restart dbus' \
                >"$scratch/install" 2>&1 || die "cannot set up $1: $(tail -n 1 "$scratch/install")"
        # The journal catalog of a running host does not pick up newly installed files.
        host "$1" journalctl --update-catalog
}

bare_up() {
        local agent
        boot "$@"
        for agent in fence_virt fence_xvm; do
                install -m 0755 "$BUILD/src/agent/fence_virt" "$(root_of "$1")/usr/local/sbin/$agent" ||
                        die "no agent in $BUILD"
        done
}

host() {
        lab exec "$@"
}

put() {
        local path
        path=$(root_of "$1")$2
        mkdir -p "$(dirname "$path")" && cat >"$path"
}

address() {
        cut -d/ -f1 "$LAB_DIR/$1/addr"
}

root_of() {
        lab root "$1"
}

power_state() { # NAME
        lab list | awk -v name="$1" '$1 == name { print $NF }'
}

has_power() {
        [ "$(power_state "$1")" = up ]
}

has_no_power() {
        [ "$(power_state "$1")" = dead ]
}

give_key() {
        put "$2" /etc/cluster/fence_xvm.key <"$(root_of "$1")/etc/fence-virt/keys/default.key" &&
                chmod 0600 "$(root_of "$2")/etc/cluster/fence_xvm.key"
}

libvirt_pair() {
        local name
        export LAB_SHARE=$scratch/share
        mkdir -p "$LAB_SHARE"
        for name in "$@"; do
                "${pair_up:-host_up}" "$name"
                migrations_up "$name"
        done
}

migrations_up() {
        host "$1" sh -c 'echo "auth_tcp = \"none\"" >>/etc/libvirt/libvirtd.conf; systemctl stop libvirtd.service 2>&1
                systemctl start libvirtd-tcp.socket' >/dev/null
        libvirt_up "$1"
}

migrate() {
        local from=$1 to=$2 name=$3
        shift 3
        host "$from" timeout 120 virsh -q migrate --live --unsafe "$@" "$name" "qemu+tcp://$(address "$to")/system" "tcp://$(address "$to")"
}

# --- domains ---------------------------------------------------------------------------------------------------------
domain_disk=/var/lib/libvirt/images

libvirt_up() {
        host "$1" systemctl start libvirtd.socket || die "libvirtd.socket does not start on $1"
        host "$1" timeout 60 virsh -q list >/dev/null || die "libvirtd does not answer on $1"
}

# The lab's kernel may lack the nftables module for reverse path filtering.
firewalld_start() {
        host "$1" sh -ec 'sed -i "s/^IPv6_rpfilter=.*/IPv6_rpfilter=no/" /etc/firewalld/firewalld.conf; systemctl start firewalld; firewall-cmd --state' >&2
}

# Without this capability, libvirt does not ask QEMU for 360 properties of its CPU, which takes most of a start. Users' domains lack
# this shortcut: the benchmarks, and one test of each window around a start, set quick_start to nothing.
quick_start="<capabilities xmlns='http://libvirt.org/schemas/domain/qemu/1.0'><del capability='cpu-unavailable-features'/></capabilities>"

domain_xml() {
        cat <<XML
<domain type='qemu'>
  <name>$1</name>${2:+<uuid>$2</uuid>}
  <memory unit='MiB'>32</memory>
  <os><type arch='x86_64'>hvm</type></os>
  <devices>$(image_xml "$1")${3:-}</devices>
  $quick_start
</domain>
XML
}

# World-writable, so that hosts that share the image need not change its owner.
image_make() { # HOST NAME
        [ -z "$domain_disk" ] || host "$1" sh -c "truncate -s 1M '$domain_disk/$2.img' && chmod 0666 '$domain_disk/$2.img'" ||
                die "no image of $2 on $1"
}

# Lab hosts share a directory on one kernel, so only <shareable/> indicates that another host may write to the image.
image_xml() { # NAME
        [ -z "$domain_disk" ] || echo "<disk type='file' device='disk'><driver name='qemu' type='raw'/>" \
                "<source file='$domain_disk/$1.img'><seclabel model='dac' relabel='no'/></source><target dev='vda' bus='virtio'/>" \
                "$([ "$domain_disk" != "${LAB_SHARE:-}" ] || echo '<shareable/>')</disk>"
}

boot_sector() { # SOURCE FILE
        as --32 -o "$2.o" "$1" || die "cannot assemble $1"
        ld -m elf_i386 --oformat binary -e 0x7c00 -Ttext 0x7c00 -o "$2" "$2.o" || die "no boot sector"
}

domain_put() {
        image_make "$1" "$2"
        domain_xml "${@:2}" | put "$1" "/run/$2.xml"
}

domain_define() {
        domain_put "$@"
        host "$1" virsh -q define "/run/$2.xml" >/dev/null || die "cannot define $2 on $1"
}

domain_start() {
        domain_define "$@"
        host "$1" virsh -q start "$2" >/dev/null || die "cannot start $2 on $1"
}

domain_state() {
        host "$1" virsh -q domstate "$2"
}

# Prints a file of the host. Returns 1 if the file does not exist, 2 if the host did not answer.
host_file() { # HOST PATH
        # shellcheck disable=SC2016
        host "$1" sh -c 'cat "$0" 2>/dev/null || { [ ! -e "$0" ] && [ -e /proc/1 ] && exit 66; }' "$2" && return
        return $(($? == 66 ? 1 : 2))
}

qemu_pid() {
        local pid rc=0
        pid=$(host_file "$1" "/run/libvirt/qemu/$2.pid") || return
        qemu_gone "$1" "$pid" || rc=$?
        [ $rc = 1 ] || return $((rc == 0 ? 1 : 2))
        echo "$pid"
}

qemu_gone() {
        local status
        [[ $2 =~ ^[1-9][0-9]*$ ]] || return 2
        status=$(host_file "$1" "/proc/$2/status") || return $(($? == 1 ? 0 : 2))
        # The state is that of the main thread. Another one may still write, or wait for its storage.
        [[ $status = *$'\nState:\t'[ZX]*$'\nThreads:\t'[01]$'\n'* ]]
}

has_cleaned_up() {
        qemu_pid "$1" "$2" || not host "$1" test -e "/run/libvirt/qemu/$2.xml"
}

are_channels_connected() {
        local channels
        channels=$(host "$1" virsh qemu-monitor-command "$2" --hmp 'info chardev' | grep -E '^charchannel|serial.sock') &&
                [[ $channels != *disconnected:* ]]
}

qemu_replaced() {
        local pid
        pid=$(qemu_pid "$1" "$2") && [ "$pid" != "$3" ]
}

ends_qemu() {
        local pid
        pid=$(qemu_pid "$1" "$2") && "${@:3}" && qemu_gone "$1" "$pid"
}

reboots_guest() { # OWNER DOMAIN COMMAND...
        ends_qemu "$@" && wait_until 30 qemu_pid "$1" "$2" && wait_until 30 started_as "$1" "$2" booted
}

reboots_over_tcp() {
        reboots_guest "$2" "$3" host "$1" fence_virt -T 127.0.0.1 -k "/etc/fence-virt/keys/${4:-default}.key" -t 60 -o reboot -n "$3"
}

libvirt_lock() {
        printf 'mech_list: scram-sha-256\nsasldb_path: /etc/libvirt/passwd.db\n' | put "$1" /etc/sasl2/libvirt.conf
        printf '[credentials-vdsm]\nauthname=vdsm@ovirt\npassword=geheim\n[auth-libvirt-localhost]\ncredentials=vdsm\n' |
                put "$1" /run/vdsm/auth.conf
        host "$1" sh -c 'echo "auth_unix_rw = \"sasl\"" >>/etc/libvirt/libvirtd.conf
                printf geheim | saslpasswd2 -p -a libvirt vdsm@ovirt && systemctl restart libvirtd.service' ||
                die "cannot lock libvirt on $1"
}

unit_pause() { host "$1" systemctl kill --kill-who=main -s STOP "$2"; }
unit_resume() { host "$1" systemctl kill --kill-who=main -s CONT "$2"; }

libvirt_silence() {
        host "$1" sh -ec 'systemctl kill --kill-who=main -s STOP libvirtd; mv /etc/libvirt/qemu /etc/libvirt/qemu.away' || die "cannot silence $1"
}

libvirt_revive() {
        host "$1" sh -ec 'mv /etc/libvirt/qemu.away /etc/libvirt/qemu; systemctl kill --kill-who=main -s CONT libvirtd' || die "cannot revive $1"
}

late_kills() { # HOST MSEC SEED [PROCEDURE...]
        host "$1" systemd-run -q --unit=late-kill -p StandardOutput=file:/run/late-kill \
                python3 "$top/tests/harness/late-kill.py" /run/libvirt/libvirt-sock "${@:2}"
        wait_until 20 host "$1" grep -qx ready /run/late-kill || die "nothing delays what libvirtd hears on $1"
        host "$1" systemctl restart 'fence-virt-exec*.service' 'debian@*.service' # make the fencing daemons reconnect through the proxy
}

late_calls() {
        grep -cx late "$(root_of "$1")/run/late-kill"
}

has_late_calls() {
        [ "$(late_calls "$1")" -gt "${2:-0}" ]
}

# A hook of the site, which libvirt calls before ours.
slow_hook_up() { # HOST
        put "$1" /etc/libvirt/hooks/qemu <<'END'
#!/bin/sh
[ "$2" = prepare ] && delay=$(cat /etc/slow-hook 2>/dev/null) || exit 0
touch "/run/slow-hook-$1"
[ "$delay" != fail ] && sleep "$delay"
END
        host "$1" chmod 0755 /etc/libvirt/hooks/qemu
}

slow_hook_set() { # HOST SECONDS|fail
        put "$1" /etc/slow-hook <<<"$2"
        host "$1" sh -c 'rm -f /run/slow-hook-*'
}

slow_hook_has_begun() { # HOST DOMAIN
        test -e "$(root_of "$1")/run/slow-hook-$2"
}

slow_kills() {
        printf '[Service]\nCapabilityBoundingSet=\n' | put "$1" /etc/systemd/system/fence-virt-change@.service.d/slow-kills.conf
        host "$1" systemctl daemon-reload || die "cannot slow down kills on $1"
}

started_as() { # HOST DOMAIN REASON
        host "$1" virsh -q domstate --reason "$2" | grep -Fx "running ($3)"
}

holds_nothing() {
        prints_nothing host "$1" ls /run/fence-virt-hook/held
}

status_is() {
        host "$1" systemctl show -P StatusText fence-virt-exec | grep -q "$2"
}

# --- audit -----------------------------------------------------------------------------------------------------------
audit() {
        local name=$1
        shift
        host "$name" journalctl --sync
        host "$name" journalctl -t fence-virt -o json --no-pager "$@"
}

journal_lacks() {
        host "$1" journalctl --sync && host "$1" journalctl -o export >"$scratch/journal" && [ -s "$scratch/journal" ] &&
                not grep -aE "$2" "$scratch/journal"
}

audit_field() {
        local name=$1 field=$2
        shift 2
        audit "$name" "$@" | tail -n 1 | python3 -c '
import json, sys
print(json.load(sys.stdin).get(sys.argv[1], ""))' "$field"
}

has_result() { # TARGET RESULT; on the host h
        [ -n "$(audit h "FENCE_TARGET=$1" "FENCE_RESULT=$2")" ]
}

stage() { # HOST ARGUMENT...; of harness/stage.py
        host "$1" python3 "$top/tests/harness/stage.py" "${@:2}" >"$scratch/stage" 2>&1 || die "$1: $2: $(tail -n 1 "$scratch/stage")"
}

is_active() { # UNIT; on the host h1
        host h1 systemctl is-active --quiet "$1"
}

ctl() { host h1 fence-virtctl "$@"; } # the libraries for several hosts replace it

status_of() { # DOMAIN: the exit status of the script's "ask"
        ask status "$1" >/dev/null 2>&1
        echo $?
}

validate() { # the JSON documents in $scratch/json
        adopt python3 "$top/tests/harness/schema.py" "$scratch/json"
}

uuid() { # NUMBER; some libraries have their own
        printf '6ee9d9e2-43a5-4e8c-a0f6-%012d' "$1"
}
