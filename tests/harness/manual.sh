# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Types the commands of the manual, on top of tests/lib.sh. PAGE is relative to docs, and guide.py describes the blocks. Lint rejects a block
# that no script names to follow or type_section.
#
#   type_section PAGE HEADING [BLOCK...]   types these blocks, or all. Fails if a command does, unless its output in the manual shows a failure;
#                                  and if it does not print that output. A command that only reads is repeated until it does
#   follow PAGE HEADING [BLOCK...] the same as a check
#   run_section PAGE HEADING [BLOCK...]   for another site than the manual's: types only the commands that change something, and prints their output
#   typed_command PAGE REGEX       prints the first line of a code block that matches, without its prompt
#   code_block FILE HEADING N      prints the Nth code block after that heading
#
#   all_hosts, all_nodes           where the prompts hosts# and nodes# type [kvm1 kvm2, node1 node2]
#   skip_commands=REGEX            those that match are not typed
#   reading_seconds=N              for a command that only reads [90]
#   type_command MACHINE COMMAND   runs one; a script may replace it. A command that asks for a password gets that of the BMCs
#   $scratch/printed               all output so far
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

exec {transcript}>&2 # check() keeps only the last line of a command's output
reading_commands='^(fence-virtctl( host| gate| history( --all-hosts)?)?|pcs [a-z]+ (status|history)|journalctl .*|grep .*)$'
shown_failure=$'(^|\n)(Not ready|FAIL |DENIED |error: )'

type_command() {
        host "$1" bash -c "cd /root && $2" <<<secret
}

# Calls STEP MACHINE COMMAND SHOWN for each command and each machine of its prompt, until one fails.
for_steps() { # STEP PAGE HEADING [BLOCK...]
        local steps prompt command shown machine
        steps=$(mktemp -p "$scratch")
        python3 "$top/tests/harness/guide.py" steps "$top/docs/$2" "${@:3}" >"$steps" || return
        while read -rd '' prompt && read -rd '' command && IFS= read -rd '' shown; do
                [[ -z ${skip_commands:-} || ! $command =~ $skip_commands ]] || continue
                [[ ! $command =~ ^systemctl\ (poweroff|reboot)$ ]] || command+=' --no-block'
                case $prompt in
                hosts) prompt=${all_hosts:-kvm1 kvm2} ;;
                nodes) prompt=${all_nodes:-node1 node2} ;;
                esac
                for machine in $prompt; do
                        "$1" "$machine" "$command" "$shown" </dev/null || return
                done
        done <"$steps"
}

# Sets the caller's output, and prints how it differs from the manual. Returns 1 for another output, and 2 for another exit status.
does_as_shown() { # MACHINE COMMAND SHOWN
        local rc=0 wanted=0
        output=$(type_command "$1" "$2" 2>&1) || rc=$?
        [[ ! $3 =~ $shown_failure ]] || wanted=1
        if [ $rc != $wanted ]; then
                echo "ended with $rc: $(tail -n 1 <<<"$output")"
                return 2
        fi
        [ -z "$3" ] || python3 "$top/tests/harness/guide.py" compare "$3" <<<"$output" 2>&1 || return 1
}

# A wrong output does not stop the section, so that one run shows all of them.
checked_step() { # MACHINE COMMAND SHOWN
        local output rc end=$((SECONDS + ${reading_seconds:-90})) why=$scratch/why.$BASHPID
        while :; do
                does_as_shown "$@" >"$why" && rc=0 || rc=$?
                [[ $rc != 0 && $2 =~ $reading_commands && $SECONDS -lt $end ]] || break
                sleep 1
        done
        printf '%s# %s\n%s\n' "$1" "$2" "$output" | tee -a "$scratch/printed" >&"$transcript"
        [ $rc = 0 ] || differences+="$1# $2: $(<"$why"). "
        [ $rc != 2 ]
}

type_section() {
        local differences=''
        for_steps checked_step "$@" && [ -z "$differences" ] && return
        echo "${differences:-the section cannot be read}"
        return 1
}

follow() {
        check "$1: $2${3:+ (${*:3})}" type_section "$@"
}

changing_step() { # MACHINE COMMAND
        [[ $2 =~ $reading_commands ]] || type_command "$1" "$2"
}

run_section() {
        for_steps changing_step "$@"
}

typed_command() {
        sed -nE "/^\`{3}/,/^\`{3}/{s/^[a-z0-9]+# //;p}" "$top/docs/$1" | grep -Em 1 "$2" || echo false
}

code_block() {
        sed -n "/^$2\$/,\$p" "$top/$1" | awk -v n="$3" '/^```/ { i++; next } i == 2 * n - 1' | grep '' || echo false
}
