# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for clusters of hosts named kvm1, kvm2 and kvm3, on top of tests/harness/cluster.sh. Requests go to kvm1.
. "$(dirname "${BASH_SOURCE[0]}")/../harness/cluster.sh"
. "$top/tests/harness/manual.sh"

corosync_realtime=no
domain_disk='' # any host could run the guests

uuid() { printf '5b1f0c52-7a44-4d0e-9c11-%012d' "$1"; }

ask() { # ACTION DOMAIN [SECONDS]
        host kvm1 fence_virt -T 127.0.0.1 -k /etc/fence-virt/keys/default.key -o "$1" -n "$2" -t "${3:-60}"
}

hosts_up() { # HOST...
        local h
        [ -e "$scratch/default.key" ] || head -c 64 /dev/urandom >"$scratch/default.key"
        for h; do
                host_up "$h"
                host "$h" install -o fence-virt -m 0600 /dev/stdin /etc/fence-virt/keys/default.key <"$scratch/default.key"
                host "$h" chmod "${ETC_LIBVIRT_MODE:-0755}" /etc/libvirt
                libvirt_up "$h"
                host "$h" systemctl -q enable libvirtd.socket libvirtd 2>/dev/null
                printf '[Group]\nMembers=web1 web2 web3 web4\nSources=key:default\n' | put "$h" /etc/fence-virt/groups.d/test.conf
        done
        host kvm1 systemctl -q enable --now fence-virt-listen@tcp.socket
}

all_ready() { # HOST...
        local h
        for h; do
                wait_until 90 status_is "$h" '^Ready.*\(cluster\|amqp\)' || die "$h: $(host "$h" systemctl show -P StatusText fence-virt-exec)"
        done
}

# Makes the hosts of a corosync cluster peers, without waiting for them.
enable_peers() { # HOST...
        local h
        all_hosts=$* run_section several-hosts.md 'Without ssh' >&2 || die "$* cannot be connected"
        for h; do
                host "$h" fence-virtctl add web web1=node1 web2=node2 >&2 || die "$h takes no group"
        done
        host kvm1 fence-virtctl host >&2 || die "kvm1 lists no hosts"
}

connect() { # HOST...
        enable_peers "$@"
        all_ready "$@"
}

on_one_line() { # CMD...
        "$@" 2>&1 | tr '\n' ' '
}

state_is() { # PEER STATE [HOST]
        host "${3:-kvm1}" fence-virtctl host | grep -E "^$1 +[0-9]+ +$2"
}

is_listed() { # DOMAIN: in the stored inventory of kvm1
        host kvm1 grep -q "	$1\$" /var/lib/fence-virt/inventory
}

power_cycle() { # HOST
        lab kill "$1" && lab boot "$1" >&2
}

was_fenced() { # NODE
        host kvm1 crm_mon -1 --output-as=xml --fence-history=3 | grep "fence_event.*target=\"$1\"" | grep 'status="success"'
}

gate_opens() { # HOST
        wait_until 90 host "$1" test -e /run/fence-virt-gate/open
}

# Prints the kind of the held start, and what it waits for.
held_start() { # HOST DOMAIN
        host "$1" fence-virtctl gate --json | jq -er --arg name "$2" '.held_starts[] | select(.name == $name) | "\(.kind): \(.reason)"'
}

waits_for() { # HOST DOMAIN REGEX
        held_start "$1" "$2" | grep -E "$3"
}

holds_nothing() { # HOST
        host "$1" fence-virtctl gate --json | jq -e '.held_starts == []'
}

json() { # SCHEMA FILTER ARGUMENT...
        ctl "${@:3}" --json | tee -a "$scratch/json/$1" | jq -c "$2"
}
