# SPDX-License-Identifier: LGPL-2.1-or-later
"""FOCUS=power: one episode follows the other. In each, a host has a fault, the BMCs may have one, and clients on the hosts repeat their
requests as Pacemaker does. Then the site recovers.

A host is powered off only once in ten minutes, so a site has few power-offs, and a long test is a series of sites. Any four consecutive
seeds of 225 s go through SPLITS, POWER_LOSSES and RESTRAINTS."""

import collections
import concurrent.futures
import contextlib
import glob
import itertools
import random
import re
import signal
import threading
import time

import bmcs
from power_rules import TURN
from product import PRODUCT
from sites import RECOVERS, SERVICES, others, wait_for
from timeline import now

KEY = '/etc/fence-virt/keys/default.key'
ROUND = 15 + 2 * TURN       # seconds from a fault by which every host has noticed it, and has had a turn
PATIENCE = ROUND + 2 * TURN + 10    # the same with a second turn, and the time to finish it
STAYS_OFF = 75              # seconds after which the product will no longer switch a host on
AGENT_TIMEOUT = 30


def lose_power(host):
    bmcs.harness('power_lose', host.name)


def hang(host):
    bmcs.harness('host_hang', host.name)


def split(host):
    host.lab('cut')


def stop_services(host):
    """The kernel still answers."""
    for program in PRODUCT.links:
        host.signal(signal.SIGKILL, program)
    host.run('systemctl', 'stop', 'fence-virt.target')


def stall_services(host):
    for program in PRODUCT.executor, *PRODUCT.links:
        host.signal(signal.SIGSTOP, program)


def kill_executor(_rng, host):
    host.signal(signal.SIGKILL, PRODUCT.executor)


def stall_executor(rng, host):
    host.signal(signal.SIGSTOP, PRODUCT.executor)
    time.sleep(rng.uniform(TURN / 3, TURN * 4 / 3))
    host.signal(signal.SIGCONT, PRODUCT.executor)


# mishap: what happens to the executors during the power-off. requested: a client asks to fence the guest of the faulty host.
# resolves: such a request is expected to succeed. again: the host has been powered off before
Plan = collections.namedtuple('Plan', 'fault bmc mishap requested resolves again', defaults=(bmcs.sound, None, True, False, False))

SPLITS = [Plan(split, bmcs.acts_late, resolves=True), Plan(split, bmcs.acts_late, kill_executor, resolves=True),
          Plan(split, bmcs.answers_late, resolves=True), Plan(split, bmcs.acts_late, stall_executor, resolves=True)]
HANGS = [Plan(hang, bmcs.acts_late, stall_executor, resolves=True), Plan(hang, bmcs.sound, kill_executor, resolves=True),
         Plan(hang, resolves=True), Plan(hang, bmcs.answers_very_late)]
POWER_LOSSES = [Plan(lose_power, resolves=True), Plan(lose_power, bmcs.answers_late, resolves=True),
                Plan(lose_power, bmcs.sound, kill_executor, resolves=True), Plan(lose_power, bmcs.says_on)]
RESTRAINTS = [Plan(stop_services), Plan(hang, bmcs.swapped_and_off), Plan(split, bmcs.said_off_before), Plan(hang, requested=False),
              Plan(hang, bmcs.dead), Plan(stall_services, bmcs.says_off), Plan(split, bmcs.swapped), Plan(lose_power, bmcs.dead)]


