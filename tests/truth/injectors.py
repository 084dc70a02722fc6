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

    def __init__(self, scene, target, pause):
        super().__init__(name=f'adversary of {target.name}', daemon=True)
        self.scene, self.target, self.pause = scene, target, pause
        self.dice = random.Random(f'{scene.seed} {target.name}')

    def run(self):
        while not self.scene.over.wait(self.dice.expovariate(1 / self.pause)):
            possible = self.possible()
            if possible:
                self.scene.do(choose(self.dice, possible), self.target, self.dice.getrandbits(32))

    def possible(self):
        """Deeds, and their weights."""
        raise NotImplementedError


class Administrator(Injector):
    """Of one guest."""

    def possible(self):
        guest = self.target
        if self.scene.observer.alive(guest) and self.dice.random() >= guest.weight:
            return {}
        return admin_ops.possible(self.scene, guest)


class FaultInjector(Injector):
    """Of one host."""

    def possible(self):
        return {**FAULTS, **sites.faults(self.target)}


def all_injectors(scene):
    return [Administrator(scene, guest, pause=4) for guest in scene.guests] + [FaultInjector(scene, host, pause=25) for host in scene.hosts] + \
        [sites.Fencer(scene)]
