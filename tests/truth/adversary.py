# SPDX-License-Identifier: LGPL-2.1-or-later
"""Administrators and accidents, at random. Each guest has an administrator, and each host its accidents: each does one thing at a time.
No administrator starts a second copy: he starts a guest that runs nowhere, and moves it as libvirt does."""

import random
import threading

import chores
import sites
from accidents import ACCIDENTS
from askers import choose


class Adversary(threading.Thread):
    """Does something every `pause` seconds, on average, to a guest or a host."""

    def __init__(self, scene, whom, pause):
        super().__init__(name=f'adversary of {whom.name}', daemon=True)
        self.scene, self.whom, self.pause = scene, whom, pause
        self.dice = random.Random(f'{scene.seed} {whom.name}')

    def run(self):
        while not self.scene.over.wait(self.dice.expovariate(1 / self.pause)):
            possible = self.possible()
            if possible:
                self.scene.do(choose(self.dice, possible), self.whom, self.dice.getrandbits(32))

    def possible(self):
        """Deeds, and their weights."""
        raise NotImplementedError


class Administrator(Adversary):
    """Of one guest."""

    def possible(self):
        guest = self.whom
        if self.scene.observer.alive(guest) and self.dice.random() >= guest.haste:
            return {}
        return chores.possible(self.scene, guest)


class Accidents(Adversary):
    """Of one host."""

    def possible(self):
        return {**ACCIDENTS, **sites.faults(self.whom)}


def everybody(scene):
    return [Administrator(scene, guest, pause=4) for guest in scene.guests] + [Accidents(scene, host, pause=25) for host in scene.hosts] + \
        [sites.Fencer(scene)]
