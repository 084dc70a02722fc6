# SPDX-License-Identifier: LGPL-2.1-or-later
"""A time without faults, requests and admin operations, in which the held restarts are due. progress.py judges the guests at its end."""

import time

from progress import PATIENCE, awaiting_restart
from sites import SERVICES
from timeline import Indexed, now


def awaited(state):
    state.observer.catch_up()
    entries = state.timeline.entries + state.observer.entries() + [loss for host in state.hosts for loss in host.power_losses]
    return list(awaiting_restart(Indexed(entries), now()))


def wait(state):
    """Returns when no rebooted guest is off, or when they have had their time. The caller has ended all faults."""
    for host in state.hosts:
        host.run('systemctl', 'start', *SERVICES)
    with state.lasting('calm') as calm:
        while awaited(state) and now() < calm['begin'] + PATIENCE:
            time.sleep(1)
