# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for hosts connected by an AMQP broker, on top of tests/lib.sh. They type the commands of docs/amqp.md.
#
#   broker_up NAME                 boots a host with a real RabbitMQ. The others call it mq.example.com
#   site_up BROKER HOST...         connects these hosts through the broker
#   broker_takes_certificates BROKER   and has a user for kvm3
#   give_certificate HOST          creates its amqp.pem
#   use_certificate HOST           the same, and it logs in with that instead of the password
#   site_with_guests MEMBER...     the broker mq; kvm1 with web1, kvm2 with web2, kvm3 with web3; and node, which may ask kvm1 by tcp to fence the
#                                  members
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
. "$top/tests/harness/manual.sh"

amqp_step() { code_block docs/amqp.md '## Setting up the broker' "$1"; }
certificate_step() { code_block docs/amqp.md '## Client certificates' "$1"; }

broker_up() {
        bare_up "$1"
        host "$1" timeout 420 sh -e -c "$(amqp_step 1 | sed '/^apt install/d')" >"$scratch/broker" 2>&1 ||
                die "RabbitMQ cannot be set up: $(tail -n 5 "$scratch/broker"; host "$1" journalctl -u rabbitmq-server --no-pager -n 5)"
}

site_up() {
        local broker=$1 node
        shift
        for node in "$@"; do
                echo "$(address "$broker") mq.example.com" >>"$(root_of "$node")/etc/hosts"
        done
        put "$1" /etc/fence-virt/amqp-ca.pem <"$(root_of "$broker")/etc/rabbitmq/certificate.pem"
        host "$1" sh -e -c "$(amqp_step 2 | sed "s/^Hosts=.*/Hosts=$*/")" >"$scratch/site" 2>&1 ||
                die "$1 cannot be set up: $(tail -n 5 "$scratch/site")"
        for node in "${@:2}"; do
                host "$1" sh -e -c "$(amqp_step 3 | sed '1s/|$//; 2d')" | host "$node" tar -C /etc/fence-virt -x || die "no files for $node"
        done
        for node in "$@"; do
                host "$node" sh -e -c "$(amqp_step 4)" >"$scratch/site" 2>&1 || die "$node cannot be set up: $(tail -n 5 "$scratch/site")"
        done
}

broker_takes_certificates() {
        openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=hosts -keyout "$scratch/ca.key" -out "$scratch/ca.pem" 2>/dev/null
        put "$1" /etc/rabbitmq/hosts-ca.pem <"$scratch/ca.pem"
        host "$1" timeout 300 sh -e -c "$(certificate_step 1)" >"$scratch/plugin" 2>&1 ||
                die "RabbitMQ takes no certificates: $(tail -n 3 "$scratch/plugin")"
}

give_certificate() {
        local home
        home=$(root_of "$1")/root
        openssl req -newkey rsa:2048 -nodes -subj "/CN=$1" -keyout "$home/$1.key" 2>/dev/null |
                openssl x509 -req -CA "$scratch/ca.pem" -CAkey "$scratch/ca.key" -CAcreateserial -days 2 -out "$home/$1.crt" 2>/dev/null
        host "$1" sh -e -c "cd /root; $(certificate_step 2 | sed "/^systemctl/d; s/kvm3/$1/g")" || die "$1 takes no certificate"
}

use_certificate() {
        give_certificate "$1"
        host "$1" sh -e -c "sed -i '/^User=/d; /^Password=/d' /etc/fence-virt/amqp.conf; $(certificate_step 2 | grep ^systemctl)" ||
                die "$1 does not use its certificate"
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
