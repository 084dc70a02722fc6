# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for the tests that "fenced" is never reported falsely, on top of tests/lib.sh. They observe from outside: a guest is alive while a
# QEMU process with its UUID exists on any host, and running while it writes heartbeats to its disk (tests/harness/pulse.S).
#
#   fencing_up HOST [LINE...]      the listeners for tcp and multicast; every holder of the key may do everything. Each LINE is a
#                                  setting more. Again: with these settings instead. All hosts have the same key
#   debian_up HOST                 Debian's fence_virtd instead, by tcp, multicast and serial port: one for each, debian@TRANSPORT.service
#   debian_start HOST NAME...      one for each /etc/debian-NAME.conf: debian@NAME.service
#   ask HOST ACTION NAME [OPTION...]   prints the exit status of our agent, run on HOST against HOST
#   check_ask_refused CHECK CAUSE HOST ACTION NAME [OPTION...]   check_refused for that request
#   pacemaker_agent_up HOST        installs "as-pacemaker ACTION NODE [PARAMETER...]", which calls our agent there as Pacemaker does
#   reason HOST NAME               FENCE_REASON of HOST's newest record about NAME
#
#   vm_define HOST NAME [PIECES]   defines a domain that has a pulse; PIECES of 64 KiB of its memory change all the time [0]
#   vm_start HOST NAME [PIECES]    does that, starts it, and waits for its first beat
#   vm_known HOST NAME             defines it on one more host, as on all of a cluster with shared storage
#   uuid NAME                      of that domain, another one in each run of a test
#   pulse NAME                     the last beat: "BOOT COUNT". BOOT is another one each time that it boots
#   boot_of NAME, beats NAME       one of both
#   another_boot NAME BOOT         succeeds when it has booted since that one
#   lives NAME                     succeeds while there is a QEMU of it; pids NAME: all of them, as the machine sees them
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

key=/etc/fence-virt/keys/default.key

fencing_up() {
        local name=$1
        shift
        printf '%s\n' '[Policy]' Default=allow '[Multicast]' LocalGuestsOnly=no "$@" | put "$name" /etc/fence-virt/fence-virt.conf
        [ ! -e "$scratch/key" ] || host "$name" install -o fence-virt -m 0600 /dev/stdin $key <"$scratch/key"
        host "$name" systemctl start fence-virt-listen@{tcp,multicast}.socket || die "no listeners on $name"
        host "$name" systemctl reload-or-restart fence-virt-exec.service
        wait_until 60 host "$name" test -s $key || die "$name has made no key"
        host "$name" cat $key >"$scratch/key"
}

debian_up() {
        local name=$1 transport
        [ -e "$scratch/key" ] || head -c 64 /dev/urandom >"$scratch/key"
        put "$name" /etc/cluster/fence_xvm.key <"$scratch/key"
        for transport in tcp multicast serial; do
                put "$name" "/etc/debian-$transport.conf" <<CONF
fence_virtd { listener = "$transport"; backend = "libvirt"; module_path = "$(echo /usr/lib/*/fence-virt)"; }
listeners {
        tcp { address = "0.0.0.0"; port = "1229"; key_file = "/etc/cluster/fence_xvm.key"; }
        multicast { address = "225.0.0.12"; interface = "eth0"; port = "1229"; key_file = "/etc/cluster/fence_xvm.key"; }
        serial { uri = "qemu:///system"; path = "/run/guests"; mode = "serial"; }
}
backends { libvirt { uri = "qemu:///system"; } }
CONF
        done
        debian_start "$name" tcp multicast serial
}

debian_start() {
        local names=("${@:2}")
        printf '%s\n' '[Unit]' StartLimitIntervalSec=0 '[Service]' Restart=always \
                'ExecStart=/usr/sbin/fence_virtd -F -w -f /etc/debian-%i.conf -p /run/debian-%i.pid' |
                put "$1" /etc/systemd/system/debian@.service
        host "$1" systemctl daemon-reload
        host "$1" systemctl start "${names[@]/#/debian@}" || die "no fence_virtd on $1"
}

ask() {
        local name=$1 action=$2 domain=$3
        shift 3
        host "$name" fence_virt -T 127.0.0.1 -k $key "$@" -o "$action" -n "$domain" >/dev/null 2>&1 </dev/null
        echo $?
}

check_ask_refused() {
        check_refused "$1" "$3" "$2" host "$3" fence_virt -T 127.0.0.1 -k $key "${@:6}" -o "$4" -n "$5" </dev/null
}

pacemaker_agent_up() {
        host "$1" install /dev/stdin /usr/local/bin/as-pacemaker <<END
#!/bin/bash
printf '%s\n' "action=\$1" "nodename=\$2" node_names=1 key_file=$key ipaddr=127.0.0.1 "\${@:3}" | fence_virt
END
}

reason() {
        audit_field "$1" FENCE_REASON "FENCE_TARGET=$2"
}

uuid() {
        local sum
        sum=$(md5sum <<<"$scratch $1")
        echo "${sum:0:8}-${sum:8:4}-4${sum:13:3}-8${sum:17:3}-${sum:20:12}"
}

# Shared storage is a directory of the machine, that of a host is below its root.
image_of() { # NAME
        case $domain_disk in
        "${LAB_SHARE:-none}") echo "$domain_disk/$1.img" ;;
        *) echo "$(root_of "${vm_host[$1]}")$domain_disk/$1.img" ;;
        esac
}
declare -A vm_host=() vm_image=()

vm_define() {
        vm_host[$2]=$1
        domain_define "$1" "$2" "$(uuid "$2")"
        vm_image[$2]=$(image_of "$2")
        [ -e "$scratch/pulse" ] || boot_sector "$top/tests/harness/pulse.S" "$scratch/pulse"
        dd if="$scratch/pulse" of="${vm_image[$2]}" conv=notrunc status=none
        # shellcheck disable=SC2059 # an octal escape is meant
        printf "\\$(printf %o "${3:-0}")" | dd of="${vm_image[$2]}" bs=1 seek=509 conv=notrunc status=none
}

vm_start() {
        vm_define "$@"
        host "$1" virsh -q start "$2" >/dev/null || die "cannot start $2 on $1"
        wait_until 60 beats_beyond "$2" 0 || die "$2 does not boot on $1"
}

vm_known() {
        domain_define "$1" "$2" "$(uuid "$2")"
}

pulse() {
        od -An -tx8 -j512 -N8 "${vm_image[$1]}" | tr -d ' \n'
        od -An -tu4 -j520 -N4 "${vm_image[$1]}"
}

boot_of() {
        local boot _
        read -r boot _ < <(pulse "$1")
        echo "$boot"
}

beats() {
        local _ n
        read -r _ n < <(pulse "$1")
        echo "$n"
}

another_boot() { # NAME BOOT
        [ "$(boot_of "$1")" != "$2" ]
}

beats_beyond() { # NAME N
        [ "$(beats "$1")" -gt "$2" ]
}

# Searches the threads, because a process whose main thread has exited has no command line.
pids() {
        local threads
        threads=$(ps -eLww -o pid=,args=) || return 2
        grep -aE "^ *[0-9]+ [^ ]*/qemu-system-[^ ]* .*-uuid $(uuid "$1") " <<<"$threads" | awk '!seen[$1]++ { print $1 }'
}

lives() {
        pids "$1" >/dev/null
}

dead() {
        not lives "$1"
}

leaves() { # HOST NAME: the status file shows an outgoing migration copying memory
        grep -q "phase='perform3'" "$(root_of "$1")/run/libvirt/qemu/$2.xml"
}
