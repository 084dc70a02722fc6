# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# The rows of storage.sh, inside its host. Guests stay paused, and write through QEMU's monitor, which uses the disk as their device would.
# One byte of a volume says who wrote last: B is the guest before the test, G the guest's last write, and S its successor.
# shellcheck source=tests/vm/inside.sh
. /mnt/inside.sh
# shellcheck source=tests/vm/storage-kinds.sh
. /mnt/storage-kinds.sh

modes=(threads-none threads-default native-none io_uring-none io_uring-default teardown-none)
rows=/run/rows

# --- guests ---
disk_xml() { # PATH TARGET MODE [ELEMENTS]
        local io=${3%-*} type=file source="<source file='$1'><seclabel model='dac' relabel='no'/></source>"
        [[ $1 != /dev/* ]] || type=block source="<source dev='$1'/>"
        echo "<disk type='$type'><driver type='raw' io='${io/teardown/native}' cache='${3#*-}'/>$source<target dev='$2' bus='virtio'/>${4:-}</disk>"
}

guest_up() { # NAME MODE DISKS
        local teardown=
        # As <async-teardown enabled='yes'/> of libvirt 9.6 does.
        [[ $2 != teardown* ]] || teardown="<commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'><arg value='-async-teardown'/></commandline>"
        cat >"/run/$1.xml" <<END
<domain type='qemu'>
  <name>$1</name><memory unit='MiB'>16</memory>
  <os><type arch='x86_64' machine='pc'>hvm</type></os>
  <devices><controller type='usb' model='none'/><memballoon model='none'/>$3</devices>
  <capabilities xmlns='http://libvirt.org/schemas/domain/qemu/1.0'><del capability='cpu-unavailable-features'/></capabilities>$teardown
</domain>
END
        virsh -q "define /run/$1.xml; start --paused $1" >/dev/null
}

# With a local boot disk, and perhaps a shareable data disk.
node_up() { # NAME MODE [PATH]
        make_image "$images/$1.img" && guest_up "$1" "$2" "$(disk_xml "$images/$1.img" vda threads-default)${3:+$(disk_xml "$3" vdb "$2" '<shareable/>')}"
}

write_command() { # NAME DISK-NUMBER ARGUMENTS
        echo "qemu-monitor-command --hmp $1 'qemu-io -d /machine/peripheral/virtio-disk$2/virtio-backend \"aio_write -q $3\"'"
}

# Returns at once. With -f, QEMU flushes after the write.
guest_writes() { # NAME DISK-NUMBER LETTER [-f]
        virsh -q "$(write_command "$1" "$2" "${4:-} -P $(printf %d "'$3") 4096 4096")" >/dev/null
}

successor_writes() { printf S | dd of="$1" bs=1 seek=4096 conv=notrunc status=none; }
last_writer() { dd if="$1" bs=1 skip=4096 count=1 status=none | tr -d '\0'; }
was_last() { [ "$(last_writer "$1")" = "$2" ]; }

# Makes $rows/NAME: "stored" is the server's file, and "disk" has the path on the host.
row_up() { # NAME MODE KIND VOLUME
        mkdir -p "$rows/$1" && ln -s "$(stored "$3" "$4")" "$rows/$1/stored" && disk "$3" "$4" >"$rows/$1/disk" &&
                node_up "$1" "$2" "$(disk "$3" "$4")" && guest_writes "$1" 1 B -f && retry 10 was_last "$rows/$1/stored" B
}

# --- the daemon ---
# The sandboxes and OperationTimeoutSec= are those of the packages. An emulated libvirtd needs longer to answer a dozen requests at once.
# OnlyHost= lets a guest that has crashed count as off.
serve() { # DOMAIN...
        [ -e /etc/fence-virt/groups.d ] || return 0
        printf '[Group]\nMembers=%s\nSources=key:default\n' "$*" >/etc/fence-virt/groups.d/rows.conf &&
                printf '[Libvirt]\nOnlyHost=yes\n[Executor]\nConnectTimeoutSec=10\n' >/etc/fence-virt/fence-virt.conf &&
                systemctl start fence-virt-listen@tcp.socket && systemctl reload-or-restart fence-virt-exec
}

# fence_virtd serves one request at a time. Each request gets a daemon of its own, so that no row hides the outcome of another.
ask_virtd() { # ACTION DOMAIN
        local port=$((10000 + BASHPID % 20000)) daemon status=0
        echo "fence_virtd { listener = \"tcp\"; backend = \"libvirt\"; } backends { libvirt { uri = \"qemu:///system\"; } }
                listeners { tcp { key_file = \"/etc/virtd.key\"; address = \"127.0.0.1\"; port = \"$port\"; } }" >/run/virtd-$port.conf
        fence_virtd -F -f /run/virtd-$port.conf -p /run/virtd-$port.pid &>/dev/null &
        daemon=$!
        fence_virt -t 40 -T 127.0.0.1 -p $port -k /etc/virtd.key -o "$1" -n "$2" || status=$?
        kill -KILL $daemon
        return $status
}

ask() { # ACTION DOMAIN
        if [ -e /etc/virtd.key ]; then
                (ask_virtd "$@")
        else
                fence_virt -t 40 -T 127.0.0.1 -k $key -o "$1" -n "$2"
        fi
}

# --- rows ---
# The successor writes as soon as a reply says that the guest is off. The row's file RECORD then exists.
take_over() { # NAME RECORD ACTION
        local status=0 off=0
        [ "$3" = off ] || off=2
        ask "$3" "$1" &>>"$rows/$1/log" || status=$?
        [ $status = $off ] || return 1
        [ -e "$rows/$1/taken" ] || successor_writes "$rows/$1/stored" || return
        touch "$rows/$1"/{taken,"$2"}
}

outcome() { # NAME RECORD
        if [ ! -e "$rows/$1/$2" ]; then
                echo refused
        elif was_last "$rows/$1/stored" S; then
                echo intact
        else
                echo OVERWRITTEN
        fi
}

has_sent_all() { ss -Htn dst "$filer" | awk '$3 > 0 { exit 1 }'; }

# Lets every write arrive that is still on this host.
flush_host() { # KIND
        sync && retry 60 setpriv --reuid libvirt-qemu --groups disk dd if=/dev/zero of="$(disk "$1" $volumes)" bs=4096 seek=32 count=1 oflag=direct \
                conv=notrunc,fsync status=none && retry 60 has_sent_all && sleep 3
}

# A guest that has volumes 1 to 6, one in each mode.
neighbour_up() { # KIND
        local n disks='' targets=(vd{a..f})
        for n in "${!modes[@]}"; do
                disks+=$(disk_xml "$(disk "$1" $((n + 1)))" "${targets[n]}" "${modes[n]}" '<shareable/>')
        done
        guest_up "$1-neighbour" threads-none "$disks"
}

# To another sector, until /run/writing is removed.
neighbour_writes() { # KIND DISK-NUMBER
        while [ -e /run/writing ]; do
                write_command "$1-neighbour" "$2" '-P 78 65536 4096' && sleep 0.1
        done | virsh -q >/dev/null
}

# Prints "MODE EVENT OUTCOME" for each row.
healthy_rows() { # KIND
        local n mode event name
        neighbour_up "$1" || return
        for n in "${!modes[@]}"; do
                name=$1-${modes[n]}
                row_up "$name-alone" "${modes[n]}" "$1" $((n + 7)) && guest_writes "$name-alone" 1 G || return
                take_over "$name-alone" first off

                row_up "$name-beside" "${modes[n]}" "$1" $((n + 1)) && touch /run/writing || return
                neighbour_writes "$1" "$n" &
                guest_writes "$name-beside" 1 G && take_over "$name-beside" first off
                rm /run/writing && wait
        done
        virsh -q destroy "$1-neighbour" >/dev/null && flush_host "$1" || return
        for n in "${!modes[@]}"; do
                grep -q NNNN "$(stored "$1" $((n + 1)))" || { echo "the neighbour has not written"; return 1; }
        done
        for mode in "${modes[@]}"; do
                for event in alone beside; do
                        echo "$mode $event $(outcome "$1-$mode-$event" first)"
                done
        done
}

# For tests/bench/storage-vm: prints "MODE MILLISECONDS" for each fence, with one mode for each way in which writes end. The first fence starts the
# services, and does not count.
time_rows() { # KIND
        local mode began is_first=yes
        serve "$1"-{threads-{none,default},io_uring-none}-alone || return
        for mode in threads-none threads-{none,default}{,,} io_uring-none{,,}; do
                node_up "$1-$mode-alone" "$mode" "$(disk "$1" 1)" && guest_writes "$1-$mode-alone" 1 G -f && sleep 2 || return
                began=${EPOCHREALTIME/./}
                ask off "$1-$mode-alone" >&2 || return
                [ -n "$is_first" ] || echo "$mode $(((${EPOCHREALTIME/./} - began) / 1000))"
                is_first=
                virsh -q undefine "$1-$mode-alone" >&2 || return
        done
}

dead_names() { # KIND
        local mode
        for mode in "${modes[@]}"; do
                echo "$1-$mode-"{fenced,crashed}
        done
}

# Starts the guests, cuts the path, and leaves a write of each pending. The witness is never fenced.
fail_path() { # KIND
        local mode name volume=0
        for mode in "${modes[@]}"; do
                for name in "$1-$mode-"{fenced,crashed}; do
                        row_up "$name" "$mode" "$1" $((++volume)) || return
                done
        done
        row_up "$1-witness" threads-none "$1" $volumes && row_up "$1-other" threads-none other 1 && node_up "$1-local" threads-none && path_cut || return
        for name in "$1-witness" $(dead_names "$1"); do
                guest_writes "$name" 1 G || return
        done
        for name in $(dead_names "$1"); do
                was_last "$rows/$name/stored" B || return
                [[ $name != *-crashed ]] || kill -KILL "$(pid "$name")" || return
        done
}

# Asks for all rows at once. Meanwhile it fences the guests that do not use this storage, and prints "NAME STATUS SECONDS" for each.
ask_while_dead() { # KIND
        local name start
        for name in $(dead_names "$1"); do
                case $name in
                *-fenced) { take_over "$name" first off || take_over "$name" first status; } & ;;
                *-crashed) { take_over "$name" first status || take_over "$name" first off; } & ;;
                esac
        done
        sleep 15
        for name in local other; do
                start=$SECONDS
                ask off "$1-$name" &>/dev/null
                echo "$name $? $((SECONDS - start))"
        done
        wait
}

# Waits until the storage answers, without flushing anything.
restore_path() { # KIND
        path_heal && retry 60 setpriv --reuid libvirt-qemu --groups disk dd if="$(disk "$1" $volumes)" of=/dev/null bs=4096 count=1 iflag=direct status=none
}

names_disk() { # NAME
        journalctl -t fence-virt -o cat --output-fields=FENCE_REASON FENCE_ACTION=off "FENCE_TARGET=$1" | grep -qF "($(<"$rows/$1/disk"))"
}

# Fences each guest once more. Prints "MODE EVENT OUTCOME NAMED NEXT-OUTCOME" for each row.
ask_again() { # KIND
        local mode event name
        journalctl --sync
        for name in $(dead_names "$1"); do
                if names_disk "$name"; then echo named; else echo unnamed; fi >"$rows/$name/named"
        done
        for name in $(dead_names "$1"); do
                take_over "$name" next off &
        done
        wait
        flush_host "$1" || return
        for mode in "${modes[@]}"; do
                for event in fenced crashed; do
                        name=$1-$mode-$event
                        echo "$mode $event $(outcome "$name" first) $(<"$rows/$name/named") $(outcome "$name" next)"
                done
        done
}

kind_up() { # KIND
        local mode names=("$1"-{local,other})
        for mode in "${modes[@]}"; do
                names+=("$1-$mode-"{alone,beside,fenced,crashed})
        done
        attach "$1" && serve "${names[@]}"
}

kind_down() { # KIND
        local name
        for name in $(virsh -q list --name); do
                virsh -q destroy "$name"
        done
        detach "$1"
}