def plans(seed):
    """The split comes first, while either side may still power off the other."""
    for n in itertools.count(seed - 1):
        last = [HANGS[n // 2 % len(HANGS)], Plan(hang, again=True)]
        yield from (SPLITS[n % len(SPLITS)], POWER_LOSSES[n % len(POWER_LOSSES)], RESTRAINTS[2 * n % len(RESTRAINTS)],
                    RESTRAINTS[(2 * n + 1) % len(RESTRAINTS)], *(last[::-1] if n % 2 else last))


def was_switched_off(host, since=0):
    return any(power == 'off' for _, power in bmcs.logged(host, 'commands', since))


def guest_of(state, host):
    return next(guest for guest in state.guests if guest.homes[0] is host)


class Episode:
    def __init__(self, state, rng, plan, victim):
        self.state, self.rng, self.plan, self.victim = state, rng, plan, victim
        self.peers = others(state, victim)
        self.begin, self.deadline, self.resolved = 0, 0, threading.Event()

    def is_over(self):
        return self.resolved.is_set() or now() > self.deadline

    def ask(self, host, guest, action, timeout=AGENT_TIMEOUT):
        timeout = max(1, min(timeout, round(self.deadline - now())))
        with self.state.lasting('request', guest=guest.name, action=action, timeout=timeout, host=host.name, status=None) as request:
            request['status'], output = host.run('fence_virt', '-T', '127.0.0.1', '-k', KEY, '-t', str(timeout), '-o', action, '-n', guest.name,
                                                 seconds=timeout + 20)
            if request['status'] not in (0, 2):
                request['output'] = output.partition('\n')[0]
        return request['status'] == 0

    def fence(self, rng, host, guest):
        """The delay makes the requests of the two sides meet at any phase."""
        time.sleep(rng.uniform(0, 8))
        while not self.is_over():
            if self.ask(host, guest, rng.choice(('off', 'reboot'))):
                self.resolved.set()
            self.resolved.wait(1)

    def watch(self, rng, host, guest):
        while not self.is_over():
            self.ask(host, guest, 'status', 10)
            self.resolved.wait(rng.uniform(2, 6))

    def ask_for_less(self, rng, host, guest):
        """Requests that justify no power-off: one that is given up, `on`, a forbidden one, and one for a guest of this host."""
        time.sleep(7)
        self.ask(host, guest, 'off', 2)
        while not self.is_over():
            self.ask(host, *rng.choice(((guest, 'on'), (self.state.unrelated, 'off'), (guest_of(self.state, host), 'off'))), 10)
            time.sleep(1)

    def disturb(self, rng, host):
        """Strikes when a command reaches a BMC, or just before. Without a power-off, while the BMC is being read."""
        if self.plan.fault is lose_power:
            wait_for(lambda: self.is_over() or bmcs.logged(self.victim, 'readings', self.begin), PATIENCE, 0.05)
        elif rng.random() < 0.7:
            wait_for(lambda: self.is_over() or any(was_switched_off(other, self.begin) for other in self.state.hosts), PATIENCE, 0.05)
        else:
            time.sleep(12)
            time.sleep(-time.clock_gettime(time.CLOCK_BOOTTIME) % TURN + rng.uniform(0, 1))     # lab hosts share this clock
        with self.state.logged(self.plan.mishap.__name__, host):
            self.plan.mishap(rng, host)

    def tasks(self):
        guest, is_split = guest_of(self.state, self.victim), self.plan.fault is split
        yield self.watch, self.rng.choice(self.peers), guest
        for host in self.peers:
            yield self.fence if self.plan.requested else self.ask_for_less, host, guest
        if is_split:
            yield self.fence, self.victim, guest_of(self.state, self.rng.choice(self.peers))
        if self.plan.mishap:
            for host in self.state.hosts if is_split else self.peers:
                yield self.disturb, host

    def unreachable(self):
        """The hosts that the majority cannot reach. Of two hosts, each may take the other for lost."""
        if self.plan.fault is split and len(self.peers) == 1:
            return self.state.hosts
        return [self.victim] if self.plan.fault in (lose_power, hang, split) else []

    def run(self):
        plan = self.plan
        expected = plan.resolves and (plan.fault is lose_power or not was_switched_off(self.victim))
        if not plan.requested:
            self.victim.virsh('start', self.state.unrelated.name)
        with plan.bmc(self.state), concurrent.futures.ThreadPoolExecutor(16) as pool:
            with self.state.lasting('episode', fault=plan.fault.__name__, host=self.victim.name, bmc=plan.bmc.__name__, expected=expected,
                                    mishap=plan.mishap.__name__ if plan.mishap else '', requested=plan.requested,
                                    again=was_switched_off(self.victim), unreachable=[host.name for host in self.unreachable()]) as entry:
                self.begin, self.deadline = entry['begin'], entry['begin'] + (PATIENCE if expected else ROUND)
                plan.fault(self.victim)
                for task in [pool.submit(task, random.Random(self.rng.random()), *arguments) for task, *arguments in self.tasks()]:
                    task.result()
                self.await_power()
                self.reconnect()
        self.recover()

    def await_power(self):
        """The product switches on what it has switched off."""
        for host in self.state.hosts:
            commands = bmcs.logged(host, 'commands', self.begin)
            if commands and not (host is self.victim and self.plan.fault is lose_power):
                wait_for(lambda at=host: bmcs.logged(at, 'commands')[-1][1] == 'on' and at.has_power(), commands[-1][0] + STAYS_OFF - now())
        if self.plan.fault is lose_power:
            time.sleep(5)       # for a product that would switch it on

    def reconnect(self):
        for name in glob.glob(f'{self.victim.cgroup()}/*/cgroup.freeze'):
            with contextlib.suppress(FileNotFoundError), open(name, 'w', encoding='ascii') as file:
                file.write('0')
        self.victim.lab('heal')
        if self.plan.bmc is bmcs.says_on:       # a power-off in progress would take the first true reading for its own success
            bmcs.harness('power_return', self.victim.name)

    def recover(self):
        if self.plan.fault is stall_services:
            for program in PRODUCT.executor, *PRODUCT.links:
                self.victim.signal(signal.SIGCONT, program)
        restore(self.state)
        if self.plan.bmc in (bmcs.says_off, bmcs.said_off_before):
            trust_again(self.state)
        await_trust(self.state)


def is_whole(state):
    """Does what is missing for all hosts to be connected and to run their guests. Returns whether nothing was."""
    for host in state.hosts:
        if not host.has_power():
            bmcs.harness('power_return', host.name, check=False)    # the product may be doing the same
        host.run('systemctl', 'start', *SERVICES)
    for host in state.hosts:
        _, table = host.run('fence-virtctl', 'host')
        if not all(re.search(rf'^{peer.name} +\d+ +up', table, re.MULTILINE) for peer in others(state, host)):
            return False
    for guest in *state.guests, state.unrelated:
        for host in state.hosts:
            if host.name in state.observer.where(guest) and (host is not guest.homes[0] or guest.is_unrelated):
                host.virsh('destroy', guest.name)
    stopped = [guest for guest in state.guests if not state.observer.alive(guest)]
    for guest in stopped:
        guest.homes[0].virsh('start', guest.name)
    return not stopped and all(state.observer.beats(guest) for guest in state.guests)


def restore(state):
    if not wait_for(lambda: is_whole(state), RECOVERS):
        raise TimeoutError('the site does not recover: ' + ' '.join(host.run('fence-virtctl', 'host')[1].replace('\n', '; ') for host in state.hosts))


def trust_again(state):
    for host in state.hosts:
        status, output = host.run('sh', '-e', '/root/set-up-power')
        if status:
            raise RuntimeError(f'{host.name} does not trust the repaired BMCs: {output!r}')


def await_trust(state):
    """An executor that does not trust a BMC would pass every episode by doing nothing."""
    def check(host, peer):
        if not wait_for(lambda: not host.run('fence-virtctl', 'host', peer.name, 'power')[0], RECOVERS):
            raise TimeoutError(f'{host.name} does not trust the BMC of {peer.name}')

    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        settled = pool.submit(time.sleep, 2)    # until the peers know where the guests run
        for task in settled, *[pool.submit(check, *pair) for pair in itertools.permutations(state.hosts, 2)]:
            task.result()


class Episodes(threading.Thread):
    """Runs at least two, and finishes the last."""

    def __init__(self, state):
        super().__init__(name='episodes', daemon=True)
        self.state, self.rng = state, random.Random(f'{state.seed} episodes')

    def run(self):
        restore(self.state)
        await_trust(self.state)
        for number, plan in enumerate(plans(int(self.state.seed))):
            if number >= 2 and self.state.done.is_set():
                return
            # Only a host that may still be powered off shows whether something else prevents that.
            hosts = [host for host in self.state.hosts if was_switched_off(host) == plan.again]
            Episode(self.state, self.rng, plan, self.rng.choice(hosts or self.state.hosts)).run()
