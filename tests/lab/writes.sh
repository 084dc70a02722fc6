# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for the tests that no write of a guest arrives after its fence, on top of truth.sh and harness/data-disks.sh. A row is a paused
# domain on h1 with a local boot disk and a shareable data disk. The rows of a round share one failure of the storage, and are judged by
# the bytes on their disks. Each prints a line "ROW description: outcome".
# For writes-network and writes-queued, DAEMON=fence_virtd lets Debian's daemon take the requests. Each row is then a round of its own.
#
#   writes_up                      boots h1, with libvirt and the daemon
#   serve HOST [LINE...]           starts the product there, with these further settings
#   row KIND [FIELD=VALUE...]      starts the domain $domain, and adds it to the next round. The fields:
#                                    io, cache   of the data disk [threads, none]; io=teardown is native with asynchronous teardown
#                                    failure     HOW of storage_fails [cut, or stalled]
#                                    end         "crashed" or "destroyed" before the request [running]
#                                    action      off, reboot or status [off]
#                                    made        "hot-plugged": the data disk is not in the definition; "transient" [defined]
#                                    expect      "success": a refusal fails the test [either]
#   table_rows KIND [FIELD=VALUE...]   the rows for each mode that libvirt accepts, running and crashed, and one that only asks for the status
#   round                          the next four steps. $situation, if set, ends each description
#     fail_with_writes             the storage fails, and each guest submits a write
#     end_guests                   those that end before the request
#     fence_rows                   asks $asked [h1], and then writes to each disk as the guest's successor
#     judge_rows                   the storage returns; checks the disks, the next fence and a start, and removes the domains
#   guest_start DOMAIN DISK [IO CACHE [MADE]]   starts such a domain without a row
#   guest_writes DOMAIN DISK BYTE [BLOCK]       succeeds once that write is on the disk
#   port_of DOMAIN, has_no_connection DOMAIN    the port of a row's NBD server; succeeds once h1 has forgotten the connection to it
#   fill_window DOMAIN, has_full_window         leaves writes for a stopped server in h1; succeeds once a closed connection holds such
#   request ACTION DOMAIN [SECONDS]             prints the agent's exit status
. "$(dirname "${BASH_SOURCE[0]}")/truth.sh"
. "$top/tests/harness/data-disks.sh"

DAEMON=${DAEMON:-fence-virt}
PATIENCE=20 # seconds that the agent waits. libvirt's destroy sends SIGKILL after 10
asked=h1 rows=() n_rows=0
declare -A row_text=() row_end=() row_action=() row_expect=() row_pid=() failures=()

writes_up() {
        if [ "$DAEMON" = fence_virtd ]; then
                bare_up h1
                libvirt_up h1
                debian_up h1
                put h1 $key <"$scratch/key"
        else
                host_up h1
                libvirt_up h1
                serve h1 '[Libvirt]' OnlyHost=yes
        fi
}

# A round fences more guests in a minute than the limits allow. The timeout must be below the agent's.
serve() {
        fencing_up "$@" '[Executor]' OperationTimeoutSec=$((PATIENCE - 5)) '[Limits]' FencesPerMinute{Requester,Key,Host}=0
}

request() {
        ask "$asked" "$1" "$2" -t "${3:-$PATIENCE}"
}

guest_start() {
        local quick_start=$quick_start io=${3:-threads} disk start="define /run/$1.xml; start --paused $1"
        [ "$io" != teardown ] || quick_start+=$(teardown_xml) io=native
        disk=$(disk_xml "$2" "$io" "${4:-none}")
        case ${5:-defined} in
        transient) start="create --paused /run/$1.xml" ;;
        hot-plugged)
                put h1 "/run/$1-disk.xml" <<<"$disk"
                quick_start+='<features><acpi/></features>'
                disk='' start+="; attach-device --live $1 /run/$1-disk.xml"
                ;;
        esac
        [ "$disk_bus" = virtio ] || disk+="<controller type='scsi' model='virtio-scsi'/>"
        domain_put h1 "$1" "$(uuid "$1")" "$disk"
        host h1 virsh -q "$start" >/dev/null || die "cannot start $1"
}

