# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# The host, the faults and the comparison of tests/operator/verdicts and tests/long/verdicts. The host h1 has
# the members running and crashed. With a channel, the Linux guest alice asks; otherwise the machine g1.
#
#   site_up TRANSPORT              also checks that the host is ready, and that both reboots work
#   list_faults                    one on each line, as "KIND SUBJECT"; none that an earlier site has had
#   try_fault KIND SUBJECT [WANTED]   injects the fault, checks that the verdict agrees with the two reboots
#                                  and blames SUBJECT, and repairs the host. WANTED: such as
#                                  "ready works works"
#   $n_faults, $n_failed_fences    how many faults were injected, and how many reboots have failed under them
. "$(dirname "${BASH_SOURCE[0]}")/../guest/lib.sh"

touch "$scratch/seen"
n_faults=0 n_failed_fences=0

ask() { # ACTION DOMAIN
        case $transport in
        serial) guest_run alice "fence_virt -t 6 -o $1 -n $2" ;;
        tcp) host g1 fence_virt -T "$(address h1)" -t 6 -o "$1" -n "$2" ;;
        multicast) host g1 /usr/sbin/fence_xvm -t 6 -o "$1" -H "$2" ;;
        esac
}

site_up() {
        local name
        transport=$1 socket=fence-virt-listen@$1.socket
        guests_up h1
        for name in running crashed; do
                domain_start h1 $name '' "$([ "$1" != serial ] || guest_port $name shared-channel)"
        done
        printf '%s\n' '[Multicast]' LocalGuestsOnly=no | put h1 /etc/fence-virt/fence-virt.conf
        host h1 systemctl -q enable --now "$socket"
        if [ "$1" = serial ]; then
                guest_define h1 alice shared-channel
                guest_boot alice
                group h1 web alice running crashed
        else
                bare_up g1
                wait_until 30 give_key h1 g1 || die "no key"
                put h1 /etc/fence-virt/groups.d/web.conf <<<$'[Group]\nMembers=running crashed\nSources=key:default'
        fi
        repair
        observe
        check_equal "$1: control: nothing is broken" "ready works works" "$got"
        repair
}

has_run() { # UNIT-FILE
        grep -qE "^${1%@.*}(@.*\.${1##*.})?\$" "$scratch/units"
}

