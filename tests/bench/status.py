# SPDX-License-Identifier: LGPL-2.1-or-later
"""Runs in the host that tests/bench/status has set up.

    status.py fill MEMBERS RECORDS      writes audit records; every 100th is a fence
    status.py measure MEMBERS RUNS
    status.py small RUNS                on the host with three members"""

import json
import socket
import subprocess
import sys
import time
from statistics import median

GOAL_LARGE = 5
MESSAGE_ID_DONE = '66d7d859dbe0d4bdf932c108238ad001'


def uuid(number):
    return f'5b1f0c52-7a44-4d0e-9c11-{number:012}'


def fill(members, records):
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as journal:
        journal.connect('/run/systemd/journal/socket')
        for i in range(records):
            fence = i % 100 == 0
            target = (i // 100 if fence else i) % members + 1
            fields = {'MESSAGE': f'request {i}', 'MESSAGE_ID': MESSAGE_ID_DONE, 'SYSLOG_IDENTIFIER': 'fence-virt', 'FENCE_REQUEST_ID': f'{i:032x}',
                      'FENCE_SOURCE_UUID': uuid((i + 1) % members + 1), 'FENCE_TARGET': f'vm{target}', 'FENCE_TARGET_UUID': uuid(target),
                      'FENCE_ACTION': 'off' if fence else 'status', 'FENCE_DECISION': 'allow', 'FENCE_RESULT': 'off-proven' if fence else 'status-on'}
            journal.send(''.join(f'{name}={value}\n' for name, value in fields.items()).encode())


def seconds(*argv):
    began = time.monotonic()
    subprocess.run(argv, check=True, stdout=subprocess.DEVNULL)
    return time.monotonic() - began


def measure(members, runs):
    document = json.loads(subprocess.run(['fence-virtctl', '--json', '--timeout=30'], check=False, stdout=subprocess.PIPE).stdout)
    complete = [m for group in document['groups'] for m in group['members'] if m['fenceable'] and m['last_asked'] and m['last_fenced']]
    assert len(complete) == members, f'{len(complete)} members are fenceable and have a history: {document["summary"]}'
    pairs = [(seconds('fence-virtctl', 'status', '--timeout=30'), seconds('virsh', 'list', '--all')) for _ in range(runs)]
    status, virsh = (median(times) for times in zip(*pairs))
    met = status / virsh <= GOAL_LARGE
    print(f'fence-virtctl status, {members} members: {status:.2f} s, {status / virsh:.1f} times virsh list --all '
          f'(goal: at most {GOAL_LARGE}, {"met" if met else "MISSED"})')
    return not met


def small(runs: int) -> None:
    print(f'fence-virtctl status, 3 members: {median(seconds("fence-virtctl", "status") for _ in range(runs)) * 1000:.0f} ms')


VERBS = {'fill': fill, 'measure': measure, 'small': small}
sys.exit(VERBS[sys.argv[1]](*(int(word) if word.isdigit() else word for word in sys.argv[2:])))
