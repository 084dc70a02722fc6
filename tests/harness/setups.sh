# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Runs tables of healthy and broken set-ups, on top of tests/lib.sh. Each row compares the verdict of "fence-virtctl status" with a real
# off request, and applies the cure of "fence-virtctl doctor". A script's first argument is a regular expression that selects rows.
#
# The script sets $site (the host that is examined) and $victim, and defines:
#   real_off                       a guest asks for the victim to be powered off [over TCP]
#   victim_state                   prints "off", or something that identifies the running instance [its QEMU on $site]
#   restore                        restores the healthy set-up, and starts the victim
# and, for the last two kinds of rows:
#   real_reboot                    a guest asks for the victim to be rebooted
#   stop_victim, start_victim      as a crash does, and as an administrator does
#
# Rows. CHANGE and REPAIR are shell code; there, "on CODE" runs code in /etc/fence-virt of $site.
#   healthy NAME [CHANGE]          status and doctor succeed, and so does off
#   needs_person NAME              while the victim runs, the only warning is that the loss of a host needs a person
#   broken NAME ID CHANGE [REPAIR] status fails, and so does off. doctor reports ID, a regular expression. Its commands repair it; or, where no command can,
#                                  REPAIR does what its text says
#   degraded NAME ID CHANGE [REPAIR]   the same, but the victim is not affected: status says so, and off succeeds
#   uncertain NAME ID CHANGE [REPAIR]  the same, but status cannot know that off succeeds
#   latent NAME ID CHANGE [REPAIR] status succeeds, and so does off, but doctor reports ID
#   unseen NAME ID CHANGE [REPAIR] the request comes by a way that is no member's, so status only warns. doctor reports ID
#   stays_unfenced NAME ID CHANGE [REPAIR]   status succeeds, but its first line says that a stopped guest could not be fenced, which is so
#   stays_off NAME ID CHANGE [REPAIR]  likewise, that a rebooted guest may not come back, and it does not
#
#   ctl SCHEMA ARGUMENT...         runs fence-virtctl --json on $site, and keeps the output for validate
#   validate                       checks all that output against data/schema
declare -F finish >/dev/null || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

site='' victim='' selected=${1:-.}
mkdir "$scratch/json"

# The executor answers the ping only after it has read the files.
on() {
        host "$site" bash -ec "cd /etc/fence-virt
                reload() { systemctl reload fence-virt-exec && busctl -q call org.fencevirt1 / org.freedesktop.DBus.Peer Ping; }
                $1"
}

ctl() {
        host "$site" fence-virtctl "$2" --json "${@:3}" | tee -a "$scratch/json/$1"
}

holds() { # FILE FILTER [JQ OPTION...]
        [ -s "$scratch/$1" ] && jq -e "${@:3}" "$2" "$scratch/$1" >/dev/null
}

# The verdict must not depend on the speed of the machine.
is_ready() {
        ctl status status --timeout=20 >"$scratch/status"
}

examine() {
        ctl doctor doctor >"$scratch/doctor"
}

reports() { # ID
        examine
        # shellcheck disable=SC2016
        holds doctor 'any(.checks[]; (.id | test("^(" + $id + ")$")) and .severity != "ok")' --arg id "$1"
}

# Unlike "not reports", this fails if doctor gives no result.
does_not_report() { # ID
        examine
        # shellcheck disable=SC2016
        holds doctor '.checks != [] and all(.checks[]; (.id | test("^(" + $id + ")$") | not) or .severity == "ok")' --arg id "$1"
}

doctor_says() { # REGEX
        # shellcheck disable=SC2016
        holds doctor 'any(.checks[]; .cause + .cure | test($regex))' --arg regex "$1" || { echo "doctor does not say $1"; return 1; }
}

findings() {
        jq -r '.checks[] | select(.severity != "ok") | "[\(.severity) \(.id): \(.summary) | \(.cause) | \(.commands | join("; "))]"' "$scratch/doctor"
}

