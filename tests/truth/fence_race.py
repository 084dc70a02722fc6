# SPDX-License-Identifier: LGPL-2.1-or-later
"""The fence race rule of checker.py: when two guests fence each other, one survives."""

from audit import KILLED, MARGIN, by_others, deaths
from timeline import of, overlaps

LINGERING = 10      # seconds for which a finished request may still take effect


def guest_requests(entries):
    return [request for request in of(entries, 'request') if request.get('by') and request['action'] in ('off', 'reboot')]


def races(entries):
    """Yields pairs of concurrent requests by two guests to fence each other."""
    for first in guest_requests(entries):
        for second in guest_requests(entries):
            if first['by'] == second['guest'] and second['by'] == first['guest'] and first is not second \
                    and first['begin'] <= second['begin'] <= first['end']:
                yield first, second


def is_recorded_kill(entries, attempt, process):
    """Whether the audit record of this request says that it has killed the process."""
    return any(record['result'] in KILLED and overlaps(attempt, record['begin'] - MARGIN, record['begin']) and
               process in deaths(entries, record) for record in of(entries, 'record', guest=attempt['guest'], by=attempt['by']))


def victim(entries, attempt, begin):
    """The QEMU process that was alive at `begin` and that this request has killed, or None. Without a record of that, no other request
    may have been near."""
    latest = attempt['begin'] + attempt['timeout'] if attempt['status'] is None else attempt['end']
    others = [request for request in of(entries, 'request', guest=attempt['guest'])
              if request is not attempt and request['action'] in ('off', 'reboot')]
    for process in of(entries, 'process', guest=attempt['guest']):
        end = process['end']
        if end and process['begin'] < begin < end < latest + MARGIN and not by_others(entries, process, end) \
                and (is_recorded_kill(entries, attempt, process) or not any(overlaps(request, end - LINGERING, end) for request in others)):
            return process
    return None


def both_die(entries):
    """The request of a guest that has been fenced must not be executed."""
    for first, second in races(entries):
        if victim(entries, first, second['begin']) and victim(entries, second, second['begin']):
            yield second, f'{first["by"]} and {second["by"]} killed each other'
