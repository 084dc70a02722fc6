# SPDX-License-Identifier: LGPL-2.1-or-later
"""administration.py SEED STEPS: administers the site that tests/truth/administration has set up, as docs/changes.md, maintenance.md and
runbook.md say. Prints PASS or FAIL for each step."""

import itertools
import os
import random
import re
import signal
import sys
import time

from fence_oracle import Oracle, status_of
from guest_cluster import Domain, Node, corosync_conf, must, new_mac
from observer import Observer
from product import HOSTS
from sites import RECOVERS, shut_down, wait_for
from topology import Host

WEIGHTS = {'add': 3, 'remove': 3, 'rename': 3, 'rebuild': 3, 'clone': 3, 'restore': 3, 'change_card': 2, 'change_address': 2, 'reboot_host': 1}
CONNECTED_WEIGHTS = {'migrate': 3, 'maintain': 1, 'lose_host': 1}
FORGETTABLE = 'add', 'remove', 'rename', 'rebuild', 'clone', 'restore'
P_FORGET = 0.3
P_SAME_NODE = 0.7       # probability that the node of the step fails, rather than any
P_LATE_MONITOR = 0.3    # probability of a monitor between the failure and the fence
REBUILDS = 1, 1, 1, 2, 18
NODES_MIN = 3
STATISTICS = 1.5        # seconds between two updates of corosync's
HAS_REPLACE = not os.environ.get('RELEASE')


def await_that(what, condition):
    if not wait_for(condition, RECOVERS, 0.2):
        raise TimeoutError(f'not within {RECOVERS} s: {what}')


