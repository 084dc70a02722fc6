# SPDX-License-Identifier: LGPL-2.1-or-later
"""Judges a measurement. Its goal is what the product should achieve. Where that is missed, a limit, taken from earlier results with up to a
fifth added for the drift between runs, detects a regression. Elsewhere the goal is the limit too."""

import operator

HEADING = f'{"goal":24} {"limit":24}'
NONE = {'goal': '', 'limit': '', 'met': None, 'within_limit': None}


def plain(text, met):
    """The fields of a row whose goal is its limit. met: None if it has neither."""
    return {'goal': text, 'limit': text, 'met': met, 'within_limit': met}


def judge(value, unit, goal, limit=None, sign='<='):
    holds, limit = {'<=': operator.le, '>=': operator.ge}[sign], limit or goal
    return {'goal': f'{sign} {goal:g} {unit}', 'limit': f'{sign} {limit:g} {unit}', 'met': holds(value, goal), 'within_limit': holds(value, limit)}


def failed(fields):
    """A row with a failed request has achieved nothing, however fast it was."""
    return {**fields, 'met': False, 'within_limit': False}


def columns(row):
    mark = '' if row['met'] is None else ('met' if row['met'] else 'MISSED') + ('' if row['within_limit'] else ', OVER THE LIMIT')
    return f'{row["goal"]:24} {row["limit"]:24} {mark}'


def conclude(rows):
    """Prints the sum, and returns the exit status."""
    judged = [row for row in rows if row['met'] is not None]
    n_over = sum(not row['within_limit'] for row in judged)
    print(f'bench: {sum(row["met"] for row in judged)} of {len(judged)} goals met, {n_over} over the limit', flush=True)
    return int(n_over > 0)
