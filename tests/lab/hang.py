# SPDX-License-Identifier: LGPL-2.1-or-later
"""Makes components hang one at a time, then all at once. A well-behaved guest must be served as usual. The latency bound is half the
shortest timeout, so a request that waited for any timeout exceeds it."""

import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from harness import hosts  # noqa: E402
from harness.stall import OTHER_URI, Stallers  # noqa: E402

BOUND = 1.5         # timeouts: 3 s for a packet, 3 s for a callback, 10 s for a session, 20 s for an agent
LIST_SIZE = 5000
CROWD = 40          # more than there are workers for a hypervisor
CROWD_BOUND = 5     # 40 agents are slow to run; waiting for a hung worker would take 28 s


def agent(transport, action, target):
    """Returns the agent's exit status, run time and error output."""
    argv = ['fence_virt', '-T', '127.0.0.1'] if transport == 'tcp' else [
        'nsenter', '--net=' + hosts.GUEST_NETNS, '--', 'fence_xvm']
    begin = time.monotonic()
    done = subprocess.run([*argv, '-k', hosts.KEY, '-t', '20', '-o', action, '-H', target], capture_output=True, text=True,
                          check=False)
    return done.returncode, time.monotonic() - begin, done.stderr.strip()


def good_guest(while_what):
    """Sends status and reboot requests. The domain is running, so the answer is always known: a domain that is off here might be running on
    the unresponsive hypervisor."""
    for transport in ('tcp', 'multicast'):
        for action in ('status', 'reboot'):
            status, seconds, said = agent(transport, action, 'vm2')
            name = f'{action} by {transport} while {while_what}'
            if status != 0:
                print(f'FAIL {name}: exit status {status}, {said}')
            elif seconds > BOUND:
                print(f'FAIL {name}: {seconds:.1f} s')
            else:
                print(f'PASS {name}', flush=True)


def crowd(action):
    """Sends many requests for domains of the healthy hypervisor just as the other one starts to hang."""
    with ThreadPoolExecutor(CROWD) as pool:
        answers = list(pool.map(lambda i: agent('tcp', action, f'vm{i}'), range(11, 11 + CROWD)))
    good = [seconds for status, seconds, _ in answers if status == 0]
    late = sum(seconds > CROWD_BOUND for _, seconds, _ in answers)
    name = f"{CROWD} times {action} at once when another hypervisor's libvirtd stops"
    if len(good) < CROWD or late:
        print(f'FAIL {name}: {len(good)} good answers, {late} late, the last after {max(a[1] for a in answers):.1f} s')
    else:
        print(f'PASS {name}', flush=True)


def main():
    hosts.make_keys()
    hosts.make_guest_network()
    with open(hosts.KEY, 'rb') as file:
        key = file.read()
    domains = hosts.Domains()
    domains.start([(f'vm{i}', i, i <= 50) for i in range(1, LIST_SIZE + 1)])
    stallers = Stallers(key, 'vm1')
    stallers.other_libvirtd_up()
    host = hosts.Ours('tcp', uri=[hosts.URI, OTHER_URI])
    host.start()
    hosts.Ours('multicast').listen()
    good_guest('all is well')
    for action in ('status', 'reboot'):
        stallers.other_libvirtd()
        crowd(action)
        stallers.relieve()
    ways = [(stallers.silent, '200 tcp peers say nothing'),
            (stallers.callback, 'a guest does not take the call back'),
            (stallers.unread, f'a list of {LIST_SIZE} is not read'),
            (stallers.worker, 'all warm workers are stopped'),
            (stallers.other_libvirtd, "another hypervisor's libvirtd is stopped")]
    for stall, while_what in ways:
        stall()
        if stall == stallers.other_libvirtd:        # the first operation detects the hang, within ConnectTimeoutSec=
            agent('tcp', 'reboot', 'vm3')
        good_guest(while_what)
        stallers.relieve()
    for stall, _ in ways:
        stall()
    agent('tcp', 'reboot', 'vm3')
    good_guest('all of this hangs')
    stallers.relieve()


if __name__ == '__main__':
    main()
