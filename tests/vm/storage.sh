# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# The table of writes: no write of a guest may reach real storage after a reply has said that the guest is off. The bytes on the server's
# disk decide. storage-kinds.sh has the storage, and storage-inside.sh the rows.
#
#   storage_up           boots the host, and installs the packages
#   writes_table KIND... runs the rows, and prints "# row KIND MODE EVENT: OUTCOME" for each
#
# Environment, for the columns of docs/performance.md:
#   PACKAGES             the directory of the .deb files [build-package/bookworm]
#   DAEMON=fence_virtd   Debian's daemon answers, and only the agent is installed
#   KINDS                replaces the script's kinds of storage
#   STATES               of the storage [healthy dead]
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

export VM_TIMEOUT=2400 # one command starts or fences a dozen guests

storage() { vm ". /mnt/storage-inside.sh; $1"; }

storage_up() {
        local install='dpkg -i /mnt/fence-virt-{agent,host}_*.deb'
        [ "${DAEMON:-}" != fence_virtd ] || install='head -c 512 /dev/urandom >/etc/virtd.key && dpkg -i /mnt/fence-virt-agent_*.deb'
        vm_image=$("$top/tools/vm-image" bookworm-storage) || die "no image"
        mkdir -p "$vm_dir/share"
        cp "${PACKAGES:-$top/build-package/bookworm}"/fence-virt-{agent,host}_*.deb "$vm_dir/share" || die "tools/package has not built for bookworm"
        cp "$top"/tests/vm/{inside,storage-kinds,*-inside}.sh "$vm_dir/share"
        at_exit "$top/tools/vm-host" down "$vm_dir"
        at_exit show_journal
        # With fixed addresses, the emulator translates a program once instead of at each start.
        vm_boot security=none audit=0 module_blacklist=kvm_amd norandmaps
        storage "$install &>/dev/null && virsh capabilities >/dev/null && filer_up" >&2 || die "the host cannot be set up"
}

show_journal() {
        [ $n_failed = 0 ] || VM_TIMEOUT=60 vm 'journalctl -o short-monotonic --no-hostname -t fence-virt -t fenced-change -t fenced-worker' >&2
}

print_row() { # NAME OUTCOME
        case $2 in
        refused) echo "# row $1: refused" ;;
        *) echo "# row $1: $2 after success" ;;
        esac
}

on_healthy_storage() { # KIND
        local rows mode event outcome
        rows=$(storage "healthy_rows $1") || die "$1: the rows on healthy storage cannot run: $rows"
        while read -r mode event outcome; do
                print_row "$1 $mode healthy-$event" "$outcome"
                check_equal "$1 $mode, healthy, $event: the fence succeeds, and the successor's data stays" intact "$outcome"
        done <<<"$rows"
}

on_dead_storage() { # KIND
        local rows name status seconds mode event outcome named next
        storage "fail_path $1" >&2 || die "$1: no writes are pending"
        rows=$(storage "ask_while_dead $1") || die "$1: the requests do not end: $rows"
        while read -r name status seconds; do
                echo "# $1 is dead: the fence of the guest on $name storage took $seconds s"
                check_equal "$1 is dead: a guest on $name storage is fenced" 0 "$status"
        done <<<"$rows"

        storage "restore_path $1" >&2 || die "$1: the path does not return"
        rows=$(storage "ask_again $1") || die "$1: the rows cannot be judged: $rows"
        # A soft mount may have dropped it.
        [ "$1" = soft ] || check "$1: control: the pending write of a guest that was not fenced arrives" storage "was_last \$rows/$1-witness/stored G"
        while read -r mode event outcome named next; do
                name="$1 $mode $event"
                print_row "$name" "$outcome"
                if [ "$outcome" = refused ]; then
                        check_equal "$name: the failure names the disk" named "$named"
                else
                        check_equal "$name: the successor's data stays after the success" intact "$outcome"
                fi
                check_equal "$name: with the path back, the next fence succeeds, and the successor's data stays" intact "$next"
        done <<<"$rows"
}

writes_table() {
        local kind state
        for kind in ${KINDS:-$*}; do
                storage "kind_up $kind" >&2 || die "$kind cannot be set up"
                for state in ${STATES:-healthy dead}; do
                        "on_${state}_storage" "$kind"
                done
                storage "kind_down $kind" >&2 || die "$kind cannot be detached"
        done
}
