# SPDX-License-Identifier: LGPL-2.1-or-later
"""verbs-report.py ROWS verbs|status [--json FILE]: prints the rows of tests/bench/verbs, and exits with 1 if one has failed or misses its goal."""

import argparse
import json
import sys
from collections.abc import Iterator
from typing import Any

Row = dict[str, Any]
Goal = tuple[str, float, float]  # what is compared, its value and its limit

SMALL_READ_MSEC = 100
GROWTH = 12
HOOK_SHARE = 0.1  # of virsh start

# These reads take longer than SMALL_READ_MSEC, and the large status more than twice as long as virsh list --all. They have measured limits
# instead, as ratios to that command. docs/performance.md has their profiles.
SURVEYS = ('explain web1 off web2', 'verdict', 'host --json')
STATUSES = ('status', 'metrics', 'Cockpit: a refresh')
DOCTORS = ('doctor', 'test web')
WITH_HISTORY = 'Cockpit: a refresh with the history'
LIMITS = {
    # The executor has systemd start a new fenced-change, to see that it would start. doctor also starts the idle services.
    ('one host', 0): {**dict.fromkeys(SURVEYS + STATUSES, 6.5), **dict.fromkeys(DOCTORS, 10), WITH_HISTORY: 9},
    # Each host does that on each host, and all nine starts share this machine. The history logs in over ssh.
    ('three hosts', 0): {**dict.fromkeys(SURVEYS, 16), **dict.fromkeys(STATUSES, 36), **dict.fromkeys(DOCTORS, 48),
                         'history --all-hosts': 32, WITH_HISTORY: 60},
    # virsh asks libvirt for each domain's state. The status fetches each definition, and examines the disks, the log and the journal.
    ('one host', 1000): {'status': 7},
    # Each host looks up 64 members on each host.
    ('three hosts', 1000): {'status': 40},
}

NOT_TIMED = {
    'test --real': 'waits for a fence by the cluster',
    'host NAME power, power-off, power-on': 'wait for a BMC',
    'host NAME confirm-off, unknown, forget': 'need a lost host, and confirm-off looks for signs of its life for five seconds',
    'gate boot, resume, cancel, open': "need a held start or a closed gate, and wait for libvirt's start",
    'import --apply': 'replaces fence_virtd, once',
    'port-test, serve-verdict': 'are run by connect and by the status of three hosts, and are part of their times',
}


def goals(row: Row, tenth: Row | None) -> Iterator[Goal]:
    """tenth: the same row with a tenth of the members and records."""
    limit = LIMITS.get((row['site'], row['size']), {}).get(row['command'])
    if limit:
        yield 'x virsh list --all', row['ours'] / row['virsh'], limit
    elif row['kind'] == 'read' and row['size'] == 0:
        yield 'ms', row['ours'], SMALL_READ_MSEC
    elif row['kind'] == 'hook':
        yield 'x virsh start', row['ours'] / row['virsh'], HOOK_SHARE
    if tenth and row['ours']:
        yield 'x the time with 100', row['ours'] / tenth['ours'], GROWTH
    if tenth and 'kib' in row:
        yield 'x the memory with 100', row['kib'] / tenth['kib'], GROWTH


def cell(number: float | None, digits: int) -> str:
    return f'{number:9.{digits}f}' if number else f'{"-":>9}'


def print_site(site: str, rows: list[Row]) -> None:
    sizes = sorted({row['size'] for row in rows})
    grows = len(sizes) > 1
    print(f'\n{site + ": ms, by the further members":42}' + ''.join(f'{size:9}' for size in sizes) +
          f'{"x virsh":>9}{"MiB":>9}' + (f'{"time x":>9}{"memory x":>9}' if grows else ''))
    for command in dict.fromkeys(row['command'] for row in rows):
        own = [row for row in rows if row['command'] == command]
        last = own[-1]
        growth = [last.get(key) and last[key] / own[-2][key] for key in ('ours', 'kib')] if grows else []
        print(f'{command:42}' + ''.join(cell(row['ours'], 0) for row in own) + cell(last.get('virsh') and last['ours'] / last['virsh'], 2) +
              cell(last.get('kib', 0) / 1024, 1) + ''.join(cell(ratio, 1) for ratio in growth))
    virsh = [row['virsh'] for row in rows if row['command'] == 'status']
    print(f'{"virsh list --all":42}' + ''.join(cell(msec, 0) for msec in virsh))


def main() -> bool:
    parser = argparse.ArgumentParser()
    parser.add_argument('rows', type=argparse.FileType())
    parser.add_argument('part')
    parser.add_argument('--quick', action='store_true')
    parser.add_argument('--json', type=argparse.FileType('a'))
    arguments = parser.parse_args()
    rows = {(row['site'], row['command'], row['size']): row for row in map(json.loads, arguments.rows)}

    for site in dict.fromkeys(site for site, _, _ in rows):
        print_site(site, [row for row in rows.values() if row['site'] == site])
    print('\nThe last columns are for the largest size. "x virsh" compares with virsh list --all, and for the hook with virsh start.')
    for verbs, reason in NOT_TIMED.items() if arguments.part == 'verbs' else ():
        print(f'Not timed: {verbs}: {reason}.')
    n_goals = n_missed = 0
    for (site, command, size), row in rows.items():
        own = list(goals(row, rows[site, command, 100] if size == 1000 else None))
        missed = [f'{value:.2f} {unit} (goal: <= {limit}, MISSED)' for unit, value, limit in own if value > limit]
        failed = [f'FAILED, {row["error"]}'] if row.get('error') else []
        row.update(row=f'{command}: {site}, {size} further members', unit='ms', met=not missed and not failed,
                   goal=', '.join(f'<= {limit} {unit}' for unit, _, limit in own))
        for text in missed + failed:
            print(f'{row["row"]}: {text}')
        n_goals, n_missed = n_goals + len(own), n_missed + len(missed)
    print(f'{n_goals - n_missed} of {n_goals} goals are met.', flush=True)
    for row in rows.values() if arguments.json else ():
        print(json.dumps(row), file=arguments.json)
    return not rows or not all(row['met'] for row in rows.values())


sys.exit(main())
