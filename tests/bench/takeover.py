# SPDX-License-Identifier: LGPL-2.1-or-later
"""Reports what tests/bench/takeover has measured.

    takeover.py TIMES [--quick] [--json FILE]

A line of TIMES has the number of hosts, the case, and the times in microseconds of the fault and of each step, or "-" for a step
that did not occur."""

import argparse
import sys

from cluster import publish, row

STEPS = 'loss noticed', 'command at the BMC', 'reply'
# The name, the goal, and the time from the loss to the command if the hang has met the worst phase: the silence and the wait for the turn.
CASES = {'power-loss': ('power loss', 15, None), 'own-turn': ('hang, own turn first', 30, 5 + 12),
         'other-turn': ('hang, other turn first', 45, 5 + 27), 'slow-redfish': ('hang, own turn first, slow Redfish', 45, 5 + 12)}
TOLERANCE = 2   # seconds by which a hang may miss that phase


def rows_of(line):
    n_hosts, case, fault, *times = line.split()
    name, goal, worst = CASES[case]
    if n_hosts != '2':
        name = f'{n_hosts} hosts, {name}'
    *steps, takeover = [None if time == '-' else round((int(time) - int(fault)) / 1e6, 1) for time in times]
    if worst and not (steps[1] and steps[1] - steps[0] > worst - TOLERANCE):
        sys.exit(f'{name}: the fault has missed the worst phase of the turns (steps after {steps} s). Repeat the run on an idle machine.')
    return [row(f'{name}: {step}', seconds, 's', '', None) for step, seconds in zip(STEPS, steps) if seconds is not None] + \
        [row(f'{name}: takeover', takeover, 's', f'<= {goal} s', int(times[-1]) - int(fault) <= goal * 1e6)]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('times', type=argparse.FileType())
    parser.add_argument('--quick', action='store_true')
    parser.add_argument('--json')
    arguments = parser.parse_args()
    return publish([r for line in arguments.times for r in rows_of(line)], arguments.json)


if __name__ == '__main__':
    sys.exit(main())
