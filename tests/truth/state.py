# SPDX-License-Identifier: LGPL-2.1-or-later
"""State shared by the client and injector threads: topology, pending requests and the stop flag."""

import contextlib
import random
import threading

from timeline import now

REQUEST_LIFETIME = 15      # seconds after which an answered request can no longer take effect


class SharedState:
    """hosts run the guests; client_host sends the network requests."""

    def __init__(self, seed, hosts, guests, client_host, key, observer, timeline):
        self.seed = seed
        self.hosts, self.guests, self.client_host, self.key = hosts, guests, client_host, key
        self.observer, self.timeline = observer, timeline
        self.done = threading.Event()
        self.lock = threading.Lock()
        self.requests = []
        self.callback_port = threading.Lock()   # the multicast callback port is fixed: one request at a time

    def do(self, op, target, seed, **more):
        """Applies an operation to a guest or host, holding its lock. The timeline entry, with the extra fields in `more`, is added first so
        that other threads see the operation in progress. The seed determines the operation's random choices."""
        with target.busy:
            entry = self.timeline.add('operation', now(), None, name=op.__name__, seed=seed, **{target.kind: target.name}, **more)
            status, output = op(self, random.Random(seed), target)
            entry.update(end=now(), status=status, output=output.replace('\n', ' '))

    def wait(self, rng, most):
        """Sleeps for a random time of up to `most` seconds."""
        self.done.wait(rng.uniform(0, most))

    def home(self, guest):
        """The host that runs the guest. If it is not running, any home will do: the operation fails on all of them."""
        here = self.observer.where(guest)
        return next((home for home in guest.homes if home.name in here), guest.homes[0])

    @contextlib.contextmanager
    def pending(self, request):
        """Tracks a request while it is in flight. The caller sets its `status`."""
        with self.lock:
            self.requests.append(request)
        try:
            yield
        finally:
            request['end'] = now()

    def may_be_started(self, guest):
        """Whether a reboot request may still start the guest. A careful administrator would not start it on another host meanwhile.
        The reply to a reboot, even a success, may come before the start."""
        with self.lock:
            self.requests = [request for request in self.requests if not request['end'] or now() - request['end'] < REQUEST_LIFETIME]
            return any(request['guest'] == guest.name and request['action'] == 'reboot' and self.observer.lived(guest, request['begin'])
                       and not (request['end'] and request['status'] == 0 and self.observer.booted(guest, request['begin']))
                       for request in self.requests)