verdict_is() { # EXIT-STATUS
        is_ready
        [ $? = "$1" ] && holds status ".ready == ($1 == 0)" && return
        jq -c '[.ready, .summary]' "$scratch/status"
        return 1
}

only_warns_of_loss() {
        is_ready && jq -c '[.problems[].summary]' "$scratch/status" && holds status '[.problems[].id] == ["loss-needs-person"]'
}

victim_is_fenceable() {
        # shellcheck disable=SC2016
        holds status 'any(.groups[].members[]; .name == $name and .fenceable)' --arg name "$victim"
}

real_off() { ask_by_tcp 10; }
victim_state() { qemu_state "$site"; }

off_works() {
        real_off && [ "$(victim_state)" = off ]
}

off_fails() {
        local before rc=0
        before=$(victim_state)
        real_off || rc=$?
        echo "the agent ended with $rc"
        [[ $rc =~ ^(1|3|255)$ ]] && [ "$(victim_state)" = "$before" ]
}

# Runs the commands of all failures and of this ID, after checking that the text shows them unchanged.
cure() { # ID
        local text command
        jq -r --arg id "$1" '.checks[] | select(.severity == "fail" or .id == $id) | .commands[]' "$scratch/doctor" >"$scratch/cure"
        text=$(host "$site" fence-virtctl doctor)
        [ -s "$scratch/cure" ] || { echo "no command: $(findings)"; return 1; }
        while IFS= read -r command; do
                grep -qF -- " $command" <<<"$text" || { echo "not printed: $command"; return 1; }
        done <"$scratch/cure"
        host "$site" bash -ec "$(<"$scratch/cure")" </dev/null >"$scratch/cured" 2>&1 || { cat "$scratch/cure" "$scratch/cured" | tr '\n' ';'; return 1; }
}

begin_row() { # NAME CHANGE
        [[ $1 =~ $selected ]] || return
        restore >"$scratch/restore" 2>&1
        wait_until 90 is_ready || {
                examine
                die "before '$1', the set-up is not healthy: $(findings) $(tail -n 2 "$scratch/restore")"
        }
        eval "$2" >"$scratch/change" 2>&1 || fail "$1" "cannot be set up: $(tail -n 2 "$scratch/change")"
}

healthy() {
        begin_row "$1" "${2:-}" || return 0
        wait_until 30 is_ready
        check "$1: status says ready" verdict_is 0
        if examine; then pass "$1: doctor finds no failure"; else fail "$1: doctor finds no failure" "$(findings)"; fi
        check "$1: off works" off_works
}

needs_person() {
        begin_row "$1" '' || return 0
        check "$1: the only warning is that a loss needs a person" only_warns_of_loss
}

diagnose() { # NAME ID CHANGE
        begin_row "$1" "$3" || return
        if wait_until 30 reports "$2"; then pass "$1: doctor reports $2"; else fail "$1: doctor reports $2" "$(findings)"; fi
        echo "# $1: $(findings | grep -v never-)" >&2
        # shellcheck disable=SC2016
        check "$1: with cause and cure" holds doctor 'all(.checks[] | select(.id | test("^(" + $id + ")$")); .cause != "" and (.cure != "" or .commands != []))' --arg id "$2"
}

is_repaired() { # ID
        does_not_report "$1" && holds doctor .ok && is_ready
}

repair() { # NAME ID [REPAIR]
        if [ -n "${3:-}" ]; then
                eval "$3" >"$scratch/change" 2>&1 || fail "$1" "cannot be repaired: $(tail -n 2 "$scratch/change")"
        else
                check "$1: the commands of the cure succeed" cure "$2"
        fi
        if wait_until 40 is_repaired "$2"; then pass "$1: the cure repairs it"; else fail "$1: the cure repairs it" "$(findings)"; fi
}

broken() {
        diagnose "$1" "$2" "$3" || return 0
        check "$1: doctor fails" holds doctor '.ok == false'
        check "$1: status says not ready" verdict_is 1
        check "$1: off fails or times out" off_fails
        repair "$1" "$2" "${4:-}"
        check "$1: then off works" off_works
}

