# SPDX-License-Identifier: LGPL-2.1-or-later
"""Cluster nodes that want guests fenced. They sit on a host of their own, hold the key, and ask as Pacemaker does: with our agent, which
tells them no more than its exit status."""

import contextlib
import random
import threading
import time

from host_faults import kill_all
from timeline import now

ACTIONS = {'off': 6, 'reboot': 6, 'status': 3, 'on': 2}
TIMEOUTS = {20: 6, 8: 2, 2: 1}      # seconds that the agent is given
P_TCP = 0.7                           # so often; else by multicast
P_OTHER_HOST = 0.25                    # so often they ask a host that does not run the guest
P_KILL_ALL = 0.1                       # so often all programs of ours die as soon as the guest has
KILL_WINDOW = 10                           # seconds after a question in which that can happen
MIGRATING_WEIGHT = 5                          # so much rather they ask for a guest that moves
MEAN_INTERVAL = 2                           # seconds between two questions of one of them, on average


def choose(rng, weights):
    return rng.choices(list(weights), list(weights.values()))[0]


def send_request(state, guest, action, timeout, host):
    """That host, or whoever hears it by multicast."""
    agent = ['fence_virt', '-T', host.address] if host else ['fence_xvm']
    with contextlib.nullcontext() if host else state.callback_port:
        request = state.timeline.add('request', now(), None, guest=guest.name, action=action, timeout=timeout,
                                     host=host.name if host else '*')
        with state.pending(request):
            request['status'], _ = state.client_host.run(*agent, '-k', state.key, '-t', str(timeout), '-o', action, '-n', guest.name,
                                                         seconds=timeout + 20)


def kill_all_after_death(state, rng, guest, host):
    """The worst moment: the guest has died, and nobody has written it down or started it again."""
    begin = now()
    while now() < begin + KILL_WINDOW and not state.done.is_set():
        if state.observer.died(guest, host, begin):
            state.wait(rng, 0.3)
            state.do(kill_all, host, 0)
            return
        time.sleep(0.01)


def pick(state, rng, guests):
    """One to ask for. Where a guest runs that moves is hardest to tell."""
    return rng.choices(guests, [guest.weight * (MIGRATING_WEIGHT if len(state.observer.where(guest)) > 1 else 1) for guest in guests])[0]


class Client(threading.Thread):
    """One of them. What he asks for is his seed's choice, and so is when."""

    def __init__(self, state, number, seed):
        super().__init__(name=f'asker {number}', daemon=True)
        self.state, self.rng = state, random.Random(f'{seed} asker {number}')

    def run(self):
        while not self.state.done.wait(self.rng.expovariate(1 / MEAN_INTERVAL)):
            guest, action, timeout = pick(self.state, self.rng, self.state.guests), choose(self.rng, ACTIONS), choose(self.rng, TIMEOUTS)
            elsewhere, by_tcp = self.rng.random() < P_OTHER_HOST, self.rng.random() < P_TCP
            host, kills_all = self.pick_host(guest, elsewhere), self.rng.random() < P_KILL_ALL
            if kills_all and action in ('off', 'reboot'):
                threading.Thread(target=kill_all_after_death, args=(self.state, random.Random(self.rng.random()), guest, host), daemon=True).start()
            send_request(self.state, guest, action, timeout, host if by_tcp else None)

    def pick_host(self, guest, elsewhere):
        """A host to ask."""
        here = self.state.observer.where(guest)
        return self.rng.choices([host for host in self.state.hosts if (host.name in here) != elsewhere] or self.state.hosts)[0]
