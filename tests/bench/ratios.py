# SPDX-License-Identifier: LGPL-2.1-or-later
"""ratios.py TIMES [--json FILE]: prints the medians of a shell script's measurements, and their ratios. Each line of TIMES has a row's name,
its goal, "debian" or "ours", and milliseconds, separated by tabs. Exits with 1 if a goal is missed."""

import argparse
import collections
import json
import sys
from statistics import median

parser = argparse.ArgumentParser()
parser.add_argument('times', type=argparse.FileType())
parser.add_argument('--quick', action='store_true')
parser.add_argument('--json', type=argparse.FileType('a'))
arguments = parser.parse_args()
times = collections.defaultdict(lambda: {'debian': [], 'ours': []})
for line in arguments.times:
    name, goal, side, msec = line.split('\t')
    times[name, float(goal)][side].append(float(msec))
missed = not times
for (name, goal), sides in times.items():
    debian, ours = median(sides['debian']), median(sides['ours'])
    met = ours <= goal * debian
    missed |= not met
    print(f'{name}: {ours:.0f} ms, with fence_virtd {debian:.0f} ms: {ours / debian:.2f} x (goal: <= {goal} x, {"met" if met else "MISSED"})')
    if arguments.json:
        print(json.dumps({'row': name, 'unit': 'ms', 'debian': debian, 'ours': ours, 'ratio': ours / debian, 'n': len(sides['ours']),
                          'goal': f'<= {goal} x', 'met': met}), file=arguments.json)
sys.exit(missed)
