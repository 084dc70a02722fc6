# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # it shares its variables with "differential"
# The words of differential.rows. h1 is the host under test, h2 the destination of migrations, and g1 has the agent.

vm() { host h1 virsh -q "$@"; }

ask() {
        if [ "$site" = serial ]; then
                guest_run alice "timeout 20 /opt/debian/fence_virt -D /dev/ttyS1 $*"
        elif [[ $site = on_* ]]; then
                guest_run alice "/opt/debian/fence_xvm -t $patience $*"
        else
                host "${asker:-g1}" timeout 40 "/opt/debian/${agent[0]}" "${agent[@]:1}" -t "$patience" "$@"
        fi
}

host_prepare() {
        local name
        libvirt_up h1
        filer_up h1 filer
        for name in g1 h1; do
                install -D /usr/sbin/fence_virt "$(root_of $name)/opt/debian/fence_virt"
                ln -sf fence_virt "$(root_of $name)/opt/debian/fence_xvm"
        done
}

# --- sites: each starts fence_virtd ---
site_defaults() {
        agent=(fence_xvm) import_options=() key=$xvm_key patience=30
}

new_key() { head -c "${1:-4096}" /dev/urandom | share_key "$key" h1 g1; }
listen() { virtd_up h1 "$1" "key_file = \"$key\"; $2" "${3:-}"; }
listen_multicast() { listen multicast "interface = \"eth0\"; ${1:-}" "${2:-}"; }

# The rows with "outsider" ask for a domain that is not in it.
group_of_g1() {
        echo "groups { group { ip = \"$(address g1)\"; $(printf 'uuid = "%s"; ' {old,new}{1..20}) } }"
}

site_multicast() { new_key && listen_multicast; }
site_only_host() { site_multicast && import_options=(--only-host); }
site_word_key() { share_key "$key" h1 g1 <<<redhat && listen_multicast; }
site_long_key() { new_key 16384 && listen_multicast; }
site_groups() { new_key && listen_multicast '' "$(group_of_g1)"; }

site_no_key() {
        agent+=(-c none -C none) patience=4
        new_key && listen_multicast 'hash = "none"; auth = "none";'
        # The swap refuses these settings. The running daemon keeps them, and the row shows a guest that was forgotten.
        wait_until 30 ask -o monitor && host h1 sed -i 's/\(hash\|auth\) = "none";//g' /etc/fence_virt.conf
}

site_custom() {
        key=/etc/fence_virt.key patience=6
        agent+=(-a 225.0.1.7 -p 1230 -c sha512 -C sha1 -k "$key")
        new_key 512 && listen_multicast 'address = "225.0.1.7"; port = "1230"; hash = "sha512"; auth = "sha1";'
}

site_tcp() {
        agent=(fence_virt -T "$(address h1)")
        new_key && listen tcp 'address = "0.0.0.0";'
}

site_serial() {
        guests_image
        guests_on h1
        guest_define h1 alice bind-serial
        guest_boot alice
        new_key && virtd_up h1 serial 'uri = "qemu:///system"; path = "/run/guests"; mode = "serial";'
}

# A second guest on the network makes a bridge forward the datagram, and libvirt masquerade it.
site_on() { # NETWORK
        network_guests_image
        guests_on h1
        network_up h1 "$1"
        guest_define h1 alice nic-lan
        guest_boot alice
        domain_start h1 bystander '' "$(guest_card bystander)"
        guest_join alice 10.99.0.11
        share_key "$key" h1 <<<"$guests_key" && listen multicast 'interface = "lan";'
}

site_on_nat() { site_on nat; }
site_on_nat_filtered() { site_on nat_filtered; }
site_on_routed() { site_on routed; }
site_on_firewalld() { site_on firewalld; }
site_on_ovs() { site_on ovs; }
site_on_macvtap() { site_on macvtap; }

# --- disks: each prints the devices of the domain $1 ---
disk() { # PATH TARGET [ELEMENT [FORMAT]]
        host h1 sh -c "mkdir -p '${1%/*}'; [ -e '$1' ] || qemu-img create -q -f ${4:-raw} '$1' 1M"
        echo "<disk type='file'><driver type='${4:-raw}'/><source file='$1'/><target dev='$2' bus='virtio'/>${3:-}</disk>"
}

