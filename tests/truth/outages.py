# SPDX-License-Identifier: LGPL-2.1-or-later
"""Administration of a host that is down, cut off or in maintenance, with PRODUCT=cluster or amqp. An outage creates a few guests in random
states and takes the host away. The administrator then takes random steps (temporary_guests.py, host_admin.py). After each, it attempts to
start the guests on that host, and a client asks the peers about them. The same happens once the host is back. The standing guests and their
clients carry on meanwhile."""

import contextlib
import random
import re
import threading
from concurrent.futures import ThreadPoolExecutor

import admin_ops
import host_admin
import sites
import temporary_guests
from clients import TIMEOUTS, choose, send_request
from policy import Policy
from product import FOCUSED, NAME
from timeline import now

GUESTS = 4          # temporary guests of an outage
MEAN_INTERVAL = 1 if FOCUSED else 40    # seconds between two outages
FIRST_WITHIN = 1 if FOCUSED else 60     # seconds
SPREADS = 3.5       # seconds for the hosts to exchange what was prepared
P_EXCLUSIVE = 0.7   # probability that the peers have no faults during the outage
P_REINSTALL_HOST = 0.3      # probability that a host is installed anew while it has no power
P_REINSTALL_PACKAGE = 0.15  # probability that the package is reinstalled before the outage
P_DEFAULT_ALLOW = 0.1       # probability that the host has Default=allow instead of groups when it leaves


