# SPDX-License-Identifier: LGPL-2.1-or-later
"""Threads that inject random admin operations (one thread per guest) and faults (one per host), one at a time. An administrator never
creates a duplicate instance: it starts only guests that are not running anywhere, and moves them only by libvirt migration."""

import random
import threading

import admin_ops
import outages
import sites
from host_faults import FAULTS, hang_storage
from clients import choose
from product import FOCUS, FOCUSED


class Injector(threading.Thread):
    """Applies an operation to a guest or host every `pause` seconds on average."""

    def __init__(self, state, target, pause):
        super().__init__(name=f'injector for {target.name}', daemon=True)
        self.state, self.target, self.pause = state, target, pause
        self.rng = random.Random(f'{state.seed} {target.name}')

    def run(self):
        while not self.state.done.wait(self.rng.expovariate(1 / self.pause)):
            self.inject()

    def inject(self):
        possible = self.possible()
        if possible:
            self.state.do(choose(self.rng, possible), self.target, self.rng.getrandbits(32))

    def possible(self):
        """Maps the currently possible operations to their weights."""
        raise NotImplementedError


class Administrator(Injector):
    """Applies admin operations to one guest."""

    def inject(self):
        """Chooses under the lock, because an outage also starts the unrelated guest."""
        with self.target.busy:
            self.state.observer.catch_up()
            super().inject()

    def possible(self):
        guest = self.target
        if self.state.observer.alive(guest) and self.rng.random() >= guest.weight:
            return {}
        return admin_ops.possible(self.state, guest)


class FaultInjector(Injector):
    """Injects faults into one host."""

    def inject(self):
        """Does not queue up behind an outage, which may last until the end of the run."""
        if not self.target.busy.locked():
            super().inject()

    def possible(self):
        has_filer = any(guest.is_filed and self.target in guest.homes for guest in self.state.guests)
        return {**FAULTS, **sites.faults(self.target), **({hang_storage: 4} if has_filer else {})}


def all_injectors(state):
    injectors = [Administrator(state, guest, pause=8 if FOCUSED else 4) for guest in state.guests] + \
        [FaultInjector(state, host, pause=60 if FOCUS else 25) for host in state.hosts] + [sites.Fencer(state)]
    return injectors + ([Administrator(state, state.unrelated, pause=10), outages.Outages(state)] if state.unrelated and FOCUS != 'pairs' else [])
