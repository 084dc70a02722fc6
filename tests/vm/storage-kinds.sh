# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Real storage, inside a host of tools/vm-host. The servers run in the network namespace "filer".
#
#   filer_up             makes the networks, and starts the NFS server. /other is then a mount that path_cut does not affect
#   attach KIND          connects the host to volumes 1 to $volumes of that kind; detach KIND undoes that
#   disk KIND NUMBER     prints the path of a volume on the host
#   stored KIND NUMBER   prints the file in which the server keeps it
#   path_cut, path_heal  all packets between the host and the servers vanish, as with a dead switch port
volumes=13
filer=10.9.0.9
lease=20 # of NFS 4, in seconds; the default is 90

in_filer() { nsenter --net=/run/netns/filer "$@"; }
path_cut() { ip -n filer route add blackhole 10.9.0.1; }
path_heal() { ip -n filer route del blackhole 10.9.0.1; }

disk() {
        case $1 in
        iscsi*) printf '/dev/mapper/360000000000000000e0000000001%04x\n' "$2" ;;
        nvme) printf '/dev/disk/by-id/nvme-uuid.00000000-0000-4000-8000-%012d\n' "$2" ;;
        *) echo "/$1/volume$2.img" ;;
        esac
}

stored() { echo "/srv/filer/$1/volume$2.img"; }

# Only QEMU's user may open it.
make_image() { install -m 0600 -o libvirt-qemu /dev/null "$1" && truncate -s 1M "$1"; }

make_volumes() { # DIRECTORY
        local n
        for n in $(seq $volumes); do
                make_image "$1/volume$n.img" || return
        done
}

has_volumes() { # KIND
        local n
        for n in $(seq $volumes); do
                [ -e "$(disk "$1" "$n")" ] || return
        done
}

# --- NFS ---
declare -A nfs_options=(
        [nfs4]='vers=4.2'
        [nfs3]='vers=3'
        [nolock]='vers=3,nolock'
        [soft]='vers=4.2,soft,timeo=50,retrans=1' # gives up before the request does
        [squash]='vers=4.2'
)

network_up() {
        ip netns add filer && ip -batch - <<END && ip -n filer -batch - <<END2 && in_filer sysctl -qw net.ipv4.conf.all.rp_filter=1
link add storage type veth peer name eth0 netns filer
link add other type veth peer name eth1 netns filer
address add 10.9.0.1/24 dev storage
address add 10.9.1.1/24 dev other
link set storage up
link set other up
END
address add $filer/24 dev eth0
address add 10.9.1.9/24 dev eth1
link set eth0 up
link set eth1 up
link set lo up
END2
}

# The server has a /run and a state directory of its own, since the host runs rpcbind and rpc.statd too.
filer_up() {
        local name
        # This rule starts a program for each block device, which is slow on an emulated host.
        ln -s /dev/null /etc/udev/rules.d/99-nfs.rules && udevadm control --reload || return
        network_up && modprobe nfsd && mkdir -p /run/filer /srv/filer /srv/nfs-state/{sm,sm.bak,rpc_pipefs,nfsdcld} /other &&
                touch /srv/nfs-state/{etab,rmtab} && chown statd /srv/nfs-state/sm* && mount -t tmpfs filer /srv/filer || return
        for name in "${!nfs_options[@]}" other; do
                mount --mkdir -t tmpfs -o mode=0755 "$name" "/srv/filer/$name" && make_volumes "/srv/filer/$name" || return
        done
        systemd-run -q --unit=filer -p NetworkNamespacePath=/run/netns/filer -p BindPaths='/srv/nfs-state:/var/lib/nfs /run/filer:/run' \
                -p Type=oneshot -p RemainAfterExit=yes unshare --uts bash -c '. /mnt/storage-kinds.sh; nfs_serve' &&
                mount -t nfs -o vers=3,nolock 10.9.1.9:/srv/filer/other /other
}

nfs_serve() {
        local name squash id=0
        hostname filer && mount -t nfsd nfsd /proc/fs/nfsd && mount -t rpc_pipefs sunrpc /var/lib/nfs/rpc_pipefs &&
                mount --mkdir -t rpc_pipefs sunrpc /run/rpc_pipefs && mkdir /run/rpcbind && rpcbind && rpc.statd && nfsdcld || return
        for name in '' "${!nfs_options[@]}" other; do
                squash=no_root_squash
                [ "$name" != squash ] || squash=root_squash
                exportfs -i -o "rw,no_subtree_check,fsid=$((id++)),$squash" "10.9.0.0/16:/srv/filer/$name" || return
        done
        # After a start of the server, locks are refused for the grace time.
        echo 10 >/proc/sys/fs/nfs/nlm_grace_period
        rpc.mountd && rpc.nfsd --grace-time 10 --lease-time $lease 4
}

nfs_attach() { # KIND
        local path=/$1
        [[ ${nfs_options[$1]} != vers=3* ]] || path=/srv/filer/$1
        mount --mkdir -t nfs -o "${nfs_options[$1]}" "$filer:$path" "/$1"
}

# --- iSCSI: multipath queues while it has no path ---
iscsi_attach() { # KIND
        local n target=iqn.2027-01.org.example:filer
        mkdir "/srv/filer/$1" && make_volumes "/srv/filer/$1" &&
                systemd-run -q --unit=target -p NetworkNamespacePath=/run/netns/filer -p Type=notify tgtd -f &&
                tgtadm --lld iscsi --mode target --op new --tid 1 --targetname $target || return
        for n in $(seq $volumes); do
                tgtadm --lld iscsi --mode logicalunit --op new --tid 1 --lun "$n" --backing-store "$(stored "$1" "$n")" || return
        done
        printf 'defaults {\nfind_multipaths no\nuser_friendly_names no\nno_path_retry queue\n}\n' >/etc/multipath.conf
        tgtadm --lld iscsi --mode target --op bind --tid 1 --initiator-address ALL && modprobe dm-multipath && systemctl start iscsid multipathd || return
        iscsiadm -m node -T $target -p $filer -o new && iscsiadm -m node -T $target -p $filer --login && retry 40 has_volumes "$1" && udevadm settle
}

