# SPDX-License-Identifier: LGPL-2.1-or-later
"""What askers and adversaries share: who is there, what is asked just now, and whether it is over."""

import contextlib
import random
import threading

from timeline import now

FAILED_REQUEST_LIFETIME = 15      # seconds after which nothing more comes of a question that failed


class SharedState:
    """hosts run guests; stranger is the host from which requests come."""

    def __init__(self, seed, hosts, guests, client_host, key, observer, timeline):
        self.seed = seed
        self.hosts, self.guests, self.client_host, self.key = hosts, guests, client_host, key
        self.observer, self.timeline = observer, timeline
        self.done = threading.Event()
        self.lock = threading.Lock()
        self.requests = []
        self.callback_port = threading.Lock()   # by multicast a host calls back at one port: a node can ask one question at a time

    def do(self, op, target, seed, **more):
        """Does it to a guest or a host, to which nothing else is done meanwhile. It is written down at once, so that others see what goes
        on. With the same seed it is the same again. `more` is written down, too."""
        with target.busy:
            entry = self.timeline.add('operation', now(), None, name=op.__name__, seed=seed, **{target.kind: target.name}, **more)
            status, output = op(self, random.Random(seed), target)
            entry.update(end=now(), status=status, output=output.replace('\n', ' '))

    def wait(self, rng, most):
        """Up to so many seconds."""
        self.done.wait(rng.uniform(0, most))

    def home(self, guest):
        """The host that runs it. If none does, what is to be done will fail on any."""
        here = self.observer.where(guest)
        return next((home for home in guest.homes if home.name in here), guest.homes[0])

    @contextlib.contextmanager
    def pending(self, request):
        """While somebody waits for an answer, whose `status` he then writes down."""
        with self.lock:
            self.requests.append(request)
        try:
            yield
        finally:
            request['end'] = now()

    def may_be_started(self, guest):
        """Was a reboot asked for that can still start it? Then nobody in his right mind starts it, too, on another host."""
        with self.lock:
            self.requests = [request for request in self.requests if not request['end'] or
                             request['status'] != 0 and now() - request['end'] < FAILED_REQUEST_LIFETIME]
            return any(request['guest'] == guest.name and request['action'] == 'reboot' and self.observer.lived(guest, request['begin'])
                       for request in self.requests)
