# SPDX-License-Identifier: LGPL-2.1-or-later
"""verbs-report.py ROWS verbs|status [--json FILE]: prints the rows of tests/bench/verbs, and exits with 1 if one has failed or is over its limit."""

import argparse
import json
import sys
from collections.abc import Iterator
from typing import Any

import goals

Row = dict[str, Any]

SMALL_READ_MSEC = 100
LARGE_STATUS = 2  # times virsh list --all
GROWTH = 12
HOOK_SHARE = 0.1  # of virsh start

# These reads take longer than SMALL_READ_MSEC, and the large status more than twice as long as virsh list --all. They have measured limits
# too, as ratios to that command. docs/performance.md has their profiles.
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


def judgements(row: Row, tenth: Row | None) -> Iterator[Row]:
    """tenth: the same row with a tenth of the members and records."""
    limit = LIMITS.get((row['site'], row['size']), {}).get(row['command'])
    if row['kind'] == 'read' and row['size'] == 0:
        judged = goals.judge(row['ours'], 'ms', SMALL_READ_MSEC)
        if limit:
            measured = goals.judge(row['ours'] / row['virsh'], 'x virsh list', limit)
            judged.update(limit=measured['limit'], within_limit=measured['within_limit'])
        yield judged
    elif limit:
        yield goals.judge(row['ours'] / row['virsh'], 'x virsh list', LARGE_STATUS, limit)
    elif row['kind'] == 'hook':
        yield goals.judge(row['ours'] / row['virsh'], 'x virsh start', HOOK_SHARE)
    if tenth and row['ours']:
        yield goals.judge(row['ours'] / tenth['ours'], 'x time with 100', GROWTH)
    if tenth and 'kib' in row:
        yield goals.judge(row['kib'] / tenth['kib'], 'x memory with 100', GROWTH)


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
    judged = []
    print(f'\n{"rows that miss a goal or a limit":76} {goals.HEADING}')
    for (site, command, size), row in rows.items():
        own = list(judgements(row, rows[site, command, 100] if size == 1000 else None))
        own += [goals.plain(f'FAILED, {row["error"]}', False)] if row.get('error') else []
        row.update(row=f'{command}: {site}, {size} further members', unit='ms',
                   **{key: ', '.join(each[key] for each in own) for key in ('goal', 'limit')},
                   **{key: all(each[key] for each in own) if own else None for key in ('met', 'within_limit')})
        for each in own:
            if not each['met'] or not each['within_limit']:
                print(f'{row["row"]:76} {goals.columns(each)}')
        judged += own
    status = goals.conclude(judged)
    for row in rows.values() if arguments.json else ():
        print(json.dumps(row), file=arguments.json)
    return not rows or bool(status)


sys.exit(main())