# The last close of a block device writes its dirty pages. With this process, QEMU's is not the last.
hold_open() { # KIND
        # shellcheck disable=SC2016,SC2046
        systemd-run -q --unit=holder bash -c 'for disk; do exec {fd}<"$disk" || exit; done; exec sleep infinity' - \
                $(for n in $(seq $volumes); do disk "$1" "$n"; done)
}

iscsi_detach() {
        udevadm settle && retry 10 multipath -F && iscsiadm -m node --logout && tgtadm --lld iscsi --mode target --op delete --force --tid 1 &&
                tgtadm --mode system --op delete && retry 10 sh -c '! systemctl -q is-active target'
}

# --- NVMe over TCP, with the kernel's target ---
nvme_attach() {
        local n name=nqn.2027-01.org.example:filer config=/sys/kernel/config/nvmet
        local subsystem=$config/subsystems/$name port=$config/ports/1
        mkdir /srv/filer/nvme && make_volumes /srv/filer/nvme && modprobe -a nvmet-tcp nvme-tcp && mkdir $subsystem $port &&
                echo 1 >$subsystem/attr_allow_any_host || return
        for n in $(seq $volumes); do
                (mkdir "$subsystem/namespaces/$n" && cd "$subsystem/namespaces/$n" && stored nvme "$n" >device_path && echo 1 >buffered_io &&
                        printf 00000000-0000-4000-8000-%012d "$n" >device_uuid && echo 1 >enable) || return
        done
        # The port listens in the namespace of the process that links it.
        echo ipv4 >$port/addr_adrfam && echo tcp >$port/addr_trtype && echo $filer >$port/addr_traddr && echo 4420 >$port/addr_trsvcid &&
                in_filer ln -s $subsystem $port/subsystems && nvme connect -t tcp -a $filer -s 4420 -n $name && retry 40 has_volumes nvme
}

# --- GlusterFS through FUSE ---
# By default, both ends drop the connection and its writes after 42 seconds. The path is cut for longer, and stands for a shorter outage.
gluster_attach() {
        local option
        # Without these, glusterd skips geo-replication and Samba, which cost an emulated host minutes.
        rm -rf /usr/lib/*/glusterfs/gsyncd /var/lib/glusterd/hooks || return
        # A brick needs extended attributes, which tmpfs lacks.
        mkdir /srv/brick && mount --mkdir --bind /srv/brick /srv/filer/gluster &&
                systemd-run -q --unit=gluster-server -p NetworkNamespacePath=/run/netns/filer -p Type=forking glusterd &&
                in_filer gluster --mode=script volume create images "$filer:/srv/filer/gluster" force || return
        for option in network.ping-timeout {client,server}.{tcp-user-timeout,keepalive-time}; do
                in_filer gluster volume set images "$option" 600 || return
        done
        in_filer gluster volume start images && mount --mkdir -t glusterfs $filer:/images /gluster && make_volumes /gluster
}

# --- DRBD, for kvm-writes: /dev/drbd1 and up are primary, and their peers have the minors from 101 ---
drbd_stored() { echo "/srv/filer/drbd$((100 + $1)).img"; }
drbd_cut() { nft 'table ip cut { chain in { type filter hook input priority 0; tcp dport 7700-7800 drop; tcp sport 7700-7800 drop; }; }'; }
drbd_heal() { nft delete table ip cut; }

# The timeouts are the longest, so that the path is cut for less.
drbd_node_up() { # FIRST-MINOR OTHER-FIRST-MINOR VOLUMES
        local n loop
        drbdsetup new-resource "node$1" || return
        for n in $(seq $(($1 + 1)) $(($1 + $3))); do
                truncate -s 8M "/srv/filer/drbd$n.img" && loop=$(losetup -f --show "/srv/filer/drbd$n.img") &&
                        drbdmeta --force "$n" v08 "$loop" internal create-md && drbdsetup new-minor "node$1" "$n" $((n - $1)) &&
                        drbdsetup attach "$n" "$loop" "$loop" internal || return
        done
        drbdsetup connect "node$1" "ipv4:127.0.0.1:$((7700 + $1))" "ipv4:127.0.0.1:$((7700 + $2))" --protocol=C --ko-count=0 --timeout=600 \
                --ping-int=120 --ping-timeout=300
}

drbd_up() { # VOLUMES
        local n
        modprobe drbd && mkdir -p /srv/filer && drbd_node_up 0 100 "$1" && drbd_node_up 100 0 "$1" || return
        for n in $(seq "$1"); do
                retry 40 sh -c "drbdsetup cstate $n | grep -qx Connected" && drbdsetup new-current-uuid "$n" --clear-bitmap && drbdsetup primary "$n" ||
                        return
        done
}

attach() {
        case $1 in
        iscsi) iscsi_attach "$1" ;;
        iscsi-held) iscsi_attach "$1" && hold_open "$1" ;;
        nvme | gluster) "$1_attach" ;;
        *) nfs_attach "$1" ;;
        esac
}

detach() {
        case $1 in
        iscsi) iscsi_detach ;;
        iscsi-held) systemctl stop holder && iscsi_detach ;;
        nvme) nvme disconnect-all ;;
        *) retry 10 umount "/$1" ;;
        esac
}