# Twice, since an iSCSI target rejects the first command after a LUN was added, with a unit attention.
guest_writes() {
        local commands
        commands="$(write_command "$1" "${@:3}"); $(flush_command "$1")"
        host h1 virsh -q "$commands; $commands" >/dev/null && wait_until 20 block_holds "${@:2}"
}

row() {
        local kind=$1 io=threads cache=none end=running action=off made=defined expect=either failure
        failure=$(disk_failure "$kind")
        [ $# = 1 ] || local "${@:2}"
        domain=guest$((++n_rows))
        disk_make h1 "$kind" "data-$domain"
        guest_start $domain "data-$domain" $io $cache $made
        row_pid[$domain]=$(qemu_pid h1 $domain) || die "$domain does not run"
        failures[$failure]=yes
        row_text[$domain]="$kind $failure, io=$io, cache=$cache, $([ $made = defined ] || echo "$made, ")$end, $action"
        row_end[$domain]=$end row_action[$domain]=$action row_expect[$domain]=$expect
        rows+=("$domain")
        # One destroy that hangs would hold up fence_virtd's answers for all other rows.
        [ "$DAEMON" != fence_virtd ] || round
}

table_rows() {
        local mode end
        for mode in threads:{none,default} native:none io_uring:{none,default} teardown:none; do
                for end in running crashed; do
                        row "$@" "io=${mode%:*}" "cache=${mode#*:}" end=$end
                done
        done
        row "$@" io=io_uring end=crashed action=status expect=either
}

for_each_row() { # CMD...; runs CMD DOMAIN for all rows at the same time
        local name jobs=()
        for name in "${rows[@]}"; do
                "$@" "$name" &
                jobs+=($!)
        done
        wait "${jobs[@]}"
}

# The submission itself may block QEMU's main loop.
submit_write() { # DOMAIN
        host h1 timeout 5 virsh -q "$(write_command "$1" aa)" >/dev/null
}

# Submits more than the kernel of a stopped server takes.
fill_window() { # DOMAIN
        local i commands=
        for i in {1..60}; do
                commands+="$(io_command "$1" aio_write -q -P 0xaa $(((i % 15 + 1) * 65536)) 65536);"
        done
        host h1 timeout 20 virsh -q "$commands" >/dev/null
}

has_full_window() {
        host h1 ss -Htno state fin-wait-1 dst "$(address san)" | grep -q persist
}

write_first() { # DOMAIN
        guest_writes "$1" "data-$1" 11
}

fail_with_writes() {
        local name how
        for_each_row write_first
        for name in "${rows[@]}"; do
                block_holds "data-$name" 11 || die "$name does not write to its disk"
        done
        for how in "${!failures[@]}"; do
                storage_fails h1 "$how"
        done
        for_each_row submit_write
}

# On some kinds of storage QEMU cannot exit, or libvirt cannot clean up, until the storage returns.
end_guest() { # DOMAIN
        case ${row_end[$1]} in
        running) return ;;
        crashed) host h1 kill -KILL "${row_pid[$1]}" ;;
        destroyed) host h1 timeout 20 virsh -q destroy "$1" >&2 ;;
        esac
        wait_until 4 test ! -e "$(root_of h1)/run/libvirt/qemu/$1.xml" || echo "# libvirt has not cleaned up $1: ${row_text[$1]}" >&2
}

end_guests() {
        for_each_row end_guest
}

fence_row() { # DOMAIN
        local result=- seconds=$PATIENCE
        [ "${row_action[$1]}" = status ] || result=$(request "${row_action[$1]}" "$1")
        [[ $result = [-0] ]] || seconds=5 # it would wait for the same evidence
        echo "$result $(request status "$1" $seconds)" >"$scratch/answers-$1"
        block_holds "data-$1" 11 || touch "$scratch/arrived-$1"
        successor_writes "data-$1"
}

fence_rows() {
        for_each_row fence_row
}

port_of_disk() { # DISK
        grep -oP "port='\K[0-9]+" <<<"${disk_element[$1]}"
}

port_of() { # DOMAIN
        port_of_disk "data-$1"
}