degraded() {
        diagnose "$1" "$2" "$3" || return 0
        check "$1: status says not ready" verdict_is 1
        check "$1: but that $victim can be fenced" victim_is_fenceable
        check "$1: off works" off_works
        repair "$1" "$2" "${4:-}"
}

uncertain() {
        diagnose "$1" "$2" "$3" || return 0
        check "$1: status says not ready" verdict_is 1
        check "$1: and does not promise that $victim can be fenced" not victim_is_fenceable
        check "$1: although off works" off_works
        repair "$1" "$2" "${4:-}"
}

latent() {
        diagnose "$1" "$2" "$3" || return 0
        check "$1: status says ready" verdict_is 0
        check "$1: off works" off_works
        repair "$1" "$2" "${4:-}"
}

unseen() {
        diagnose "$1" "$2" "$3" || return 0
        check "$1: off fails or times out" off_fails
        repair "$1" "$2" "${4:-}"
        check "$1: then off works" off_works
}

first_line_is() { # REGEX FULLY-READY
        verdict_is 0 || return
        jq -c '[.summary, .fully_ready]' "$scratch/status"
        # shellcheck disable=SC2016
        holds status '(.summary | test($regex)) and .fully_ready == $fully' --arg regex "$1" --argjson fully "$2"
}

is_fully_ready() {
        first_line_is '^Ready: ' true
}

announces() { # NAME ID CLAUSE
        check "$1: the first line says so" first_line_is "^Ready, but .*$3" false
        # shellcheck disable=SC2016
        check "$1: because of $2" holds status 'any(.problems[]; .id == $id and .limit != null)' --arg id "$2"
        check "$1: doctor agrees" holds doctor '.ok and .fully_ready == false'
}

stopped_victim_is_fenced() {
        stop_victim && off_works
}

victim_runs_anew() { # STATE
        local now
        now=$(victim_state) && [ "$now" != off ] && [ "$now" != "$1" ]
}

victim_returns() {
        local before
        before=$(victim_state)
        [ "$before" != off ] && real_reboot && wait_until 30 victim_runs_anew "$before"
}

victim_is_left_off() {
        real_reboot && wait_until 30 reports 'start-(held|dropped)' && [ "$(victim_state)" = off ]
}

stays_unfenced() {
        diagnose "$1" "$2" "$3" || return 0
        announces "$1" "$2" 'a stopped guest could not be fenced'
        stop_victim >&2
        check "$1: off fails or times out once it has stopped" off_fails
        # A cure may need a running victim. But one with an outdated image starts only after the cure.
        start_victim >"$scratch/change" 2>&1
        repair "$1" "$2" "${4:-}"
        [ "$(victim_state)" != off ] || wait_until 30 start_victim
        check "$1: then a stopped guest is fenced" stopped_victim_is_fenced
        check "$1: which makes the first line plain" wait_until 30 is_fully_ready
}

stays_off() {
        diagnose "$1" "$2" "$3" || return 0
        announces "$1" "$2" 'a rebooted guest may not come back'
        check "$1: it stays off after a reboot" victim_is_left_off
        repair "$1" "$2" "${4:-}"
        check "$1: then the held restart is made" wait_until 70 victim_runs_anew off
        check "$1: and the first line is plain" wait_until 30 is_fully_ready
}

# --- for the scripts -------------------------------------------------------------------------------------------------------
save_files() { # HOST...
        local h
        for h; do
                host "$h" cp -a /etc/fence-virt /root/healthy
        done
}

# Keeps the directories, which the executor watches.
restore_files() { # HOST...
        local h
        for h; do
                host "$h" sh -c 'find /etc/fence-virt -type f -delete; cp -a /root/healthy/. /etc/fence-virt; systemctl reload-or-restart fence-virt-exec'
        done
}

ask_by_tcp() { # SECONDS
        host "$site" fence_virt -T 127.0.0.1 -k /root/healthy/keys/default.key -t "$1" -o off -n "$victim"
}

qemu_state() { # HOST
        qemu_pid "$1" "$victim" || { [ $? = 1 ] && echo off; }
}
