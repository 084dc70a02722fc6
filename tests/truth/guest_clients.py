# SPDX-License-Identifier: LGPL-2.1-or-later
"""In-guest clients: guests that request fencing, also of each other, over a virtio channel or a serial port. They run Linux
(tools/guest-image) and receive their commands on the console."""

import contextlib
import itertools
import os
import random
import sys
import threading
import time

from clients import ACTIONS, TIMEOUTS, choose, pick
from product import PRODUCT
from rounds import start_guests
from timeline import now

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', 'guest'))
from console import Console, Gone  # noqa: E402

MEAN_INTERVAL = 2           # seconds between two rounds
P_RACE = 0.5          # probability that two guests fence each other; otherwise each picks a random target
RACE_ACTIONS = {'off': 1, 'reboot': 1}
GRACE = 20       # seconds to wait beyond the timeout, in case the guest is slow, frozen or suspended
REBOOTED = 77       # not an exit status of the agent


class GuestClients(threading.Thread):
    """Drives all in-guest clients in rounds. They send their requests simultaneously; a round ends when each has its reply or has died."""

    def __init__(self, state, seed):
        super().__init__(name='guest_clients', daemon=True)
        self.state, self.rng = state, random.Random(f'{seed} insiders')
        self.guests = [guest for guest in state.guests if guest.is_client]

    def run(self):
        while not self.state.done.wait(self.rng.expovariate(1 / MEAN_INTERVAL)):
            awake = [guest for guest in self.guests if self.state.observer.boot(guest)]
            together = [pair for pair in itertools.combinations(awake, 2) if len({*map(self.host, pair)}) == 1]
            if together and self.rng.random() < P_RACE:
                requests = self.race(*self.rng.choice(together))
            else:
                requests = [(guest, self.pick_target(guest), choose(self.rng, ACTIONS), choose(self.rng, TIMEOUTS)) for guest in awake]
            self.send_together(requests)

    def race(self, one, other):
        action = choose(self.rng, RACE_ACTIONS)
        return [(one, other, action, 20), (other, one, action, 20)]

    def send_together(self, requests):
        threads = [threading.Thread(target=self.send_request, args=request) for request in requests]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()

    def host(self, guest):
        """The host that runs the guest (the source during a migration), or None."""
        names = self.state.observer.where(guest)
        return next((host for host in self.state.hosts if host.name in names[:1]), None)

    def pick_target(self, client):
        """Picks a guest that the client's host knows."""
        here = self.host(client)
        known = [guest for guest in self.state.guests if guest is not client and here in guest.homes]
        return pick(self.state, self.rng, known or self.guests)

    def send_request(self, client, guest, action, timeout):
        """The request's status stays None if the client dies before reporting it."""
        boot, host = self.state.observer.boot(client), self.host(client)
        if boot and host:
            request = self.state.timeline.add('request', now(), None, guest=guest.name, action=action, timeout=timeout, host=host.name,
                                              by=client.name, status=None)
            with self.state.pending(request):
                status = self.run_in_guest(client, f'grep -q ^{boot} /proc/sys/kernel/random/boot_id || exit {REBOOTED}; '
                                           f'{PRODUCT.agent} -t {timeout} -o {action} -n {guest.name}', timeout + GRACE)
                request['status'] = None if status == REBOOTED else status

    def run_in_guest(self, client, command, seconds):
        """Runs a command in the guest and returns its exit status. Reconnects if the guest migrates; the nonce keeps the command from
        running twice."""
        nonce, until = os.urandom(8).hex().encode(), now() + seconds
        while now() < until and (host := self.host(client)):
            with contextlib.suppress(OSError, Gone):
                console = Console(f'/proc/{host.leader()}/root/run/guests/console/{client.name}', until - now())
                return console.run(command, nonce)[0]
            time.sleep(0.1)
        return None


class Duels(GuestClients):
    """FOCUS=duels: two guests fence each other again and again, and nothing else happens. In other runs, the two are seldom both up."""

    def run(self):
        while not self.state.done.is_set():
            start_guests(self.state, self.rng)
            self.send_together(self.race(*self.guests))
            time.sleep(MEAN_INTERVAL)       # the checker attributes a death to any admin operation near it
