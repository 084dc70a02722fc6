# SPDX-License-Identifier: LGPL-2.1-or-later
"""Guests that ask their host for fencing, over a virtio channel or a serial port, and that shoot at each other. They run Linux
(tools/guest-image), and are told over their consoles what to ask for."""

import contextlib
import itertools
import os
import random
import sys
import threading
import time

from askers import ACTIONS, TIMEOUTS, choose, pick
from product import PRODUCT
from timeline import now

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', 'guest'))
from console import Console, Gone  # noqa: E402

BREAK = 2           # seconds between two rounds, on average
DUEL = 0.5          # so often two of them fence each other; else each asks for somebody
SHOTS = {'off': 1, 'reboot': 1}
PATIENCE = 20       # seconds that an answer may take beyond its time-out, in a guest that is slow, frozen or suspended
REBOOTED = 77       # not an exit status of the agent


class Insiders(threading.Thread):
    """All of them: they ask at the same moment, and again when each has its answer or is dead."""

    def __init__(self, scene, seed):
        super().__init__(name='insiders', daemon=True)
        self.scene, self.dice = scene, random.Random(f'{seed} insiders')
        self.guests = [guest for guest in scene.guests if guest.asks]

    def run(self):
        while not self.scene.over.wait(self.dice.expovariate(1 / BREAK)):
            awake = [guest for guest in self.guests if self.scene.observer.boot(guest)]
            together = [pair for pair in itertools.combinations(awake, 2) if len({*map(self.host, pair)}) == 1]
            if together and self.dice.random() < DUEL:
                one, other = self.dice.choice(together)
                action = choose(self.dice, SHOTS)
                questions = [(one, other, action, 20), (other, one, action, 20)]
            else:
                questions = [(guest, self.victim(guest), choose(self.dice, ACTIONS), choose(self.dice, TIMEOUTS)) for guest in awake]
            threads = [threading.Thread(target=self.ask, args=question) for question in questions]
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join()

    def host(self, guest):
        """That runs it; the one that it leaves, while it moves; None when there is none."""
        names = self.scene.observer.where(guest)
        return next((host for host in self.scene.hosts if host.name in names[:1]), None)

    def victim(self, asker):
        """A guest that its host knows."""
        here = self.host(asker)
        known = [guest for guest in self.scene.guests if guest is not asker and here in guest.homes]
        return pick(self.scene, self.dice, known or self.guests)

    def ask(self, asker, guest, action, timeout):
        """The status stays None when the asker dies before it can tell."""
        boot, host = self.scene.observer.boot(asker), self.host(asker)
        if boot and host:
            question = self.scene.timeline.add('request', now(), None, guest=guest.name, action=action, timeout=timeout, host=host.name,
                                               by=asker.name, status=None)
            with self.scene.asking(question):
                status = self.told(asker, f'grep -q ^{boot} /proc/sys/kernel/random/boot_id || exit {REBOOTED}; '
                                          f'{PRODUCT.agent} -t {timeout} -o {action} -n {guest.name}', timeout + PATIENCE)
                question['status'] = None if status == REBOOTED else status

    def told(self, asker, command, seconds):
        """The exit status of a command in the guest, which is followed where it moves: it carries out the same command once."""
        nonce, until = os.urandom(8).hex().encode(), now() + seconds
        while now() < until and (host := self.host(asker)):
            with contextlib.suppress(OSError, Gone):
                console = Console(f'/proc/{host.leader()}/root/run/guests/console/{asker.name}', until - now())
                return console.run(command, nonce)[0]
            time.sleep(0.1)
        return None
