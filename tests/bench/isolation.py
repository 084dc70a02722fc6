# SPDX-License-Identifier: LGPL-2.1-or-later
"""For tests/bench/isolation.

measure SET-UP GATEWAYS ROUNDS    runs the agent with and without its check alternately, and prints a row as JSON
report ROWS [--json FILE]         prints those rows, and exits with 1 if one misses the goal"""

import argparse
import json
import subprocess
import sys
import time
from statistics import median

GOAL_MSEC = 50


def time_agent(parameters, expected):
    """The device does not exist, so the request that follows the check fails at once."""
    began = time.monotonic()
    agent = subprocess.run(['fence_virt'], input=f'action=reboot\nplug=web2\nserial_device=/run/absent\ndebug=1\n{parameters}',
                           check=False, capture_output=True, text=True)
    msec = (time.monotonic() - began) * 1000
    if expected not in agent.stderr.partition('\n')[0] or 'Cannot open serial device' not in agent.stderr:
        sys.exit(f'expected "{expected}", but the agent says: {agent.stderr}')
    return msec


def measure(arguments):
    facts = f'(links of corosync: 1, default gateways: {arguments.gateways})'
    pairs = [(time_agent('', facts), time_agent('isolation_delay=0', 'Sending request')) for _ in range(arguments.rounds)]
    ours, without = (median(times) for times in zip(*pairs))
    print(json.dumps({'row': f'the check of a healthy node: {arguments.setup}', 'unit': 'ms', 'ours': ours, 'without': without,
                      'slowest': max(pairs)[0], 'n': len(pairs), 'goal': f'< {GOAL_MSEC} ms more', 'met': ours - without < GOAL_MSEC}))


def report(arguments):
    rows = [json.loads(line) for line in arguments.rows]
    for row in rows:
        print(f'{row["row"]}: {row["ours"]:.1f} ms (slowest: {row["slowest"]:.1f} ms), with isolation_delay=0 {row["without"]:.1f} ms: '
              f'{row["ours"] - row["without"]:.1f} ms more (goal: {row["goal"]}, {"met" if row["met"] else "MISSED"})')
        if arguments.json:
            print(json.dumps(row), file=arguments.json)
    return not all(row['met'] for row in rows)


parser = argparse.ArgumentParser()
verbs = parser.add_subparsers(required=True)
verb = verbs.add_parser('measure')
verb.add_argument('setup')
verb.add_argument('gateways', type=int)
verb.add_argument('rounds', type=int)
verb.set_defaults(run=measure)
verb = verbs.add_parser('report')
verb.add_argument('rows', type=argparse.FileType())
verb.add_argument('--quick', action='store_true')
verb.add_argument('--json', type=argparse.FileType('a'))
verb.set_defaults(run=report)
parsed = parser.parse_args()
sys.exit(parsed.run(parsed))
