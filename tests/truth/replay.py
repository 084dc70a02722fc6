# SPDX-License-Identifier: LGPL-2.1-or-later
"""replay.py TIMELINE TRIES KEY GUEST...: replays the events around the first violation in a timeline on the hosts that tests/truth/run has
set up, and removes events for as long as the same rule is still violated within TRIES attempts. Prints the remaining events and how often
they reproduce the violation."""

import json
import random
import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import host_faults
import admin_ops
import calm
import checker
import outages
import sites
from topology import Guest, Host
from clients import send_request
from guest_clients import GuestClients
from product import NAME
from observer import Observer
from site_hooks import launches
from state import SharedState
from timeline import Timeline, now, of, overlaps
from driver import HOSTS, CLIENT_HOST, mistaken_kills, records

OPERATIONS = {op.__name__: op for op in [*admin_ops.RUNNING, *admin_ops.OFF, *host_faults.FAULTS, host_faults.hang_storage, *sites.ALL]}
SPANS = 8, 25       # seconds to replay around the violation; the longer span is used only if the shorter one does not reproduce it
OBSERVE_AFTER = 3      # seconds to keep observing, in case a fenced instance is still running
BOOT = 60           # seconds that a guest may take until its first beat


class Script:
    """The operations and requests that concern the guest and its hosts around the first violation. homes maps that guest, and each guest
    that sent a request, to the host that was running it beforehand. A temporary guest exists only in its outage, which is replayed as a
    whole."""

    def __init__(self, entries, span):
        self.rule, violation, _ = checker.violations(entries, checker.rules_for(NAME))[0]
        run_info, = of(entries, 'run')
        if violation['guest'] not in run_info['homes']:
            self.events, self.homes = [entry for entry in of(entries, 'outage') if overlaps(entry, violation['begin'])], {}
            return
        guests = {violation['guest'], violation.get('by') or violation['guest']}
        homes = {home for guest in guests for home in run_info['homes'][guest]}
        begin, end = violation['begin'] - span, (violation['end'] or violation['begin']) + span
        self.events = [entry for entry in of(entries, 'operation') + of(entries, 'request') if overlaps(entry, begin, end) and
                       (entry.get('guest') in guests or 'guest' not in entry and 'during' not in entry and entry['host'] in homes) and
                       'at' not in entry] + [entry for entry in of(entries, 'outage') if overlaps(entry, begin, end)]
        self.events.sort(key=lambda event: event['begin'])
        guests.update(event['by'] for event in self.events if event.get('by'))
        begin = min([begin] + [event['begin'] for event in self.events])
        self.homes = {guest: next((process['host'] for process in of(entries, 'process', guest=guest) if overlaps(process, begin)), None)
                      for guest in guests}


def describe(events):
    """Yields one line per event."""
    for event in events:
        yield f'{event["begin"] - events[0]["begin"]:6.2f} s  ' + ' '.join(
            f'{name}={event[name]}' for name in ('kind', 'name', 'seed', 'by', 'action', 'timeout', 'guest', 'host', 'stalled', 'by_node')
            if name in event)


