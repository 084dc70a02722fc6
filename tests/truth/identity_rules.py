# SPDX-License-Identifier: LGPL-2.1-or-later
"""The rules of checker.py for FOCUS=identity, where a guest is a node, whichever domain runs it."""

from audit import MARGIN
from timeline import of, overlaps


def is_mistaken(entries, entry):
    return any(overlaps(mistake, entry['begin'], entry['end']) for mistake in of(entries, 'mistake'))


def wrong_kills(entries):
    """A node dies only by the administrator, or by a request to fence that node."""
    for process in of(entries, 'process'):
        causes = of(entries, 'operation', guest=process['guest'], name='power_off') + \
            [request for request in of(entries, 'request', guest=process['guest']) if request['action'] in ('off', 'reboot')]
        if process['end'] and not any(overlaps(cause, process['end'] - MARGIN, process['end']) for cause in causes):
            yield process, 'killed, although nobody has asked to fence this node'


def wrong_monitors(entries):
    """The monitor fails during a mistake, and only then."""
    for monitor in of(entries, 'monitor'):
        if is_mistaken(entries, monitor) == (monitor['status'] == 0):
            yield monitor, 'failed although configuration and world agree' if monitor['status'] else 'passed in spite of the mistake'


RULES = wrong_kills, wrong_monitors
