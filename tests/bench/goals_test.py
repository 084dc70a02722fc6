# SPDX-License-Identifier: LGPL-2.1-or-later
"""Tests that a benchmark's row is "met" only at its goal, and fails the run only beyond its limit."""

import goals

for name, row, mark, status in (('at the goal', goals.judge(1, 'x', 1, 1.7), 'met', 0),
                                ('between goal and limit', goals.judge(1.6, 'x', 1, 1.7), 'MISSED', 0),
                                ('beyond the limit', goals.judge(1.8, 'x', 1, 1.7), 'MISSED, OVER THE LIMIT', 1),
                                ('a rate between goal and limit', goals.judge(0.7, 'x', 1.5, 0.6, '>='), 'MISSED', 0),
                                ('without a limit', goals.judge(1.1, 'x', 1), 'MISSED, OVER THE LIMIT', 1),
                                ('fast, but failed', goals.failed(goals.judge(0.1, 'x', 1)), 'MISSED, OVER THE LIMIT', 1)):
    got = goals.columns(row)[len(goals.HEADING) + 1:], goals.conclude([row, goals.NONE])
    print(f'PASS {name}' if got == (mark, status) else f'FAIL {name}: {got}')
