# SPDX-License-Identifier: LGPL-2.1-or-later
"""driver.py SEED SECONDS KEY GUEST...: runs admin operations, faults and clients against the hosts that tests/truth/run has set up, and
prints the timeline for report.py, one JSON entry per line. Guest.parse() describes the format of GUEST."""

import json
import re
import sys

import bmcs
import calm
from episodes import Episodes
from injectors import all_injectors
from topology import Guest, Host
from clients import Client, PairClient
from guest_clients import Duels, GuestClients
from mistakes import Mistakes
from product import FOCUS, FOCUSED, HOSTS, NAME, OUTSIDER
from observer import Observer
from rounds import Rounds
from site_hooks import launches
from state import SharedState
from timeline import Timeline, now

CLIENT_HOST = 'g'
CLIENTS = 2 if FOCUSED else 5
OBSERVE_AFTER = 5      # seconds to keep observing, in case a fenced instance is still running
POWER_FIELDS = {'action': 'ACTION', 'result': 'RESULT', 'guest': 'TARGET', 'source': 'SOURCE', 'request': 'REQUEST_ID'}


def threads_of(state, seed):
    script = {'power': Episodes, 'starts': Rounds, 'identity': Mistakes}.get(FOCUS)
    if script:
        return [script(state)]
    if FOCUS == 'duels':
        return [Duels(state, seed)]
    threads = all_injectors(state) + [PairClient(state, seed)]
    return threads if FOCUS == 'pairs' else threads + [Client(state, i, seed) for i in range(CLIENTS)] + [GuestClients(state, seed)]


def run_threads(state, seed, seconds):
    """Returns when all injectors and clients have finished."""
    threads = threads_of(state, seed)
    for thread in threads:
        thread.start()
    state.done.wait(seconds)
    state.done.set()
    for thread in threads:
        thread.join()
    if NAME != 'debian' and FOCUS in ('', 'outages', 'pairs'):
        calm.wait(state)
    state.observer.stopping.wait(OBSERVE_AFTER)


def journal(host, *options):
    """The entries of all the host's journals that journalctl selects with these options."""
    _, text = host.run('journalctl', '--merge', *options, '-o', 'json', '--no-pager')
    return map(json.loads, text.splitlines())


def records(host):
    """Yields the host's audit records of fence requests and power-offs, also those from before a reinstallation."""
    host.run('journalctl', '--sync')
    for record in journal(host, '-t', 'fence-virt'):
        end = int(record.get('_SOURCE_REALTIME_TIMESTAMP', record['__REALTIME_TIMESTAMP'])) / 1e6
        if record.get('FENCE_HOST'):
            yield {'kind': 'power-record', 'begin': end, 'end': end, 'host': host.name, 'target': record['FENCE_HOST'],
                   **{name: record.get(f'FENCE_{field}', '') for name, field in POWER_FIELDS.items()}}
        elif record.get('FENCE_TARGET') and record.get('FENCE_BACKEND') != 'host':    # the executing host logs a duplicate
            yield {'kind': 'record', 'begin': end - int(record.get('FENCE_DURATION_USEC', 0)) / 1e6, 'end': end, 'host': host.name,
                   'guest': record['FENCE_TARGET'], 'action': record.get('FENCE_ACTION'), 'result': record.get('FENCE_RESULT'),
                   'by': record.get('FENCE_SOURCE', '') if record.get('FENCE_LISTENER') == 'serial' else '',
                   'reason': record.get('FENCE_REASON', ''), 'proof': record.get('FENCE_PROOF', '')}


def mistaken_kills(host):
    """Yields the hook's reports that libvirt has killed a new QEMU in place of the fenced one."""
    for entry in journal(host, '-t', 'fence-virt-hook'):
        found = re.match(r'Domain (\S+): libvirt has killed its new QEMU', entry['MESSAGE'])
        if found:
            begin = int(entry['__REALTIME_TIMESTAMP']) / 1e6
            yield {'kind': 'mistaken-kill', 'begin': begin, 'end': begin, 'host': host.name, 'guest': found[1]}


def crashes(host):
    """Yields spontaneous crashes of libvirtd 9.0.0 as if they were injected faults."""
    for entry in journal(host, '-t', 'systemd', '-u', 'libvirtd'):
        if entry.get('EXIT_CODE') in ('killed', 'dumped') and entry.get('EXIT_STATUS') not in ('9', '15'):
            begin = int(entry['__REALTIME_TIMESTAMP']) / 1e6
            yield {'kind': 'operation', 'name': 'kill_libvirtd', 'begin': begin, 'end': begin, 'host': host.name, 'status': 0,
                   'output': f'crashed with signal {entry["EXIT_STATUS"]}'}


def main(seed, seconds, key, *guests):
    hosts = {name: Host(name) for name in HOSTS}
    outsider = Host(OUTSIDER) if OUTSIDER else None
    guests = [Guest.parse(text, {**hosts, OUTSIDER: outsider}) for text in guests]
    observer = Observer([*hosts.values(), *filter(None, [outsider])], guests)
    timeline = Timeline()
    state = SharedState(seed, list(hosts.values()), guests, Host(CLIENT_HOST), key, observer, timeline, outsider)
    timeline.add('run', now(), None, seed=seed, product=NAME, focus=FOCUS, hosts=HOSTS,
                 homes={guest.name: [home.name for home in guest.homes] for guest in guests},
                 transient=[guest.name for guest in guests if guest.transient], filed=[guest.name for guest in guests if guest.is_filed])
    state.describe_site()
    observer.start()
    run_threads(state, seed, float(seconds))
    observer.stop()
    timeline.entries[0].update(end=now(), max_gap=observer.max_gap)
    entries = timeline.entries + observer.entries() + [loss for host in state.hosts for loss in host.power_losses] + [
        entry for host in state.hosts for what in (records, mistaken_kills, launches, crashes) for entry in what(host)]
    if FOCUS == 'power':
        entries += [entry for host in state.hosts for entry in bmcs.entries(host)]
    for entry in sorted(entries, key=lambda entry: entry['begin']):
        print(json.dumps(entry))


if __name__ == '__main__':
    main(*sys.argv[1:])