class Site:
    """Each step is a method that ends with a fence. `serving` are the hosts that are in service, and `cluster` the nodes in corosync.conf."""

    def __init__(self, seed):
        self.rng, self.numbers = random.Random(seed), itertools.count(1)
        self.hosts = [Host(name) for name in HOSTS]
        self.serving, self.cluster, self.spares = list(self.hosts), [], [Node(number) for number in range(1, NODES_MIN + 2)]
        self.observer = Observer(self.hosts, [])
        self.oracle = Oracle(self.observer)
        self.observer.start()
        self.last_action = None
        for _ in range(NODES_MIN):
            self.join(self.spares.pop(0))
        self.control('add', 'web', *(f'{node.domain.name}={node.name}' for node in self.cluster), '--key=web')

    # What the steps are made of

    def control(self, *arguments):
        must(self.rng.choice(self.serving).run('fence-virtctl', *arguments, '--no-channel', *(['--all-hosts'] if self.hosts[1:] else [])))

    def pair(self, node, replaced=None):
        """replaced: the name of the member that the node has been."""
        at_once = HAS_REPLACE and self.rng.random() < 0.7
        if replaced and not at_once:
            self.control('remove', 'web', replaced)
        self.control('add', 'web', f'{node.domain.name}={node.name}', *(['--replace'] if replaced and at_once else []))

    def new_name(self):
        return f'web{next(self.numbers)}'

    def create(self, node, name, mac=None):
        node.domain = Domain(self.rng, name, self.rng.choice(self.serving), mac)
        self.observer.names[node.domain.uuid] = node.name
        node.domain.define(node)

    def join(self, node):
        self.create(node, self.new_name())
        self.cluster.append(node)

    def stop(self, node):
        node.halt()
        node.domain.stop()

    def take_any(self):
        """A stop does not cancel the start of a reboot, which may follow the reply."""
        node = self.rng.choice(self.cluster)
        if self.last_action == 'reboot':
            self.start_all([node])
        self.stop(node)
        return node

    def set_aside(self, node):
        """Its domain stays defined, and may run without a network, so that files can be copied from it."""
        if node.leftover:
            node.leftover.delete()
        node.leftover = node.domain
        self.observer.names[node.leftover.uuid] = f'the old domain of {node.name}'
        if self.rng.random() < 0.5:
            node.leftover.define(None)
            node.leftover.start()

    def process_of(self, node):
        return next((process for process in self.oracle.running() if process.guest == node.name), None)

    def try_start(self, node):
        """A rebooted guest may still be on its way. libvirt 9.0 may kill a new QEMU while it cleans up after the last one."""
        if not self.process_of(node):
            node.domain.host.virsh('start', node.domain.uuid)
        return node.domain.host.virsh('domstate', node.domain.uuid)[1] == 'running' and self.process_of(node)

    def start_all(self, nodes):
        for node in nodes:
            await_that(f'{node.name} runs', lambda node=node: self.try_start(node))
            node.boot(self.process_of(node), corosync_conf(self.cluster))

    def monitor(self, asker, host, nodes):
        """One that the asker makes while it hears all nodes, as nearly all are."""
        await_that('the nodes hear each other', lambda: asker.hears(nodes))
        time.sleep(STATISTICS)
        await_that('the token circulates', lambda: asker.hears(nodes))
        result = asker.ask(host, 'monitor', parameters=['debug=1'])
        print(*re.findall('Reporting the nodes.*', result[1]) or [f'No report: {result[1]}'], file=sys.stderr)
        return result

    def action(self):
        self.last_action = self.rng.choice(('off', 'reboot'))
        return self.last_action

    def fail_and_fence(self, node=None, is_forgotten=False, has_stale_member=False):
        """is_forgotten: the hosts do not know which domain the node is. has_stale_member: the group has one that is no node. Returns
        whether a cure has worked. For a while after a migration, the old name of a renamed domain may still do without one."""
        victim = node if is_forgotten or (node and self.rng.random() < P_SAME_NODE) else self.rng.choice(self.cluster)
        asker, host = self.rng.choice([other for other in self.cluster if other is not victim]), self.rng.choice(self.serving)
        self.start_all(self.cluster)
        monitor, status = self.monitor(asker, host, self.cluster), status_of(self.rng.choice(self.serving))
        if has_stale_member:
            self.oracle.expect(monitor[0] == 0, f'a deleted member fails the monitor: {monitor[1]}')
        elif not is_forgotten:
            self.oracle.judge_health(monitor, status)
        os.kill(self.process_of(victim).pid, self.rng.choice((signal.SIGKILL, signal.SIGSTOP)))
        victim.halt()
        if self.rng.random() < P_LATE_MONITOR:
            time.sleep(self.rng.uniform(0, 3))
            asker.ask(host, 'monitor')
        is_cured = self.oracle.fence(asker, host, self.action(), victim, status if is_forgotten else None)
        if self.oracle.violations:
            victim.domain.stop()
        return is_cured

    def await_service(self):
        self.serving = list(self.hosts)
        for host in self.hosts:
            await_that(f'{host.name} is in service', lambda host=host: self.is_in_service(host))

    def is_in_service(self, host):
        status = status_of(host)
        return status['ready'] and all(peer['state'] == 'up' for peer in status['hosts'])

    def boot(self, host):
        host.lab('boot')
        self.await_service()

    def halt_guests(self, host):
        nodes = [node for node in self.cluster if node.domain.host is host]
        for node in nodes:
            node.halt()
        return nodes

    def move(self, node, host):
        node.domain.migrate(host, self.rng.random() < 0.5)

    def other_than(self, host):
        return next(other for other in self.hosts if other is not host)

    # The steps. Each makes up for a forgotten command at its end, if no cure has.

    def add(self, forgets):
        node = self.spares.pop(0)
        self.join(node)
        if not forgets:
            self.pair(node)
        is_cured = self.fail_and_fence(node, forgets)
        if forgets and not is_cured:
            self.pair(node)

    def remove(self, forgets):
        node = self.take_any()
        self.cluster.remove(node)
        self.spares.append(node)
        if not forgets:
            self.control('remove', 'web', node.domain.name)
        node.domain.delete()
        self.fail_and_fence(has_stale_member=forgets)
        if forgets:
            self.control('remove', 'web', node.domain.name)

    def finish_replacement(self, node, old_name, forgets):
        if not forgets:
            self.pair(node, old_name)
        is_cured = self.fail_and_fence(node, forgets)
        if forgets and not is_cured:
            self.control('remove', 'web', old_name)
            self.pair(node)

    def rename(self, forgets):
        node = self.take_any()
        old_name = node.domain.name
        node.domain.rename(self.new_name())
        self.finish_replacement(node, old_name, forgets)

    def clone(self, forgets):
        node = self.take_any()
        self.set_aside(node)
        self.create(node, self.new_name())
        self.finish_replacement(node, node.leftover.name, forgets)

    def rebuild(self, forgets):
        """With a key, nothing depends on the repeated "add"."""
        node = self.take_any()
        for _ in range(self.rng.choice(REBUILDS)):
            node.domain.delete()
            self.create(node, node.domain.name)
            node.domain.start()
        if not forgets:
            self.pair(node)
        self.fail_and_fence(node)

    def restore(self, forgets):
        node = self.take_any()
        name = node.domain.name
        node.domain.rename(f'{name}-old{next(self.numbers)}')
        self.set_aside(node)
        self.create(node, name, node.leftover.mac)
        if not forgets:
            self.pair(node)
        self.fail_and_fence(node)

    def change_card(self, _forgets):
        node = self.take_any()
        node.domain.mac = new_mac(self.rng)
        node.domain.define(node)
        self.fail_and_fence(node)

    def change_address(self, _forgets):
        """Two nodes may exchange theirs."""
        node, other = self.rng.sample(self.cluster, 2)
        if self.rng.random() < 0.5:
            node.address, other.address = other.address, node.address
        else:
            node.address = self.rng.choice(sorted({f'10.99.0.{n}' for n in range(20, 99)} - {each.address for each in self.cluster + self.spares}))
        for each in self.cluster:
            each.halt()
        self.fail_and_fence(node)

    def migrate(self, _forgets):
        node = self.rng.choice(self.cluster)
        self.start_all(self.cluster)
        self.move(node, self.other_than(node.domain.host))
        self.fail_and_fence(node)

    def maintain(self, _forgets):
        host = self.rng.choice(self.hosts)
        self.start_all(self.cluster)
        for node in self.cluster:
            if node.domain.host is host:
                self.move(node, self.other_than(host))
        must(host.run('fence-virtctl', 'maintenance'))
        self.serving.remove(host)
        self.fail_and_fence()
        must(host.run('fence-virtctl', 'maintenance', '--end'))
        self.await_service()

    def reboot_host(self, _forgets):
        """One of its guests is not started again, and so its cluster fences it."""
        victim = self.rng.choice(self.cluster)
        host = victim.domain.host
        self.start_all(self.cluster)
        for node in self.halt_guests(host):
            node.domain.stop()
        shut_down(host)
        self.boot(host)
        others = [node for node in self.cluster if node is not victim]
        self.start_all(others)
        self.oracle.judge_health(self.monitor(others[0], host, others), status_of(host))
        self.oracle.fence(others[0], self.rng.choice(self.hosts), self.action(), victim)

    def lose_host(self, _forgets):
        first, asker = self.rng.sample(self.cluster, 2)
        host = first.domain.host
        survivor = self.other_than(host)
        self.start_all(self.cluster)
        if asker.domain.host is host:
            self.move(asker, survivor)
        self.oracle.judge_health(self.monitor(asker, survivor, self.cluster), status_of(survivor))
        host.lab('kill')
        victims = self.halt_guests(host)
        await_that('the loss is confirmed', lambda: survivor.run('fence-virtctl', 'host', host.name, 'confirm-off')[0] == 0)
        for victim in victims:
            self.oracle.fence(asker, survivor, self.action(), victim)
        self.boot(host)

    def choose_step(self):
        weights = {**WEIGHTS, **(CONNECTED_WEIGHTS if self.hosts[1:] else {})}
        del weights['remove' if self.spares else 'add']
        step = self.rng.choices(list(weights), list(weights.values()))[0]
        return step + ('!' if step in FORGETTABLE and self.rng.random() < P_FORGET else '')


def main(seed, steps):
    site = Site(seed)
    for number, step in enumerate((site.choose_step() for _ in range(int(steps))) if steps.isdigit() else steps.split(), 1):
        site.oracle.violations.clear()
        getattr(site, step.rstrip('!'))(step.endswith('!'))
        name = f'seed {seed} on {" and ".join(HOSTS)}, step {number}, {step}'
        print(f'FAIL {name}: {" ".join("; ".join(site.oracle.violations).split())}' if site.oracle.violations else f'PASS {name}')


if __name__ == '__main__':
    main(*sys.argv[1:])
