# SPDX-License-Identifier: LGPL-2.1-or-later
"""State shared by the client and injector threads: topology, pending requests and the stop flag."""

import contextlib
import itertools
import random
import threading

from product import PRODUCT
from timeline import now

REQUEST_LIFETIME = 15      # seconds after which an answered request can no longer take effect
ON_AFTER_OFF = 6           # seconds after an "off" within which an independent host takes an "on" for the second half of a reboot


class SharedState:
    """hosts run the guests; client_host sends the network requests. `guests` are the standing guests that can be fenced, `temporary`
    those of the current outage (outages.py), and `unrelated` is the guest that is in no group, if there is one. `outsider` is a host
    outside the cluster, or None."""

    def __init__(self, seed, hosts, guests, client_host, key, observer, timeline, outsider=None):
        self.seed = seed
        self.by_node_rng = random.Random(f'{seed} by node')     # its own, so that the other choices of a seed stay the same
        self.hosts, self.client_host, self.key, self.outsider = hosts, client_host, key, outsider
        self.guests = [guest for guest in guests if not guest.is_unrelated]
        self.unrelated = next((guest for guest in guests if guest.is_unrelated), None)
        self.temporary, self.numbers = [], itertools.count(1)
        self.host_set = threading.Lock()        # held by whoever may change the set of hosts, or relies on it
        self.observer, self.timeline = observer, timeline
        self.done = threading.Event()
        self.lock = threading.Lock()
        self.requests = []
        self.callback_port = threading.Lock()   # the multicast callback port is fixed: one request at a time

    def describe_site(self):
        """Begins a timeline with the entries that hold throughout."""
        if self.unrelated:
            self.timeline.add('unrelated', now(), None, guest=self.unrelated.name)
        if not PRODUCT.links:
            self.timeline.add('independent', now(), None, shared=[guest.name for guest in self.guests if guest.shared or guest.is_filed])

    @contextlib.contextmanager
    def lasting(self, kind, **fields):
        """A timeline entry for the duration of the block. It is added first, so that other threads see it in progress."""
        entry = self.timeline.add(kind, now(), None, **fields)
        try:
            yield entry
        finally:
            entry['end'] = now()

    def logged(self, name, target, **more):
        """The same for an operation on a guest or host."""
        return self.lasting('operation', name=name, **{target.kind: target.name}, **more)

    def do(self, op, target, seed, **more):
        """Applies an operation to a guest or host, holding its lock. Its timeline entry has the extra fields in `more`. The seed determines
        the operation's random choices."""
        with target.busy, self.logged(op.__name__, target, seed=seed, **more) as entry:
            status, output = op(self, random.Random(seed), target)
            entry.update(status=status, output=output.replace('\n', ' '))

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

    def recent_requests(self, guest):
        """The requests about the guest that may still take effect."""
        with self.lock:
            self.requests = [request for request in self.requests if not request['end'] or now() - request['end'] < REQUEST_LIFETIME]
            return [request for request in self.requests if request['guest'] == guest.name]

    def start_is_pending(self, guest):
        """Whether a host holds a start of the guest, or a slow hook may be delaying one. Either can outlast the request by any time."""
        return any(home.holds_start(guest) or home.in_slow_hook() for home in guest.homes)

    def may_be_started(self, guest):
        """Whether a reboot request may still start the guest. A careful administrator would not start it on another host meanwhile.
        The reply to a reboot, even a success, may come before the start. For the wait after an "off", see "Concurrent start" in
        fence-virt(7)."""
        requests = [request for request in self.recent_requests(guest) if self.observer.lived(guest, request['begin'])]
        if not PRODUCT.links and any(request['action'] == 'off' and now() < (request['end'] or now()) + ON_AFTER_OFF for request in requests):
            return True
        return any(request['action'] == 'reboot' and not (request['end'] and request['status'] == 0 and self.observer.booted(guest, request['begin']))
                   for request in requests)
