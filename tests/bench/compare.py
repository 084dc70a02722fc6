# SPDX-License-Identifier: LGPL-2.1-or-later
"""Statistics for comparing the measurements of two trees."""

from statistics import median

# Two trees that are equally fast: by chance, about 1 row in 30 is called slower after three rounds, 1 in 500 after five.
ROUNDS_MIN = 5
MORE_IS_FASTER = {'ms': False, 's': False, '/s': True}
ALLOWED_MSEC, ALLOWED_SHARE = 20, 0.2


def spread(values):
    """Returns None for a single measurement."""
    return max(values) - min(values) if len(values) > 1 else None


def verdict(theirs, ours, unit):
    """Is our tree slower than theirs? Only a difference of the medians that exceeds both spreads counts. A row that does not
    measure speed, such as memory, has no verdict."""
    if unit not in MORE_IS_FASTER:
        return ''
    gain = median(ours) - median(theirs) if MORE_IS_FASTER[unit] else median(theirs) - median(ours)
    if abs(gain) <= max(spread(theirs), spread(ours)):
        return 'same'
    return 'faster' if gain > 0 else 'slower'


def verdict_with_allowance(theirs_msec: float, ours_msec: float) -> str:
    """For a fence that has to prove the end of the guest's writes, which may cost the larger of the two allowances."""
    return 'allowed' if ours_msec - theirs_msec <= max(ALLOWED_MSEC, ALLOWED_SHARE * theirs_msec) else 'slower'
