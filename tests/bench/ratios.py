# SPDX-License-Identifier: LGPL-2.1-or-later
"""ratios.py TIMES [--json FILE]: prints the medians of a shell script's measurements, and their ratios. Each line of TIMES has a row's name,
its goal or "inf" for none, "debian", "virsh", "theirs" or "ours", and milliseconds or "inf" for a failure, separated by tabs. A row with the
side "plain" is compared with that instead of fence_virtd. "theirs" is the commit of --against. Exits with 1 if a goal is missed, or a row
is slower than with that commit."""

import argparse
import collections
import json
import math
import sys
from statistics import median

import compare


def describe(msec):
    return f'{msec:.{1 if msec < 20 else 0}f} ms' if math.isfinite(msec) else 'no success'


def finite(number):
    return number if math.isfinite(number) else None


parser = argparse.ArgumentParser()
parser.add_argument('times', type=argparse.FileType())
parser.add_argument('--quick', action='store_true')
parser.add_argument('--json', type=argparse.FileType('a'))
parser.add_argument('--against')
arguments = parser.parse_args()
times = collections.defaultdict(lambda: collections.defaultdict(list))
for line in arguments.times:
    name, goal, side, msec = line.split('\t')
    times[name, float(goal)][side].append(float(msec))
missed = not times
for (name, goal), sides in times.items():
    medians = {side: median(values) for side, values in sides.items()}
    reference, other = (medians['plain'], 'on a plain host') if 'plain' in medians else (medians['debian'], 'with fence_virtd')
    ours = medians['ours']
    met = all(map(math.isfinite, sides['ours'])) and ours <= goal * reference
    missed |= not met
    verdict = f' (goal: <= {goal} x, {"met" if met else "MISSED"})' if math.isfinite(goal) else ''
    change = compare.verdict(sides['theirs'], sides['ours'], 'ms') if len(sides.get('theirs', ())) > 1 else 'one round'
    missed |= change == 'slower'
    print(f'{name}: {describe(ours)}, {other} {describe(reference)}: {ours / reference:.2f} x{verdict}' +
          (f'; with fence_virsh {describe(medians["virsh"])}' if 'virsh' in medians else '') +
          (f'; with {arguments.against} {describe(medians["theirs"])} (this tree: {change})' if 'theirs' in medians else ''))
    if arguments.json:
        print(json.dumps({'row': name, 'unit': 'ms', **{side: finite(msec) for side, msec in medians.items()}, 'ratio': finite(ours / reference),
                          'n': len(sides['ours']), 'goal': f'<= {goal} x', 'met': met}), file=arguments.json)
sys.exit(missed)
