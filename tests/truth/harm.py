# SPDX-License-Identifier: LGPL-2.1-or-later
"""The rule of checker.py for a guest that no group on any host has ever had: libvirt works for it as if fence-virt were not installed."""

import re

from audit import LINGERING, MARGIN, half_started
from timeline import of, overlaps

HOOK_FAILED = 'Hook script execution failed'
HOOK_KILLED = re.compile(r'fatal signal (9|15)\b')     # by a fault, or by the shutdown of the host
STOPPING = 'power_off', 'save'


def refused_starts(entries, guest):
    for op in of(entries, 'operation', guest=guest):
        if HOOK_FAILED in op.get('output', '') and not HOOK_KILLED.search(op['output']):
            yield op, 'an unrelated guest was refused a start'


def has_cause(entries, process):
    """Whether the administrator stopped the guest, its host lost power, or libvirt cleaned up after an operation that had failed."""
    end = process['end']
    return half_started(entries, process) or \
        any(overlaps(loss, end - MARGIN, end + MARGIN) for loss in of(entries, 'power-loss', host=process['host'])) or \
        any(overlaps(op, end - LINGERING, end) if op.get('status') else op['name'] in STOPPING and overlaps(op, end - MARGIN, end + MARGIN)
            for op in of(entries, 'operation', guest=process['guest']))


def kills(entries, guest):
    for process in of(entries, 'process', guest=guest):
        if process['end'] and not has_cause(entries, process):
            yield process, 'an unrelated guest was killed'


def lost_images(entries, guest):
    """After a managed save, the next instance on that host resumes, unless the host was reinstalled."""
    processes = of(entries, 'process', guest=guest)
    for save in of(entries, 'operation', guest=guest, name='save', status=0):
        for saved in processes:
            if saved['end'] and saved['begin'] < save['begin'] and overlaps(save, saved['end'] - MARGIN, saved['end']):
                following = min((process for process in processes if process['host'] == saved['host'] and process['begin'] > saved['begin']),
                                key=lambda process: process['begin'], default=None)
                if following and not following['incoming'] and \
                        not any(overlaps(entry, save['begin'], following['begin']) for entry in of(entries, 'reinstallation', host=saved['host'])):
                    yield following, 'an unrelated guest has lost its saved memory'


def harm_to_unrelated(entries):
    """An unrelated guest is not refused a start, is not killed, and keeps its saved memory."""
    for entry in of(entries, 'unrelated'):
        for check in refused_starts, kills, lost_images:
            yield from check(entries, entry['guest'])
