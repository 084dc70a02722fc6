# SPDX-License-Identifier: LGPL-2.1-or-later
"""ratios.py TIMES [--json FILE]: prints the medians of a shell script's measurements, and their ratios. Each line of TIMES has a row's name,
its goal as GOAL, GOAL:LIMIT or "inf" for none, "debian", "virsh", "theirs" or "ours", and milliseconds or "inf" for a failure, separated by
tabs. A row with the side "plain" is compared with that instead of fence_virtd. "theirs" is the commit of --against. Exits with 1 if a row is
over its limit, or slower than with that commit."""

import argparse
import collections
import json
import math
import sys
from statistics import median

import compare
import goals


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
    times[name, goal][side].append(float(msec))
rows, is_slower = [], False
print(f'{"":76} {"this tree":>11} {"reference":>11} {"ratio":>8}  {goals.HEADING}')
for (name, goal), sides in times.items():
    medians = {side: median(values) for side, values in sides.items()}
    reference, ours = medians.get('plain') or medians['debian'], medians['ours']
    judged = goals.NONE if goal == 'inf' or math.isinf(reference) else goals.judge(ours / reference, 'x', *map(float, goal.split(':')))
    has_failed = not all(map(math.isfinite, sides['ours'] + sides.get('plain', [])))
    rows.append(goals.failed(judged) if has_failed else judged)
    change = compare.verdict(sides['theirs'], sides['ours'], 'ms') if len(sides.get('theirs', ())) > 1 else 'one round'
    is_slower |= change == 'slower'
    print(f'{name:76} {describe(ours):>11} {describe(reference):>11} {ours / reference:6.2f} x  {goals.columns(rows[-1])}' +
          (f'; with fence_virsh {describe(medians["virsh"])}' if 'virsh' in medians else '') +
          (f'; with {arguments.against} {describe(medians["theirs"])} (this tree: {change})' if 'theirs' in medians else ''))
    if arguments.json:
        print(json.dumps({'row': name, 'unit': 'ms', **{side: finite(msec) for side, msec in medians.items()}, 'ratio': finite(ours / reference),
                          'n': len(sides['ours']), **rows[-1], **({'ours': None} if has_failed else {})}), file=arguments.json)
print('The reference is a plain host.' if any('plain' in sides for sides in times.values()) else 'The reference is fence_virtd.')
sys.exit(goals.conclude(rows) or is_slower or not rows)
