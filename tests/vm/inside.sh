# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Functions for the commands that tests/vm/lib.sh runs in a host. Domains are called web1 to web9.
key=/etc/fence-virt/keys/default.key
images=/var/lib/libvirt/images

uuid() { # NAME
        echo "00000000-0000-4000-8000-00000000000${1#web}"
}

pid() { # NAME
        cat "/run/libvirt/qemu/$1.pid"
}

label() { # PID
        tr -d '\0\n' <"/proc/$1/attr/current"
        echo
}

retry() { # TIMES CMD...
        for _ in $(seq "$1"); do
                "${@:2}" && return
                sleep 3
        done
        return 1
}

channel() { # shared | own NAME | bind
        local source="<source mode='connect'" again="<reconnect enabled='yes' timeout='1'/>" selinux=
        [ ! -e /sys/fs/selinux/enforce ] || selinux="<seclabel model='selinux' relabel='no'/>"
        case $1 in
        shared) source+=" path='/run/fence-virt/serial.sock'>$again<seclabel model='dac' relabel='no'/>$selinux</source>" ;;
        own) source+=" path='/run/fence-virt/vm/$(uuid "$2").sock'>$again</source>" ;;
        bind) source="<source mode='bind'/>" ;;
        esac
        echo "<channel type='unix'>$source<target type='virtio' name='org.fencevirt.0'/></channel>"
}

# TCG delivers an interrupt that KVM has injected a second time if it pauses before the next exit from the guest. With paravirtual EOI, that exit
# comes only after the whole handler, and a Linux guest can then deadlock on its own locks.
define() { # NAME [DEVICES [OS]]; without OS, it stays in its firmware. $elements goes beside the devices
        truncate -s 1M "$images/$1.img"
        virsh -q define /dev/stdin <<END
<domain type='${domain_type:-qemu}'>
  <name>$1</name><uuid>$(uuid "$1")</uuid><memory unit='MiB'>160</memory>${elements:-}
  <os><type arch='x86_64' machine='pc'>hvm</type>${3:-}</os><features><acpi/><apic eoi='off'/></features>
  <devices>
    <controller type='usb' model='none'/><memballoon model='none'/><controller type='virtio-serial'/>
    <disk type='file'><driver type='raw'/><source file='$images/$1.img'/><target dev='vda' bus='virtio'/></disk>${2:-}
  </devices>
  <capabilities xmlns='http://libvirt.org/schemas/domain/qemu/1.0'><del capability='cpu-unavailable-features'/></capabilities>
</domain>
END
}

# Paused, because a firmware that finds nothing to boot still costs time.
start() { # NAME [DEVICES]
        define "$@" && virsh -q start --paused "$1"
}

# web1 runs Linux, and takes commands as tools/guest-init describes.
guest_start() { # [DEVICES]
        cp /mnt/guest/{vmlinuz,initrd} /var/lib/libvirt/boot &&
                define web1 "<serial type='pty'/>${1:-}" \
                        "<kernel>/var/lib/libvirt/boot/vmlinuz</kernel><initrd>/var/lib/libvirt/boot/initrd</initrd>
                        <cmdline>console=ttyS0 quiet loglevel=1 mitigations=off no_timer_check</cmdline>" &&
                virsh -q start web1
}

guest() ( # COMMAND; prints its output
        local nonce word end=$((SECONDS + 800)) first status output errors
        printf -v nonce %08x $SRANDOM $SRANDOM
        word=$(printf %s "$1" | base64 -w 0)
        exec 0<>"$(virsh ttyconsole web1)" && stty raw -echo || return
        while ((SECONDS < end)); do
                printf '\n%s %d %s\n' "$nonce" ${#word} "$word" >&0 || return
                while read -rt 30 first status output errors; do
                        [[ $first = "$nonce" && $errors ]] || continue
                        head -c $((output + errors))
                        return "$status"
                done
        done
        return 124
)

is_connected() { # NAME; as its QEMU sees it
        virsh qemu-monitor-command --hmp "$1" info chardev | grep 'charchannel.*=unix:'
}

ends() { # NAME CMD...; CMD succeeds, and the domain's QEMU has exited by then. Waits for libvirt's clean-up
        local qemu
        qemu=$(pid "$1") && grep -q qemu "/proc/$qemu/cmdline" && "${@:2}" && ! grep -qs qemu "/proc/$qemu/cmdline" &&
                retry 60 sh -c "! grep -qsx $qemu /run/libvirt/qemu/$1.pid"
}

by_tcp() { # OPTION...
        fence_virt -t 300 -T 127.0.0.1 -k $key "$@"
}

# Prints the running domains and their processes, once libvirt has reconnected to each of them.
domains() {
        local name
        for name in $(virsh -q list --name | sort); do
                virsh qemu-monitor-command --hmp "$name" info status >/dev/null && printf '%s=%s ' "$name" "$(pid "$name")"
        done
}

# Without auditd, they go to the kernel's log.
denials() {
        dmesg | grep -E 'DENIED|avc: +denied|SELINUX_ERR'
}