class Outage:
    """One outage of `host`. `down` is its timeline entry while the peers have evidence. With `exclusive`, it holds the locks of all hosts."""

    def __init__(self, state, rng, host, exclusive):
        self.state, self.rng, self.host, self.peers, self.exclusive = state, rng, host, sites.others(state, host), exclusive
        self.policies = {each: Policy(state, each) for each in state.hosts}
        self.guests = state.temporary = [temporary_guests.TemporaryGuest(state, rng) for _ in range(GUESTS)]
        self.has_power, self.is_away, self.left, self.down, self.must_stay_off = True, False, None, None, False

    def reachable(self):
        return self.peers if self.is_away else self.state.hosts

    def each_guest(self, step, only_on=None):
        """Applies the step to all temporary guests at once."""
        guests = [guest for guest in self.guests if not only_on or temporary_guests.running_on(self, guest) is only_on]
        with ThreadPoolExecutor(GUESTS) as pool:
            for job in [pool.submit(step, self, random.Random(self.rng.random()), guest) for guest in guests]:
                job.result()

    def do(self, step):
        """Takes a step of host_admin.py."""
        with self.state.lasting('step', name=step.__name__, host=self.host.name):
            step(self, self.rng)

    # --- what follows each step -----------------------------------------------------------------------------------------
    def use_unrelated(self, rng):
        """Starts the unrelated guest on the host, or saves it if it is running. A client asks to fence it."""
        state, guest = self.state, self.state.unrelated
        with guest.busy:
            state.observer.catch_up()
            if state.observer.alive(guest):
                state.do(admin_ops.save, guest, 0)
            elif self.has_power:
                with state.logged('start', guest, at=self.host.name) as entry:
                    entry['status'], entry['output'] = admin_ops.start_on(self.host, guest)
            state.observer.catch_up()
        send_request(state, guest, rng.choice(('off', 'reboot')), min(TIMEOUTS), rng.choice(self.reachable()))

    def round(self, steps=0, start=True, actions=None):
        """For each guest: takes that many random steps, attempts its start on the host, and has a client ask about it."""
        def one_guest(_, rng, guest):
            for _ in range(steps):
                choose(rng, temporary_guests.possible(self, guest))(self, rng, guest)
            if start and self.has_power:
                temporary_guests.start(self, guest, self.host)
            temporary_guests.ask(self, rng, guest, actions and rng.choice(actions))
        if not self.state.done.is_set():
            with ThreadPoolExecutor(1) as pool:
                job = pool.submit(self.use_unrelated, random.Random(self.rng.random()))
                self.each_guest(one_guest)
                job.result()

    def start_and_ask(self, actions=None):
        self.round(actions=actions)

    def ask(self):
        self.round(start=False, actions=('off', 'status'))

    # --- evidence -------------------------------------------------------------------------------------------------------
    def wait_until_listed(self, host, wanted):
        """Whether all peers list the host in that state in time."""
        def listed():
            return all(re.search(rf'^{host.name} +\d+ +{wanted}', peer.run('fence-virtctl', 'host')[1], re.M) for peer in self.peers)
        return sites.wait_for(lambda: self.state.done.is_set() or listed(), sites.NOTICED if wanted == 'up' else 8) and listed()

    def begin_down(self, **fields):
        self.end_down()
        self.down = self.state.timeline.add('down', now(), None, host=self.host.name, left=self.left, **fields)

    def end_down(self):
        if self.down:
            self.down['end'], self.down = now(), None

    def confirm(self):
        """Has the host, which has no power, fenced or confirmed off."""
        if output := sites.obtain_evidence(self.state, self.rng, self.host):
            self.must_stay_off = self.must_stay_off or sites.must_stay_off(output)
            self.begin_down(output=output.replace('\n', ' '))

    def withdraw(self):
        """Returns whether no peer treats the host as down any more."""
        self.end_down()
        return sites.withdraw(self.state, self.host)

    # --- leaving: each returns once the host is away --------------------------------------------------------------------
    def lose_host(self):
        self.host.lab('kill')
        self.has_power = False
        self.confirm()

    def isolate_host(self):
        self.host.lab('cut')

    def maintain_host(self):
        """Guests that are in no group of the host may keep running."""
        def evacuate(_, rng, guest):
            if guest in self.policies[self.host].members or rng.random() < 0.3:
                rng.choice((temporary_guests.save, temporary_guests.power_off))(self, rng, guest)
        with host_admin.closed(self.host):
            self.each_guest(evacuate, only_on=self.host)
            sites.stop_guests(self.host, self.state.guests)
            if NAME == 'amqp' or self.rng.random() < 0.4:
                sites.shut_down(self.host)
                self.has_power = False
            else:
                self.host.run('systemctl', 'stop', 'corosync.service')
        if self.wait_until_listed(self.host, 'maintenance'):
            self.begin_down()

    # --- the phases -----------------------------------------------------------------------------------------------------
    def prepare_guest(self, _, rng, guest):
        """Leaves the guest undefined, off, running or saved."""
        hosts = rng.choice(([], [self.host], self.peers, *[self.state.hosts] * 4))
        for host in hosts:
            temporary_guests.define(self, guest, host)
        if self.host in hosts and rng.random() < 0.7:
            temporary_guests.start(self, guest, self.host)
            if guest.matched_by == 'label' and not guest.labelled:
                temporary_guests.label_live(self, rng, guest)
            migration = [temporary_guests.migrate] if self.exclusive and len(hosts) == len(self.state.hosts) else []
            rng.choice([temporary_guests.save, temporary_guests.move_to_peer, temporary_guests.wait, temporary_guests.wait] + migration)(
                self, rng, guest)

    def prepare(self):
        listed = {guest: self.rng.choice(([], self.peers, [self.host], *[self.state.hosts] * 5)) for guest in self.guests}
        for host, policy in self.policies.items():
            policy.change(members={guest for guest in self.guests if host in listed[guest]},
                          default='allow' if host is self.host and self.rng.random() < P_DEFAULT_ALLOW else None)
        self.each_guest(self.prepare_guest)
        if self.rng.random() < P_REINSTALL_PACKAGE and not self.state.done.is_set():
            with self.state.logged('reinstall_package', self.host, during='outage'):
                self.do(host_admin.reinstall_package)
                self.wait_until_listed(self.host, 'up')
        self.state.done.wait(SPREADS)

    def boot(self):
        """Boots the host without the cluster's network. Returns whether it was reinstalled."""
        if self.must_stay_off and not self.withdraw():
            raise TimeoutError(f'cannot withdraw the confirmation of {self.host.name}')
        self.host.lab('cut')
        reinstalled = self.rng.random() < P_REINSTALL_HOST and not self.state.done.is_set()
        if reinstalled:
            self.do(host_admin.reinstall_host)
        else:
            self.host.lab('boot')
            self.host.run('systemctl', 'start', *sites.SERVICES)
        self.has_power = True
        return reinstalled

    def administer(self):
        if not self.has_power:
            self.round(steps=1)
            if self.rng.random() < 0.2 and not self.state.done.is_set():
                self.confirm()
                self.ask()
            if self.boot():
                self.start_and_ask()
                return
        self.round(steps=2)
        self.round(steps=1)
        if not self.state.done.is_set():
            self.do(choose(self.rng, host_admin.possible(self)))

    def rejoin(self):
        self.policies[self.host].change(default=None)
        self.end_down()
        self.host.lab('heal')
        self.host.run('systemctl', 'start', *sites.SERVICES)
        if not self.state.done.is_set():    # while the gate opens
            self.each_guest(lambda _, rng, guest: rng.random() < 0.3 and temporary_guests.start(self, guest, self.host))
        self.wait_until_listed(self.host, 'up')

    def run(self):
        self.prepare()
        if not self.state.done.is_set():
            leave = choose(self.rng, {self.lose_host: 4, self.maintain_host: 4, self.isolate_host: 1})
            with self.state.logged(leave.__name__, self.host, during='outage'):
                self.left, self.is_away = now(), True
                leave()
                self.administer()
                self.rejoin()
            self.is_away = False
            self.start_and_ask()
        self.state.temporary = []
        temporary_guests.note_membership(self)
        self.each_guest(lambda _, rng, guest: temporary_guests.remove(self, guest))
        for policy in self.policies.values():
            policy.change(default=None, members=set(), protected=set())


def administer(state, host, seed):
    """Runs an outage of the host. The seed determines its random choices."""
    rng = random.Random(seed)
    exclusive = rng.random() < P_EXCLUSIVE
    with state.host_set, contextlib.ExitStack() as locks:
        for each in state.hosts if exclusive else [host]:
            locks.enter_context(each.busy)
        if not state.done.is_set():
            with state.lasting('outage', host=host.name, seed=seed):
                Outage(state, rng, host, exclusive).run()


class Outages(threading.Thread):
    """Runs one outage at a time."""

    def __init__(self, state):
        super().__init__(name='outages', daemon=True)
        self.state, self.rng = state, random.Random(f'{state.seed} outages')

    def run(self):
        self.state.wait(self.rng, FIRST_WITHIN)
        while not self.state.done.is_set():
            administer(self.state, self.rng.choice(self.state.hosts), self.rng.getrandbits(32))
            self.state.done.wait(self.rng.expovariate(1 / MEAN_INTERVAL))
