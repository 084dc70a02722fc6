# SPDX-License-Identifier: LGPL-2.1-or-later
"""Tests that compare.py calls a tree slower only when it is. Prints PASS or FAIL for each case."""

import compare

CASES = {
    'the same times': ([3, 3, 3], [3, 3, 3], 'ms', 'same'),
    'times that are longer by more than the spread': ([3, 3.2, 3.1], [4, 4.1, 4.2], 'ms', 'slower'),
    'times that are shorter by more than the spread': ([4, 4.1, 4.2], [3, 3.2, 3.1], 's', 'faster'),
    'times that are longer by exactly the spread': ([1, 2, 3], [3, 4, 5], 'ms', 'same'),
    'longer times, of which theirs vary more than the difference': ([1, 3, 9], [4, 4, 4], 'ms', 'same'),
    'longer times, of which ours vary more than the difference': ([3, 3, 3], [2, 4, 9], 'ms', 'same'),
    'fewer answers per second': ([100, 101, 102], [90, 91, 92], '/s', 'slower'),
    'more answers per second': ([90, 91, 92], [100, 101, 102], '/s', 'faster'),
    'more memory': ([100], [200], 'KiB', ''),
}
ALLOWANCES = {
    '20 ms more on a short time': (10, 30, 'allowed'),
    '21 ms more on a short time': (10, 31, 'slower'),
    '20% more on a long time': (300, 360, 'allowed'),
    '21% more on a long time': (300, 363, 'slower'),
}


def report(name, wanted, got):
    print(f'PASS the benchmark on {name}' if got == wanted else f'FAIL the benchmark on {name}: wanted {wanted!r}, got {got!r}')


def main():
    for name, (theirs, ours, unit, wanted) in CASES.items():
        report(name, wanted, compare.verdict(theirs, ours, unit))
    for name, (theirs, ours, wanted) in ALLOWANCES.items():
        report(name, wanted, compare.verdict_with_allowance(theirs, ours))


if __name__ == '__main__':
    main()
