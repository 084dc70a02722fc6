# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for hosts connected by an AMQP broker, on top of tests/lib.sh. Setup runs the commands from fenced-amqp(8).
#
#   broker_up NAME                 boots a host with a real RabbitMQ. The others call it mq.example.com
#   site_up BROKER HOST...         connects these hosts through the broker
#   site_with_guests MEMBER...     the broker mq; kvm1 with web1, kvm2 with web2, kvm3 with web3; and node, which may ask kvm1 by tcp to fence the
#                                  members
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

page() { # N: prints the Nth code block of the man page
        sed 's/\\\\$/\\/' "$top/man/fenced-amqp.8.scd" | awk -v n="$1" '/^```/ { i++; next } i == 2 * n - 1'
}

broker_up() {
        bare_up "$1"
        host "$1" timeout 300 sh -e -c "$(page 1 | sed 1d)" >"$scratch/broker" 2>&1 || # skip the package installation
                die "RabbitMQ does not start: $(tail -n 5 "$scratch/broker"; host "$1" journalctl -u rabbitmq-server --no-pager -n 5)"
        host "$1" timeout 120 sh -e -c "$(page 2)" >"$scratch/broker" 2>&1 || die "RabbitMQ makes no user: $(tail -n 5 "$scratch/broker")"
}

site_up() {
        local broker=$1 node
        shift
        for node in "$@"; do
                echo "$(address "$broker") mq.example.com" >>"$(root_of "$node")/etc/hosts"
        done
        put "$1" /etc/fence-virt/amqp-ca.pem <"$(root_of "$broker")/etc/rabbitmq/certificate.pem"
        host "$1" sh -e -c "$(page 3 | sed "s/^Hosts=.*/Hosts=$*/")" >"$scratch/site" 2>&1 ||
                die "$1 cannot be set up: $(tail -n 5 "$scratch/site")"
        for node in "${@:2}"; do
                host "$1" sh -e -c "$(page 4 | sed '1s/|$//; 2d')" | host "$node" tar -C /etc/fence-virt -x || die "no files for $node"
        done
        for node in "$@"; do
                host "$node" sh -e -c "$(page 5)" >"$scratch/site" 2>&1 || die "$node cannot be set up: $(tail -n 5 "$scratch/site")"
        done
}

site_with_guests() {
        local n
        broker_up mq
        for n in 1 2 3; do
                host_up kvm$n
                libvirt_up kvm$n
                printf '[Group]\nMembers=%s\nSources=key:default\n' "$*" | put kvm$n /etc/fence-virt/groups.d/web.conf
        done
        site_up mq kvm1 kvm2 kvm3
        host kvm1 systemctl start fence-virt-listen@tcp.socket
        bare_up node
        give_key kvm1 node
        for n in 1 2 3; do
                domain_start kvm$n web$n
        done
}
