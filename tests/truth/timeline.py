# SPDX-License-Identifier: LGPL-2.1-or-later
"""The timeline of a run: written by all threads, read by checker.py. Each entry is a dictionary with `kind`, `begin` and `end`. Times are
wall-clock seconds, as in the journals of all hosts; `end` is None while the entry is in progress.

    run         seed, product, focus, homes, transient, filed, max_gap (longest time between two polls of the observer)
    request     guest, action, host ("*" for multicast), timeout, status; by: the requesting guest, if any
                (status is None if that guest died before reporting it); stalled: its worker was held up beyond the timeout;
                uuid: it named the guest by that; by_node: it came as Pacemaker's with node_names=1; output: the agent's, after a failure
    operation   name, guest or host, status, output: an admin operation or a fault; at: the host of an operation on a guest, if known
    down        host: it has been fenced or confirmed down, or is in maintenance; left: when its outage began; output of the confirmation
    power-loss  host: it loses power or shuts down
    outage      host, seed: see outages.py; `step` (name, host) and `setting` (host and its configuration) only describe it
    member      guest, host: that host's configuration lets the clients fence this temporary guest
    disagreement    two hosts count different sets of hosts
    reinstallation  host: it loses its domains and all state
    unrelated   guest: no group on any host ever has it
    independent     shared (guests whose boot disk another host may reach): the hosts are not connected
    process     guest, host, pid, incoming: a QEMU process; an incoming one is a migration target or restores a saved image
    kill        guest, host, pid: from the moment that a worker has noted its grant to kill that process, until the exit
    heartbeat   guest, token, after: the boot identified by the token ran from `begin` until later than `after`
    image       guest, host: its managed save image exists
    hook        guest, host: a libvirt hook of the site sleeps for it
    launch      guest, host: libvirt is starting it, as the hook of the site has logged
    calm        no fault, request or admin operation is in progress; see calm.py
    round       name: with FOCUS=starts, see rounds.py
    record      guest, action, host, result, by, reason, proof: an audit record; begins when the request was received
    mistaken-kill   guest, host: our hook logs that libvirt has killed the new QEMU in place of the fenced one
    boot        host: its PID 1 exists

With FOCUS=identity:

    mistake     name, guest: the configuration does not lead to that node, until the cure; see mistakes.py
    monitor     host, status, output

With FOCUS=power:

    episode     fault, host, bmc (the faults of the BMCs), mishap (of the executors), requested, again (the host was powered off before),
                expected (a request should succeed), unreachable (hosts): see episodes.py
    command     host, power: its BMC is told to switch it "on" or "off"
    refusal     host, power: the same, but the BMC is busy and does nothing
    drop-out    host: its BMC is unreachable after a power-off
    reading     host, power: its BMC reports that state
    power-record    host, target, action, result: an audit record of the target's power; guest, source, request (ID): its cause"""

import threading
import time


class Timeline:
    """A thread-safe list of entries."""

    def __init__(self):
        self.lock = threading.Lock()
        self.entries = []

    def add(self, kind, begin, end, **fields):
        entry = {'kind': kind, 'begin': begin, 'end': end, **fields}
        with self.lock:
            self.entries.append(entry)
        return entry


def now():
    return time.time()


class Indexed(list):
    """Entries that no longer change, so that of() can keep its results. The checker is quadratic without that."""

    def __init__(self, entries):
        super().__init__(entries)
        self.selections = {}


def of(entries, kind, **fields):
    if not isinstance(entries, Indexed):
        return select(entries, kind, fields)
    key = kind, *fields.items()
    if key not in entries.selections:
        entries.selections[key] = select(entries, kind, fields)
    return entries.selections[key]


def select(entries, kind, fields):
    return [entry for entry in entries if entry['kind'] == kind and all(entry.get(name) == value for name, value in fields.items())]


def overlaps(entry, begin, end=None):
    """Whether the entry overlaps [begin, end], or the instant `begin` if there is no end."""
    return entry['begin'] <= (begin if end is None else end) and (entry['end'] is None or entry['end'] >= begin)


def describe(entry, start):
    """Formats an entry as one line, with times relative to `start`."""
    fields = ' '.join(f'{name}={value}' for name, value in entry.items()
                      if name not in ('kind', 'begin', 'end', 'after', 'left') and value not in ('', []))
    end = '...' if entry['end'] is None else f'{entry["end"] - start:.2f}'
    return f'{entry["begin"] - start:7.2f} to {end:>7} {entry["kind"]}: {fields}'


def is_shared_among_independent(entries, guest):
    return any(guest in site['shared'] for site in of(entries, 'independent'))


def has_left(entries, process, moment):
    """Whether the guest has migrated away from this process. If a migration fails after all memory was sent, the source QEMU remains,
    paused. Should it resume, its heartbeat shows that."""
    return any(process['begin'] < other['begin'] < moment and other['host'] != process['host']
               for other in of(entries, 'process', guest=process['guest'], incoming=True))
