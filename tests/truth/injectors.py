# SPDX-License-Identifier: LGPL-2.1-or-later
"""Administrators and accidents, at random. Each guest has an administrator, and each host its accidents: each does one thing at a time.
No administrator starts a second copy: he starts a guest that runs nowhere, and moves it as libvirt does."""

import random
import threading

import admin_ops
import sites
from host_faults import FAULTS
from clients import choose


class Injector(threading.Thread):
    """Does something every `pause` seconds, on average, to a guest or a host."""

    def __init__(self, state, target, pause):
        super().__init__(name=f'adversary of {target.name}', daemon=True)
        self.state, self.target, self.pause = state, target, pause
        self.rng = random.Random(f'{state.seed} {target.name}')

    def run(self):
        while not self.state.done.wait(self.rng.expovariate(1 / self.pause)):
            possible = self.possible()
            if possible:
                self.state.do(choose(self.rng, possible), self.target, self.rng.getrandbits(32))

    def possible(self):
        """Deeds, and their weights."""
        raise NotImplementedError


class Administrator(Injector):
    """Of one guest."""

    def possible(self):
        guest = self.target
        if self.state.observer.alive(guest) and self.rng.random() >= guest.weight:
            return {}
        return admin_ops.possible(self.state, guest)


class FaultInjector(Injector):
    """Of one host."""

    def possible(self):
        return {**FAULTS, **sites.faults(self.target)}


def all_injectors(state):
    return [Administrator(state, guest, pause=4) for guest in state.guests] + [FaultInjector(state, host, pause=25) for host in state.hosts] + \
        [sites.Fencer(state)]