list_all_faults() {
        local unit path
        host h1 journalctl -q -o cat --output-fields=UNIT _PID=1 | sort -u >"$scratch/units"
        # LogLevelMax= keeps the starts of some services out of the journal.
        for unit in $(host h1 systemctl list-units --plain --no-legend 'fence-virt*.socket' | cut -d ' ' -f 1); do
                [ "$(unit_property "$unit" NAccepted)" = 0 ] || echo "${unit%.socket}@any.service"
        done >>"$scratch/units"
        for unit in $(host h1 systemctl list-unit-files --no-legend 'fence-virt*' | cut -d ' ' -f 1); do
                has_run "$unit" || continue
                [ "$unit" != fence-virt-listen@.service ] || unit=fence-virt-listen@$transport.service
                echo "masked $unit"
                [[ $unit != *.@(service|socket) ]] || printf '%s\n' {fails,hangs}" $unit"
        done
        for path in $(host h1 sh -c "find /etc/fence-virt* /run/fence-virt* /var/lib/fence-virt* -maxdepth 1 ! -name 'accepted.*' \( -type d -o -type s \)
                        find /etc/fence-virt/keys -type f"); do
                printf '%s\n' {removed,closed}" $path"
        done
}

# The key matters only to the transports that use it.
list_faults() {
        list_all_faults | grep -vxFf <(grep -v /keys "$scratch/seen") | tee -a "$scratch/seen"
}

has_no_jobs() { prints_nothing host h1 systemctl list-jobs --no-legend; }

# As at a boot, but the guests keep running.
start_again() {
        host h1 sh -c "systemctl daemon-reload; systemctl cancel; systemctl stop 'fence-virt*'; systemctl reset-failed
                systemctl start --no-block $socket" 2>/dev/null
        wait_until 4 has_no_jobs
        [ "$transport" != serial ] || sleep 2 # QEMU connects again
}

unit_property() { # UNIT PROPERTY
        host h1 systemctl show -P "$2" "${1/@./@any.}"
}

# Each break_KIND succeeds only if its fault is in place.
break_masked() {
        host h1 systemctl mask --runtime "$1"
        start_again
        [ "$(unit_property "$1" LoadState)" = masked ]
}

start_with() { # UNIT COMMAND
        local section=${1##*.}
        printf '[%s]\nExecStartPre=%s\n' "${section^}" "$2" | put h1 "/run/systemd/system/$1.d/zz-fault.conf"
        start_again
        [[ $(unit_property "$1" ExecStartPre) = *"argv[]=$2 ;"* ]]
}

break_fails() { start_with "$1" /bin/false; }
break_hangs() { start_with "$1" '/bin/sleep 600'; }

break_removed() {
        broken_path=$1
        # It is renamed first, since a service may write to a directory while that is being emptied.
        host h1 sh -ec "[ -S $1 ] || cp -a $1 /root/saved; mv -T $1 $1.\$\$; rm -r $1.\$\$ || :"
}

break_closed() {
        broken_path=$1
        host h1 sh -ec "stat -c 'chown %U:%G %n; chmod %a %n' $1 >/root/reopen
                chown root:root $1; chmod 0 $1"
}

is_ready() { host h1 fence-virtctl status --json --timeout=10 | jq -e .fully_ready; }

repair() {
        local name
        host h1 sh -c "rm -f /run/systemd/system/fence-virt*.d/zz-fault.conf; find /run/systemd/system -name 'fence-virt*' -type l -delete
                [ ! -e /root/saved ] || { rm -rf ${broken_path:-}; mv /root/saved ${broken_path:-}; }
                [ ! -e /root/reopen ] || { sh /root/reopen; rm /root/reopen; }
                systemd-tmpfiles --create fence-virt.conf"
        start_again
        for name in running crashed; do
                wait_until 20 has_cleaned_up h1 $name
                host h1 fence-virtctl gate cancel $name >/dev/null 2>&1
                qemu_pid h1 $name >/dev/null || wait_until 20 host h1 virsh -q start $name
        done
        wait_until 40 is_ready || die "h1 does not recover: $(host h1 fence-virtctl)"
}

# Prints "ready", "not-ready", or the limits of its warnings.
verdict() {
        host h1 fence-virtctl status --json --timeout=4 >"$scratch/status"
        jq -r 'if .ready != true then "not-ready" elif .fully_ready then "ready" else [.problems[].limit // empty] | unique | join("+") end' "$scratch/status"
}

reboot_running() {
        if ! ends_qemu h1 running ask reboot running >&2; then
                echo fails
        elif wait_until 5 qemu_pid h1 running; then
                echo works
        else
                echo stays-off
        fi
}

reboot_crashed() {
        host h1 kill -KILL "$(qemu_pid h1 crashed)"
        wait_until 10 has_cleaned_up h1 crashed
        ask reboot crashed >&2 && echo works || echo fails
}

# The executor fences with its last valid configuration. The status fails all the same, since the files are not in force.
only_files_differ() {
        jq -e '[.problems[] | select(.severity == "fail") | .id] | length > 0 and all(startswith("configuration-"))' "$scratch/status" >/dev/null
}

# A limit may also concern a case that is not tried here, such as a saved guest.
agrees() { # VERDICT RUNNING CRASHED
        case $1 in
        not-ready) [ "$2 $3" != "works works" ] || only_files_differ ;;
        *) [[ ($2 = works || $2/$1 = stays-off/*restart* || $1 = *request*) && ($3 = works || $1 = *@(request|stopped-guest)*) ]] ;;
        esac
}

# A process that runs already, such as the executor with its loaded files or its spare worker, hides some faults until it exits.
end_processes() {
        host h1 systemctl kill -s KILL 'fence-virt*.service' 2>/dev/null
        sleep 2
        qemu_pid h1 crashed >/dev/null || host h1 virsh -q start crashed >&2
}

# Prints a regular expression for a failure that names the broken unit or path. A socket unit, its
# path and its service count as one.
right_blame() { # SUBJECT
        local stem=${1%.*}
        case $1 in
        /etc/*) echo "$1|^configuration-.*/etc/fence-virt" ;;
        /*.sock) echo "$1$(host h1 systemctl list-sockets --all --full --no-legend |
                awk -v path="$1" '$1 == path { sub(/\.socket$/, "", $2); printf "|%s@?\\.(service|socket)", $2 }')" ;;
        /*) echo "$1" ;;
        fence-virt-listen@*.socket) echo "$stem\.|^no-listener:" ;;
        *) echo "${stem%@}@?\.(service|socket|path|timer|target)" ;;
        esac
}

# Prints what the status says instead, for the faults of which it is known to name only an effect.
known_wrong_blame() { # KIND SUBJECT
        case "$1 $2" in
        "fails fence-virt-change@.service") echo '^backend-read-only: .*Lost the connection to libvirt' ;;
        "hangs fence-virt-change@.service") echo '^backend-timeout: qemu:///system' ;;
        *) return 1 ;;
        esac
}

failures() {
        jq -r '.problems[] | select(.severity == "fail") | "\(.id): \(.subject): \(.summary): \(.cause)"' \
                "$scratch/status"
}

check_blame() { # NAME KIND SUBJECT
        local text right wrong
        text=$(failures) right=$(right_blame "$3")
        echo "$text"
        if ! grep -qE "$right" <<<"$text" && wrong=$(known_wrong_blame "$2" "$3"); then
                check_match "$1: known gap: the status names only an effect" "$wrong" "$text"
        else
                check_match "$1: the status blames that" "$right" "$text"
        fi
}

observe() {
        got="$(verdict) $(reboot_running) $(reboot_crashed)"
}

try_fault() {
        local name="$transport: $1 $2"
        if ! "break_$1" "$2" >&2; then
                fail "$name" "the fault was not injected"
                repair
                return
        fi
        n_faults=$((n_faults + 1))
        observe
        if [ "$got" = "not-ready works works" ]; then
                end_processes
                got="not-ready $(reboot_running) $(reboot_crashed)"
                name+=", once the services have exited"
        fi
        n_failed_fences=$((n_failed_fences + $(grep -ow fails <<<"$got" | wc -l)))
        # shellcheck disable=SC2086
        if [[ $got = "${3:-$got}" ]] && agrees $got; then
                pass "$name: $got"
        else
                fail "$name" "$got${3:+ instead of $3}: $(jq -r .summary "$scratch/status")"
        fi
        [[ $got != not-ready* ]] || check_blame "$name" "$1" "$2"
        repair
}
