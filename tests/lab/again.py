# SPDX-License-Identifier: LGPL-2.1-or-later
"""Restarts or kills the executor, the listeners and libvirtd at random moments while agents send status, off and reboot requests. Every
request must succeed, since faults stop well before its timeout, and must kill the guest at most once: an agent retries after losing its
connection, and the host recognizes the retry."""

import os
import random
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from harness import hosts  # noqa: E402
from restart import CONF, Machine, Records  # noqa: E402

GUESTS, ROUNDS, ROUNDS_MAX = 4, 12, 100
RESTARTS = 3            # of each service, at least; quick requests leave time for few in a round
TIMEOUT, CALM = 20, 8   # agent timeout, and the fault-free period at its end, in seconds
PAUSE = (0.1, 1.0)      # seconds between two faults
BACK = 30.0             # seconds allowed for a domain to run again and for its audit record to appear
LIBVIRTD = 'libvirtd.service'
SERVICES = ['fence-virt-exec.service', 'fence-virt-listen@tcp.service', 'fence-virt-listen@multicast.service', LIBVIRTD]
SEED = int(os.environ.get('SEED', '1'))


class Blows:
    """Injects faults one at a time, for as long as the agents have time left to retry."""

    def __init__(self):
        self.dice, self.struck = random.Random(SEED), dict.fromkeys(SERVICES, 0)

    def strike(self):
        service = self.dice.choice([service for service in SERVICES if self.struck[service] == min(self.struck.values())])
        self.struck[service] += 1
        hosts.run('systemctl', 'reset-failed', check=False)     # reset the start rate limit
        if service != LIBVIRTD and self.dice.random() < 0.5:    # a killed libvirtd loses track of domains that are starting
            hosts.run('systemctl', 'kill', '--signal=KILL', service, check=False)
        hosts.run('systemctl', 'restart', service)

    def rain(self, over):
        end = time.monotonic() + TIMEOUT - CALM
        while not over.wait(self.dice.uniform(*PAUSE)) and time.monotonic() < end:
            self.strike()


class Guest:
    """A domain, and the agent that sends requests for it."""

    def __init__(self, number, records, blows):
        self.machine, self.records, self.blows = Machine(number, records), records, blows
        self.dice, self.wrong = random.Random(f'{SEED} {number}'), []
        # multicast agents need port 1229 for themselves: one guest uses it
        self.agent = (['nsenter', '--net=' + hosts.GUEST_NETNS, '--', 'fence_xvm'] if number == 1 else
                      ['fence_virt', '-T', '127.0.0.1'])

    def prepare(self):
        if not self.machine.pid():
            hosts.run('virsh', '-q', 'start', self.machine.name)

    def request(self):
        action = self.dice.choice(['off', 'reboot', 'status'])
        begin, restarts = time.monotonic(), self.blows.struck[LIBVIRTD]
        kills, starts = len(self.records.kills(self.machine.name)), self.machine.n_starts()
        agent = subprocess.run([*self.agent, '-k', hosts.KEY, '-t', str(TIMEOUT), '-o', action, '-n', self.machine.name],
                               capture_output=True, text=True, check=False)
        if agent.returncode != 0:
            said = ' '.join(agent.stderr.split())
            self.wrong.append(f'{action} {self.machine.name} ended with {agent.returncode} after {time.monotonic() - begin:.1f} s: {said}')
            return
        try:
            if action != 'status':
                hosts.wait_until('a record', lambda: len(self.records.kills(self.machine.name)) > kills, BACK)
            if action != 'off':
                hosts.wait_until('the domain', self.machine.pid, BACK)
        except TimeoutError as error:
            self.wrong.append(f'{action} {self.machine.name}: {error}')
        kills, starts = len(self.records.kills(self.machine.name)) - kills, self.machine.n_starts() - starts
        # A restarted libvirtd kills a half-started QEMU, so the start is repeated.
        if kills != (action != 'status') or starts > (action == 'reboot') * (1 + self.blows.struck[LIBVIRTD] - restarts):
            self.wrong.append(f'{action} {self.machine.name}: it died {kills} times, and was started {starts} times')


def play(guests, blows):
    """Sends one request per guest, concurrently."""
    over = threading.Event()
    with ThreadPoolExecutor(len(guests) + 1) as pool:
        list(pool.map(Guest.prepare, guests))
        rain = pool.submit(blows.rain, over)
        list(pool.map(Guest.request, guests))
        over.set()
        rain.result()


def main():
    hosts.make_keys()
    hosts.make_guest_network()
    hosts.run('systemctl', 'start', 'libvirtd.socket', 'libvirtd-ro.socket')
    hosts.wait_until('libvirtd', lambda: hosts.run('virsh', '-q', 'list', check=False).returncode == 0, 60)
    records, blows = Records(), Blows()
    guests = [Guest(number, records, blows) for number in range(1, GUESTS + 1)]
    for guest in guests:
        hosts.start_qemu(guest.machine.name, guest.machine.number)
    hosts.Ours('tcp', uri=[hosts.QEMU_URI], conf=CONF).start()
    hosts.Ours('multicast').listen()
    rounds = 0
    while rounds < ROUNDS or (rounds < ROUNDS_MAX and min(blows.struck.values()) < RESTARTS):
        play(guests, blows)
        rounds += 1

    wrong = [wrong for guest in guests for wrong in guest.wrong]
    name = f'{GUESTS * rounds} requests succeed, and a guest dies once for each, whatever is restarted'
    print(f'FAIL {name}: {len(wrong)} times (seed {SEED}) {"; ".join(wrong)}' if wrong else f'PASS {name}', flush=True)
    enough = min(blows.struck.values()) >= RESTARTS
    print('PASS each service was restarted' if enough else f'FAIL each service was restarted: {blows.struck}')
    if wrong:
        print(hosts.run('journalctl', '-n', '3000', '--no-pager', '-o', 'short-precise').stdout, file=sys.stderr)


if __name__ == '__main__':
    main()
