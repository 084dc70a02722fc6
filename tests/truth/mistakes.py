# SPDX-License-Identifier: LGPL-2.1-or-later
"""FOCUS=identity: in each round, the administrator exchanges two pairs, replaces a guest by its clone, or moves it to the host outside the
cluster and keeps the old definition. A monitor follows, then requests for that node, the cure, and a fence that must succeed.

A guest of the timeline is a node here. Each has three domains (nodes.sh), which share its name."""

import contextlib
import itertools
import random
import threading
import time

import host_faults
from clients import call_by_node, send_request
from guest_clients import Console, Gone
from product import NETWORK, PRODUCT, ROUNDS
from rounds import are_connected
from sites import RECOVERS, wait_for

KINDS = 'exchange', 'clone', 'old_copy'
TIMEOUT = 60        # seconds, of a request
BOOTS = 300         # seconds
MARGIN = 3          # seconds
TOKEN = 19          # seconds after a stop from which a member of corosync counts as alive
P_RESTART = 0.5     # probability that an executor is restarted between the monitor and the requests
P_KEEP_CLONE = 0.5  # probability that the cure gives the pair to the clone, rather than going back to the original
GROUP = '/etc/fence-virt/groups.d/standing.conf'
COROSYNC_CONF = '/etc/corosync/corosync.conf'
GUEST_FILES = ('[ -e /etc/corosync ] || { echo root:x:0:0::/root:/bin/sh >/etc/passwd; echo root:x:0: >/etc/group; '
               'mkdir -p /etc/corosync /dev/shm /var/lib/corosync /var/log; mount -t tmpfs shm /dev/shm; ln -s /run /var/run; }')


class Node:
    """`paired` is the domain that the hosts should take for it."""

    def __init__(self, name, domains):
        self.name, self.address, self.domains = name, f'{NETWORK}.20{name[-1]}', domains
        self.paired, self.clone, self.copy = domains


class Mistakes(threading.Thread):
    """Runs at least one round of each kind."""

    def __init__(self, state):
        super().__init__(name='mistakes', daemon=True)
        self.state, self.rng = state, random.Random(f'{state.seed} mistakes')
        self.nodes = [Node(name, list(domains)) for name, domains in itertools.groupby(state.guests, lambda guest: guest.name)]

    def run(self):
        self.configure(self.nodes)
        kinds = ROUNDS or self.rng.sample(KINDS, len(KINDS))
        for kind in kinds:
            self.run_round(kind)
        while not ROUNDS and not self.state.done.is_set():
            self.run_round(self.rng.choice(KINDS))

    def run_round(self, kind):
        node = self.rng.choice(self.nodes)
        self.await_peers()
        for each in self.nodes:
            self.run_as(each, each.paired if each is not node or kind == 'exchange' else None)
        with self.state.lasting('mistake', name=kind, guest=node.name), getattr(self, kind)(node):
            time.sleep(TOKEN)
            self.monitor()
            if self.rng.random() < P_RESTART:
                self.state.do(host_faults.restart_executor, self.rng.choice(self.state.hosts), 0)
                self.await_peers()
            for action in self.rng.sample(('status', 'on', self.rng.choice(('off', 'reboot'))), 3):
                self.ask(node, action)
            time.sleep(MARGIN)      # for the observer to see whether it runs on
        self.monitor()
        self.ask(node, 'off')

    @contextlib.contextmanager
    def exchange(self, _node):
        self.configure(self.nodes[::-1])
        yield
        self.configure(self.nodes)

    @contextlib.contextmanager
    def clone(self, node):
        self.run_as(node, node.clone)
        yield
        if self.rng.random() < P_KEEP_CLONE:
            node.paired, node.clone = node.clone, node.paired
            self.configure(self.nodes)
        self.run_as(node, node.paired)

    @contextlib.contextmanager
    def old_copy(self, node):
        self.run_as(node, node.copy)
        yield
        self.run_as(node, node.paired)

    def configure(self, names):
        """Pairs the domains of the nodes with the names of these."""
        members = ' '.join(node.paired.uuid for node in self.nodes)
        pairs = ' '.join(f'{node.paired.uuid}={name.name}' for node, name in zip(self.nodes, names))
        for host in self.state.hosts:
            host.write(GROUP, f'[Group]\nSources=key:default\nMembers={members}\nNodes={pairs}\n')
            status, output = host.run('systemctl', 'reload-or-restart', 'fence-virt-exec.service')
            if status:
                raise RuntimeError(f'{host.name} does not take its group: {output}')

    def await_peers(self):
        if PRODUCT.links and not wait_for(lambda: are_connected(self.state.hosts), RECOVERS):
            raise TimeoutError('the hosts do not connect')

    def run_as(self, node, wanted):
        """Stops the node's other domains, and returns when it answers from this one. None only stops."""
        for domain in node.domains:
            if domain is not wanted and domain.homes[0].virsh('domstate', domain.uuid)[1] != 'shut off':
                with self.state.logged('power_off', domain) as entry:
                    entry['status'], entry['output'] = domain.homes[0].virsh('destroy', domain.uuid)
                if not wait_for(lambda: not self.has_joined(node), RECOVERS):
                    raise TimeoutError(f'{node.name} stays in the cluster')
        if wanted and not wait_for(lambda: self.boot(node, wanted), BOOTS):
            raise TimeoutError(f'{node.name} does not boot on {wanted.homes[0].name}')

    def boot(self, node, domain):
        """True once the guest's corosync has joined that of the client host."""
        host = domain.homes[0]
        if host.virsh('domstate', domain.uuid)[1] != 'running':
            with self.state.logged('start', domain, at=host.name) as entry:
                entry['status'], entry['output'] = host.virsh('start', domain.uuid)
        with contextlib.suppress(OSError, Gone):
            console = Console(f'/proc/{host.leader()}/root/run/guests/console/{host.virsh("domname", domain.uuid)[1]}', TIMEOUT)
            configuration = self.state.client_host.run('cat', COROSYNC_CONF)[1].replace('\n', r'\n')
            console.run(f'ip link set eth0 up; ip addr add {node.address}/24 dev eth0; {GUEST_FILES}')
            console.run(f"printf '{configuration}\\n' >{COROSYNC_CONF}; pidof corosync || corosync >/dev/null 2>&1")
            return self.has_joined(node)
        return False

    def has_joined(self, node):
        return 'joined' in self.state.client_host.run('corosync-cmapctl', '-g', f'runtime.members.{node.name[-1]}.status')[1]

    def monitor(self):
        host = self.rng.choice(self.state.hosts)
        command = call_by_node(['fence_virt', '-T', host.address], f'key_file={self.state.key}', f'timeout={TIMEOUT}', 'action=monitor')
        with self.state.lasting('monitor', host=host.name) as entry:
            entry['status'], output = self.state.client_host.run(*command, seconds=TIMEOUT + 20)
            entry['output'] = output.partition('\n')[0]

    def ask(self, node, action):
        send_request(self.state, node.paired, action, TIMEOUT, self.rng.choice(self.state.hosts), by_node=True)