disks_local() { disk "$domain_disk/$1.img" vda '' qcow2; }
disks_sbd() { disks_local "$1" && disk "$domain_disk/sbd.img" vdb '<shareable/>'; }
disks_remote_sbd() { disks_local "$1" && disk /mnt/filer/sbd.img vdb '<shareable/>'; }
disks_remote_medium() { disks_local "$1" && disk /mnt/filer/install.iso vdb '<readonly/>'; }
disks_home() { disk "/home/alice/$1.img" vda; }
disks_remote() { disk "/mnt/filer/$1.img" vda; }

disks_overlay() {
        disks_local base >/dev/null
        host h1 qemu-img create -q -f qcow2 -F qcow2 -b "$domain_disk/base.img" "$domain_disk/$1.img" && disks_local "$1"
}

disks_pool() {
        vm pool-info default >/dev/null 2>&1 || vm "pool-define-as default dir --target $domain_disk; pool-start default" >&2
        vm vol-create-as default "$1.img" 1M >&2
        echo "<disk type='volume'><driver type='raw'/><source pool='default' volume='$1.img'/><target dev='vda' bus='virtio'/></disk>"
}

# --- histories of the defined domain $1 ---
signal_qemu() { host h1 kill "-$1" "$(qemu_pid h1 "$2")"; }
is_shut_off() { [ "$(domain_state h1 "$1")" = 'shut off' ]; }

history_new() { :; }
history_running() { vm start "$1"; }
history_paused() { vm start --paused "$1"; }
history_hung() { vm start "$1" && signal_qemu STOP "$1"; }
history_crashed() { vm start "$1" && signal_qemu KILL "$1" && wait_until 20 is_shut_off "$1"; }
history_saved() { vm start "$1" && vm managedsave "$1"; }
history_resumed() { history_saved "$1" && vm start "$1"; }
history_reverted() { vm start "$1" && vm snapshot-create-as "$1" clean && vm destroy "$1" && vm snapshot-revert "$1" clean; }
history_transient() { vm start "$1" && vm undefine "$1"; }
history_fenced() { vm start "$1" && ask -o off -H "$1"; }
history_rebooted() { vm start "$1" && ask -o reboot -H "$1" && wait_until 15 started_as h1 "$1" booted; }

history_migrated() {
        host h2 qemu-img create -q -f qcow2 "$domain_disk/$1.img" 1M
        vm start "$1" && migrate h1 h2 "$1"
}

# --- what an administrator does before the request for the domain $1 ---
between_destroy() { vm destroy "$1"; }
between_destroy_there() { host h2 virsh -q destroy "$1"; }
between_by_uuid() { target=$(vm domuuid "$1"); }
between_on_the_host() { asker=h1; }
between_restart_libvirt() { host h1 systemctl restart libvirtd && vm list; }
between_delete_log() { vm destroy "$1" && host h1 rm "/var/log/libvirt/qemu/$1.log"; }
between_edit() { vm setmaxmem "$1" 64M --config; }
between_floating_addresses() { host g1 sh -c 'ip addr replace 10.77.0.201/24 dev eth0 && ip addr replace 10.77.0.202/24 dev eth0'; }
between_outsider() { target=outsider-$1 allowed=no && domain_start h1 "$target"; }
between_mistype() { target=$1x allowed=no; }

between_rebuild() {
        has_no_process "$1" || vm destroy "$1"
        vm dumpxml "$1" | grep -v '<uuid>' | put h1 "/run/$1.xml"
        vm undefine "$1" && vm define "/run/$1.xml"
}

between_rebuild_and_start() { between_rebuild "$1" && vm start "$1"; }

# As a lab's script does, with the mode that dd gives. Whether the restart has worked shows in the answer.
between_new_key() {
        new_key
        host h1 sh -c "chmod 0644 $key; systemctl restart fence_virtd; sleep 1"
}

between_reboot_host() {
        host h1 systemctl -q enable libvirtd.service
        lab kill h1
        lab boot h1
        host_prepare
}
