# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash disable=SC2009,SC2034
# The guests of kvm.sh, inside its host. web1 runs Linux. The others run tests/harness/pulse.S, which keeps writing to the second sector of
# the disk that /run/NAME.disk leads to. All have vhost-net.
# shellcheck source=tests/vm/inside.sh
. /mnt/inside.sh
# shellcheck source=tests/vm/storage-kinds.sh
. /mnt/storage-kinds.sh

domain_type=kvm
shared_disk=/dev/disk/by-id/virtio-shared
tracing=/sys/kernel/tracing
card="<interface type='bridge'><source bridge='br0'/><model type='virtio'/><driver name='vhost'/><rom enabled='no'/></interface>"

set_up() {
        tar -C / --keep-directory-symlink --no-overwrite-dir -xf /mnt/build.tar && systemd-sysusers && systemd-tmpfiles --create fence-virt.conf &&
                systemctl daemon-reload && systemctl reload dbus && modprobe -a kvm_amd vhost_net vhost_vsock && udevadm settle &&
                ip link add br0 up type bridge && ip address add 10.8.0.1/24 dev br0 && systemctl restart libvirtd && uname -r && virsh version
}

# --- guests ---
# Under the emulated KVM, a guest that gets input on its console while it boots never comes up. The boot takes ten seconds of this host's clock,
# which follows its instructions.
linux_up() {
        guest_start "$card$(channel shared)<vsock model='virtio'><cid auto='yes'/></vsock>" && sleep 15 && is_connected web1 &&
                guest 'insmod /vsock.ko && dmesg | grep "Hypervisor detected: KVM"'
}

# A guest bypasses the cache of a block device. The NFS server's files are on a tmpfs, which knows no direct access.
flag_for() { [ -b "/run/$1.disk" ] && echo direct || echo sync; }

sector() { dd if="/run/$1.disk" bs=512 skip=1 count=1 iflag="$(flag_for "$1")" status=none | md5sum; }

is_writing() { # NAME
        local before
        before=$(sector "$1") && sleep 0.5 && [ "$(sector "$1")" != "$before" ]
}

# DEVICES has the disk FILE, with the first place in the boot order.
boot_from() { # NAME FILE DEVICES
        ln -sf "$2" "/run/$1.disk" && dd if="${pulse:-/mnt/pulse}" of="$2" conv=notrunc,fsync status=none && define "$1" "$card$3" &&
                virsh -q start "$1" && retry 15 is_writing "$1"
}