has_no_connection() { # DOMAIN
        prints_nothing host h1 ss -Htn state connected dst "$(address san)" dport = "$(port_of "$1")"
}

# A FIN counts as one byte.
has_empty_queues() { # HOST PEER
        local sockets
        sockets=$(host "$1" ss -Htn state connected dst "$(address "$2")") && not grep -qvE '^$|^[^ ]+ +[01] +[01] ' <<<"$sockets"
}

# Waits until whatever is still on its way has arrived. TCP has backed off, and the kernel would keep dirty pages for half a minute.
let_writes_arrive() {
        local name
        for name in "${rows[@]}"; do
                [[ ${disk_source[data-$name]} != /* ]] || host h1 timeout 60 sync "${disk_source[data-$name]}" || die "$name has lost its disk"
        done
        if has_power san; then
                wait_until 150 has_empty_queues h1 san || die "h1 keeps data for the storage: $(host h1 ss -tn)"
                wait_until 30 has_empty_queues san h1 || die "the servers do not read their requests: $(host san ss -tn)"
        fi
        sleep 1 # for a request that a server has just read
}

names_disk() { # DOMAIN
        audit "$asked" -o cat --output-fields=FENCE_REASON "FENCE_TARGET=$1" | grep -wF -e vdb -e "${disk_source[data-$1]}"
}

judge_row() { # DOMAIN DESCRIPTION
        local result status outcome=refused
        read -r result status <"$scratch/answers-$1"
        [ ! -e "$scratch/arrived-$1" ] || fail "$2" "the write was not pending"
        if [ "$result" = 0 ] || [ "$status" = 2 ]; then
                block_holds "data-$1" 55 && outcome="intact after success" || outcome="OVERWRITTEN after success"
                check_equal "$2: the successor's data" "intact after success" "$outcome"
        fi
        echo "ROW $2: $outcome"
        echo "# $1: ${row_action[$1]} ended with $result, status with $status" >&2
        [ "$DAEMON" != fence_virtd ] || return 0

        [ "${row_expect[$1]}" != success ] || check_equal "$2: the fence succeeds" 0 "$result"
        [ "$result ${row_action[$1]}" != "0 off" ] || check_equal "$2: status agrees" 2 "$status"
        # The status of a QEMU that cannot exit is "on", which is no failure.
        [ "$outcome" != refused ] || [ "$result $status" = "- 0" ] || check "$2: the failure names the disk" names_disk "$1"
}

fence_again() { # DOMAIN
        request off "$1" 60 >"$scratch/again-$1"
}

start_again() { # DOMAIN
        wait_until 60 has_cleaned_up h1 "$1" && host h1 timeout 60 virsh -q create --paused "/run/$1.xml" >"$scratch/started-$1" 2>&1
        echo $? >>"$scratch/started-$1"
}

remove_row() { # DOMAIN
        host h1 timeout 60 virsh -q "destroy $1; undefine $1" >/dev/null 2>&1
}

judge_rows() {
        local name text how failed_before
        for how in "${!failures[@]}"; do
                storage_returns h1 "$how"
        done
        let_writes_arrive
        for_each_row fence_again
        for name in "${rows[@]}"; do
                text="${row_text[$name]}${situation:+, $situation}"
                failed_before=$n_failed
                judge_row "$name" "$text"
                check_equal "$text: off succeeds once the storage is back" 0 "$(<"$scratch/again-$name")"
                [ $n_failed = "$failed_before" ] || audit "$asked" -o cat "FENCE_TARGET=$name" | sed 's/^/#   /' >&2
        done
        for_each_row start_again
        for name in "${rows[@]}"; do
                check_equal "${row_text[$name]}${situation:+, $situation}: the guest starts again" 0 "$(grep -v -e '^$' -e created "$scratch/started-$name")"
        done
        for_each_row remove_row
        rows=() failures=()
}

round() {
        [ ${#rows[@]} != 0 ] || return 0
        fail_with_writes
        end_guests
        fence_rows
        judge_rows
}

both_rows() { # [FIELD=VALUE...]; a cut connection is expected to be fenced, unless a field says otherwise
        row nbd expect=success "$@"
        row loop io=io_uring "$@"
}