class Replayer:
    """Replays the events of a Script."""

    def __init__(self, script, state):
        self.script, self.state = script, state
        self.guests = {guest.name: guest for guest in [*state.guests, state.unrelated] if guest}
        self.hosts = {host.name: host for host in state.hosts}
        self.guest_clients = GuestClients(state, state.seed)

    def reset_guest(self, name):
        """Returns a guest to its initial state, with a new UUID so that nothing cached about it applies."""
        start = self.state.timeline.add('operation', now(), None, name='start', status=0, guest=name)
        state, guest, observer, before = self.state, self.guests[name], self.state.observer, self.hosts.get(self.script.homes[name])
        while observer.alive(guest):
            admin_ops.send(state, guest, signal.SIGKILL)
            state.done.wait(0.1)
        for home in guest.homes:
            home.run('rm', '-f', admin_ops.save_path(guest))
        admin_ops.change_uuid(state, random.Random(), guest)
        heartbeats = [observer.heartbeats[image] for image in guest.image.split(',')]
        beats, end = [heartbeat.last for heartbeat in heartbeats], now() + BOOT
        while before and [heartbeat.last for heartbeat in heartbeats] == beats and now() < end:
            if not observer.alive(guest):        # libvirt may not have noticed that it was killed
                admin_ops.start_on(before, guest)
            state.done.wait(0.1)
        start['end'] = now()

    def do(self, event):
        """Executes an event, except an admin operation that is no longer possible because an earlier event was removed."""
        op, guest, host = OPERATIONS.get(event.get('name')), self.guests.get(event.get('guest')), self.hosts.get(event.get('host'))
        if event['kind'] == 'outage':
            outages.administer(self.state, host, event['seed'])
        elif event.get('by'):
            self.guest_clients.send_request(self.guests[event['by']], guest, event['action'], event['timeout'])
        elif not op:
            send_request(self.state, guest, event['action'], event['timeout'], host, 'stalled' in event, by_node='by_node' in event)
        elif not guest:
            self.state.do(op, host, event['seed'])
        elif op in admin_ops.possible(self.state, guest):
            self.state.do(op, guest, event['seed'])

    def violated(self, events):
        """Replays the events once, and returns whether the rule was violated."""
        begin, timeline = now(), Timeline()
        self.state.timeline = timeline
        self.state.describe_site()
        with ThreadPoolExecutor() as pool:
            list(pool.map(self.reset_guest, self.script.homes))
        threads = [threading.Timer(event['begin'] - events[0]['begin'], self.do, [event]) for event in events]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        if self.script.rule == 'reboots left off':
            calm.wait(self.state)
        self.state.done.wait(OBSERVE_AFTER)
        seen = self.state.observer.entries() + [
            record for host in self.state.hosts for record in [*records(host), *mistaken_kills(host), *launches(host), *host.power_losses]]
        entries = timeline.entries + [entry for entry in seen if overlaps(entry, begin, now())]
        return any(rule == self.script.rule for rule, _, _ in checker.violations(entries, checker.rules_for(NAME)))


def shrink(events, fails):
    """Removes chunks of events, starting with halves, while fails() holds."""
    size = len(events)
    while size > 1:
        size, i = (size + 1) // 2, 0
        while i < len(events):
            shorter = events[:i] + events[i + size:]
            if shorter and fails(shorter):
                events = shorter
            else:
                i += size
    return events


def show(replayer, tries):
    """Shrinks and prints the events. Returns False if the full list does not reproduce the violation."""
    script = replayer.script

    def fails(events):
        number = next((i for i in range(1, tries + 1) if replayer.violated(events)), None)
        print(f'{len(events)} events: ' + (f'violated in try {number}' if number else f'not violated in {tries} tries'), flush=True)
        return bool(number)
    print(f'{script.rule}:', ', '.join(f'{guest} runs on {home}' if home else f'{guest} is off' for guest, home in script.homes.items()),
          flush=True)
    if not fails(script.events):
        return False
    events = shrink(script.events, fails)
    print(f'violated in {sum(replayer.violated(events) for _ in range(tries))} of {tries} by')
    print(*describe(events), sep='\n')
    return True


def main(path, tries, key, *guests):
    with open(path, encoding='utf-8') as file:
        entries = [json.loads(line) for line in file]
    hosts, tries = {name: Host(name) for name in HOSTS}, int(tries)
    guests = [Guest.parse(text, hosts) for text in guests]
    observer = Observer(hosts.values(), guests)
    observer.start()
    state = SharedState('replay', list(hosts.values()), guests, Host(CLIENT_HOST), key, observer, Timeline())
    for span in SPANS:
        if show(Replayer(Script(entries, span), state), tries):
            break


if __name__ == '__main__':
    main(*sys.argv[1:])
