# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Functions that use each helper service once, in a host, on top of inside.sh. They show that its policy suffices; other stages test the
# services themselves.
conf=/etc/fence-virt

secret() { # FILE
        install -m 0600 /dev/stdin "$conf/$1" && restorecon "$conf/$1"
}

multicast() { # OPTION...; from a network namespace at a bridge
        ip netns add guest && ip link add br0 up type bridge mcast_snooping 0 && ip address add 10.9.0.1/24 dev br0 &&
                ip link add port up master br0 type veth peer name eth0 netns guest &&
                ip -n guest address add 10.9.0.2/24 dev eth0 && ip -n guest link set eth0 up && ip -n guest link set lo up
        printf '[Multicast]\nLocalGuestsOnly=no\n' >$conf/fence-virt.conf.d/multicast.conf && systemctl reload fence-virt-exec &&
                systemctl start fence-virt-listen@multicast.socket && ip netns exec guest fence_xvm -t 60 -k "${key:?}" "$@"
}

# Like an agent that logs in with ssh, this one needs a pseudo-terminal. Its machine is on until $TMPDIR/off exists in the service's sandbox.
delegate() { # OPTION...
        install /dev/stdin /usr/sbin/fence_file <<'END'
#!/bin/sh
options=$(cat)
echo "$options" | grep -qx 'p[a-z]*=1' && script -qec true /dev/null </dev/null || exit 1
if echo "$options" | grep -qx action=off; then
        touch "$TMPDIR/off" && echo "Success: Powered OFF"
elif [ -e "$TMPDIR/off" ]; then
        echo "Status: OFF"
        exit 2
else
        echo "Status: ON"
fi
END
        printf '[Delegate]\nAgent=fence_file\nDomain=web4=1\nTrustOff=yes\n' | secret delegate.conf
        systemctl restart fence-virt-exec && by_tcp "$@"
}

# There is neither an engine nor a broker, so these succeed when the service has sent something over TLS.
connects() { # CMD...
        rm -f /run/received
        install -m 0644 /mnt/ca.pem $conf
        timeout 200 socat -u OPENSSL-LISTEN:8443,bind=127.0.0.1,reuseaddr,fork,cert=/mnt/ca.pem,key=/mnt/ca.key,verify=0 SYSTEM:'head -c 4 >>/run/received' &
        retry 20 sh -c 'ss -ltn | grep -q :8443' && "$@"
        retry 40 test -s /run/received
        local rc=$?
        kill $! 2>/dev/null
        return $rc
}

ovirt() {
        printf '[Manager]\nUrl=https://localhost:8443\nCaFile=/etc/fence-virt/ca.pem\nUser=fence@internal\nPassword=secret\n' | secret manager.conf
        systemctl restart fence-virt-exec && by_tcp -t 15 -o status -n web4
}

amqp() {
        printf '[Amqp]\nUrl=amqps://localhost:8443\nCaFile=/etc/fence-virt/ca.pem\nUser=fence-virt\nPassword=secret\n' | secret amqp.conf
        printf '[Amqp]\nHosts=vm other\n' >$conf/fence-virt.conf.d/hosts.conf
        fence-virt-keygen --fx2 $conf/keys/amqp.key && systemctl start fence-virt-amqp.socket && systemctl restart fence-virt-exec
}

# Only amqp.conf shows the hook that such a host has peers.
as_new_amqp_host() { # CMD...
        systemctl -q enable fence-virt-amqp.socket && systemctl -q mask --runtime --now fence-virt-exec.service &&
                rm -f /var/lib/fence-virt/{declaration,fenceable} /run/fence-virt-gate/open && "$@"
        local rc=$?
        systemctl -q unmask --runtime fence-virt-exec.service && systemctl reset-failed 'fence-virt*' && systemctl start fence-virt-exec.socket
        return $rc
}

# The executor reads only the devices of a host that it has seen, so power_job.py asks in its place. The namespace of multicast() stands
# for that host.
read_bmcs() {
        local job uuid=0a1b2c3d-4e5f-4061-8273-000000000002
        mkdir -p /run/bmc/state && cp /mnt/ca.pem /run/bmc/cert.pem && cp /mnt/ca.key /run/bmc/key.pem &&
                echo 'echo power:1' >/run/bmc/chassis || return
        timeout 600 ipmi_sim -n -c /mnt/lan.conf -f /mnt/commands.emu -s /run/bmc/state </dev/null &>/run/bmc/ipmi.log &
        timeout 600 python3 /mnt/redfish.py 127.0.0.1 /run/bmc $uuid sh /run/bmc/chassis </dev/null &>/run/bmc/redfish.log &
        printf '%s\n' '[Power]' Host=other Agent=fence_ipmilan Option={ip=127.0.0.1,username=fence,password=secret,lanplus=1,cipher=3} \
                Host=third Agent=fence_redfish Option={ip=127.0.0.1,username=fence,password=secret,ssl_insecure=1} | secret power.conf
        retry 20 sh -c 'ss -ltn | grep -q :443' && systemctl reload-or-restart fence-virt-exec || return
        for job in {check,read}' '{other,third}; do
                # shellcheck disable=SC2086
                python3 /mnt/power_job.py $job $uuid 10.9.0.2 | tee /dev/stderr | grep -qx 'on answered ' || return
        done
}

# The executor may not read a file with this label.
provoke_denial() {
        local file=$conf/groups.d/fence-control.conf
        touch $file && chcon -t var_log_t $file && ! systemctl reload fence-virt-exec && rm $file && systemctl reload fence-virt-exec
}

back_to_libvirt() {
        systemctl disable --now fence-virt-{amqp,cluster}.socket
        rm -f $conf/{amqp,delegate,manager,power}.conf $conf/fence-virt.conf.d/hosts.conf $conf/keys/amqp.key
        systemctl restart fence-virt-exec
}

# This host is one of two. The other never appears, so the start gate stays closed. Debian's policy does not let corosync use knet.
cluster() {
        head -c 256 /dev/urandom | install -m 0400 /dev/stdin /etc/corosync/authkey
        cat >/etc/corosync/corosync.conf <<'END'
totem {
        version: 2
        cluster_name: vm
        transport: udpu
        token: 30000
}
quorum {
        provider: corosync_votequorum
}
nodelist {
        node {
                name: vm
                nodeid: 1
                ring0_addr: 127.0.0.1
        }
        node {
                name: other
                nodeid: 2
                ring0_addr: 127.0.0.3
        }
}
END
        systemctl enable --now corosync && systemctl enable --now fence-virt-cluster.socket
}