boot_disk() { # PATH [DRIVER-ATTRIBUTES [ELEMENTS]]
        local type=file source="<source file='$1'><seclabel model='dac' relabel='no'/></source>"
        [[ $1 != /dev/* ]] || type=block source="<source dev='$1'/>"
        echo "<disk type='$type'><driver type='raw' cache='none' io='native' ${2:-}/>$source<target dev='vdb' bus='virtio'/><boot order='1'/>${3:-}</disk>"
}

pulse_up() { # NAME [DRIVER-ATTRIBUTES]
        make_image "$images/$1.pulse" && boot_from "$1" "$images/$1.pulse" "$(boot_disk "$images/$1.pulse" "${2:-}")"
}

huge_pages_up() {
        sysctl -qw vm.nr_hugepages=90 && elements='<memoryBacking><hugepages/></memoryBacking>' pulse_up "$1" && grep -q hugepages "/proc/$(pid "$1")/maps"
}

io_thread_up() {
        elements='<iothreads>1</iothreads>' pulse_up "$1" "iothread='1'" && grep -q '^IO iothread1' "/proc/$(pid "$1")"/task/*/comm
}

# libvirt takes no <boot> for vhost-scsi.
boot_first="<override xmlns='http://libvirt.org/schemas/domain/qemu/1.0'><device alias='ua-boot'><frontend>
        <property name='bootindex' type='signed' value='0'/><property name='boot_tpgt' type='unsigned' value='1'/></frontend></device></override>"

# The kernel's SCSI target writes to the device /dev/mapper/NAME, which can be suspended.
vhost_scsi_up() {
        local store=/sys/kernel/config/target/core/iblock_0/$1 wwpn=naa.500140500000000${1#web} loop
        local group=/sys/kernel/config/target/vhost/$wwpn/tpgt_1
        modprobe -a vhost_scsi target_core_iblock && make_image "$images/$1.lun" && loop=$(losetup -f --show "$images/$1.lun") &&
                dmsetup create "$1" --table "0 2048 linear $loop 0" && mkdir -p "$store" "$group/lun/lun_0" &&
                printf %s "udev_path=/dev/mapper/$1" >"$store/control" && echo 1 >"$store/enable" && echo "${wwpn/500/600}" >"$group/nexus" &&
                ln -s "$store" "$group/lun/lun_0/disk" &&
                elements=$boot_first boot_from "$1" "$loop" \
                        "<hostdev mode='subsystem' type='scsi_host'><source protocol='vhost' wwpn='$wwpn'/><alias name='ua-boot'/></hostdev>"
}

vfio_up() {
        boot_from "$1" $shared_disk \
                "<hostdev mode='subsystem' type='pci' managed='yes'><source><address bus='0' slot='0x11' function='0'/></source><boot order='1'/></hostdev>"
}

nfs_up() { filer_up && nfs_attach nfs4 && retry 20 dd if=/dev/zero of="$(disk nfs4 1)" count=1 conv=notrunc,fsync status=none; }

nfs_guest_up() { # NAME [ELEMENTS-OF-THE-DISK]
        boot_from "$1" "$(stored nfs4 "${1#web}")" "$(boot_disk "$(disk nfs4 "${1#web}")" '' "${2:-}")"
}

shared_disk_up() { boot_from "$1" $shared_disk "$(boot_disk $shared_disk)"; }

# --- migrations to the host with the number 2 ---
# A socket cannot be added to a running libvirtd, and the executor would start it again through the others.
migrations_up() { # NUMBER
        hostname "kvm$1" && ip address add "10.7.0.$1/24" dev "$(basename /sys/class/net/e*)" && ip link set "$(basename /sys/class/net/e*)" up &&
                truncate -s 1M $images/web{2,3}.img && printf 'auth_tcp = "none"\nhost_uuid = "%s"\n' "$(uuid "$1")" >>/etc/libvirt/libvirtd.conf &&
                systemctl stop libvirtd.service libvirtd{,-ro,-admin}.socket && systemctl start libvirtd{,-ro,-admin,-tcp}.socket && virsh -q list
}

migrate() { virsh -q migrate --live --unsafe --persistent "$1" qemu+tcp://10.7.0.2/system tcp://10.7.0.2; }
is_migrating() { virsh domjobinfo "$1" | grep -E '^Memory processed: +[1-9]'; }

# Its guest keeps changing 512 KiB, which at 1 MiB/s never fit into a downtime of a millisecond.
migrating_up() { # NAME
        { head -c 509 /mnt/pulse && printf '\010' && tail -c 2 /mnt/pulse; } >/run/pulse && pulse=/run/pulse shared_disk_up "$1" &&
                virsh -q migrate-setmaxdowntime "$1" 1 && virsh -q migrate-setspeed "$1" 1 || return
        migrate "$1" &>/dev/null &
        retry 40 is_migrating "$1"
}

# --- requests ---
crash_and_ask() {
        kill -KILL "$(pid "$1")" && by_tcp -o off -n "$1"
}

without_libvirtd() { # CMD...
        local status=0
        systemctl kill --kill-who=main -s STOP libvirtd && "$@" || status=$?
        systemctl kill --kill-who=main -s CONT libvirtd
        return $status
}

# --- evidence ---
# Prints the ID and the name of each thread of that QEMU, and of each kernel thread that is named after it or one of its threads.
tasks_of() { # PID
        ps -L -o tid=,comm= -p "$1"
        ps -o pid=,comm:64= --ppid 2 | grep -E "[-/]($(ps -L -o tid= -p "$1" | xargs | tr ' ' '|'))\$"
}

# Traces the exits of all tasks, the signals to that QEMU, and what the listeners send to agents. /run/tasks has its tasks.
trace() { # PID
        local event
        tasks_of "$1" >/run/tasks
        grep -q 'CPU 0/KVM' /run/tasks && grep -q vhost- /run/tasks || ! echo "QEMU uses no KVM, or no vhost: $(xargs </run/tasks)" || return
        echo "pid == $1" >$tracing/events/signal/signal_generate/filter
        echo 'comm == "fenced-listen" && fd > 2' >$tracing/events/syscalls/sys_enter_sendto/filter
        for event in sched/sched_process_exit signal/signal_generate syscalls/sys_enter_sendto; do
                echo 1 >$tracing/events/$event/enable
        done
        : >$tracing/trace
}

# Prints the tasks that had not exited at the reply. That is the first message to an agent after libvirt or fence-virt has signalled QEMU,
# and the last one if the test has crashed it, or nothing has.
left_at_reply() {
        awk 'FILENAME == "/run/tasks" { left[$1] = $0; next }
                / sched_process_exit: / { match($0, / pid=[0-9]+/); exited[substr($0, RSTART + 5, RLENGTH - 5)] = FNR }
                / signal_generate: sig=(9|15) / && !signaller { signaller = $1 }
                / sys_sendto\(/ && !is_final { reply = FNR; is_final = signaller && signaller !~ /^bash-/ }
                END { for (id in left) if (!reply || !(id in exited) || exited[id] > reply) print left[id] }' /run/tasks $tracing/trace
}

take_over() { # NAME; as the guest's successor would
        head -c 512 /dev/urandom >/run/successor && dd if=/run/successor of="/run/$1.disk" bs=512 seek=1 oflag="$(flag_for "$1")" conv=notrunc status=none
}

is_intact() { # NAME
        sleep 2
        [ "$(sector "$1")" = "$(md5sum </run/successor)" ] || ! echo "the guest has written after the reply"
}

is_shut_off() { virsh domstate "$1" | grep -qx 'shut off'; }

fenced() { # NAME CMD...; CMD succeeds, no task of the guest is left at the reply, and it writes nothing after that
        local left
        trace "$(pid "$1")" && "${@:2}" && { [ "$1" = web1 ] || { take_over "$1" && is_intact "$1"; }; } || return
        left=$(left_at_reply)
        echo "tasks: $(awk '{ $1 = ""; print }' /run/tasks | sort -u | xargs -d '\n' printf %s,)"
        retry 60 is_shut_off "$1" && { [ -z "$left" ] || ! echo "left at the reply: $(xargs <<<"$left")"; }
}

not_fenced() { # NAME
        trace "$(pid "$1")" && by_tcp -o status -n "$1" && left_at_reply | grep 'CPU 0/KVM' && take_over "$1" && ! is_intact "$1"
}

# Prints the agent's exit status, its messages, and the cause that the host has recorded.
outcome_of_off() { # NAME SECONDS
        local status=0 said since=$EPOCHREALTIME
        said=$(fence_virt -t "$2" -T 127.0.0.1 -k $key -o off -n "$1" 2>&1) || status=$?
        journalctl --sync
        echo "$status: $said $(journalctl -t fence-virt --since "@$since" -o cat --output-fields=FENCE_CAUSE FENCE_ACTION=off)" | xargs -d '
' | tee /dev/stderr
}

is_refused() { [[ $(outcome_of_off "$1" 300) = 1:*" $2" ]]; }
fails_or_times_out() { [[ $(outcome_of_off "$1" 8) = @(255:*'did not reply in time'*|1:*' operation') ]]; }

waits_for_device() { # NAME
        local status=0
        trace "$(pid "$1")" && dmsetup suspend "$1" && sleep 0.5 && fails_or_times_out "$1" || status=$?
        dmsetup resume "$1" && [ $status = 0 ] && by_tcp -o off -n "$1" && take_over "$1" && is_intact "$1"
}

waits_for_nfs() { # NAME
        local qemu status=0
        qemu=$(pid "$1") && trace "$qemu" && path_cut && sleep 0.5 && fails_or_times_out "$1" || status=$?
        path_heal && [ $status = 0 ] && retry 10 by_tcp -o off -n "$1" && take_over "$1" && is_intact "$1" && [ -z "$(tasks_of "$qemu")" ]
}

# Succeeds if no guest of this host is entered for that long.
enters_no_guest() { # SECONDS
        : >$tracing/trace
        echo 1 >$tracing/events/kvm/kvm_entry/enable && sleep "$1" && echo 0 >$tracing/events/kvm/kvm_entry/enable && ! grep -q kvm_entry $tracing/trace
}

# NFS 4 keeps a successor out by the lock on the boot image, so the reply does not wait for the exit.
halts_on_nfs() { # NAME
        local qemu status=0
        qemu=$(pid "$1") && ! enters_no_guest 0.2 && path_cut && sleep 0.5 && by_tcp -o off -n "$1" && enters_no_guest 3 &&
                tasks_of "$qemu" | tee /run/tasks && grep -q kvm-pit /run/tasks || status=$?
        path_heal && [ $status = 0 ] && retry 60 is_shut_off "$1"
}
