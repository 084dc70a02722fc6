# SPDX-License-Identifier: LGPL-2.1-or-later
"""report.py TIMELINE [TEXT]: checks a timeline written by driver.py. Prints PASS or FAIL, a trace of each violation, and the requests that
failed unexpectedly. Writes the whole timeline in readable form to the file TEXT."""

import collections
import json
import sys

import checker
import availability
from timeline import describe, of, overlaps

BEFORE = 8      # seconds of trace to show before a violation


def trace(entries, entry):
    """The entries about the guest and the hosts around the time of a violation."""
    begin, end = entry['begin'] - BEFORE, (entry['end'] or entry['begin']) + 1
    return [other for other in entries if overlaps(other, begin, end) and other.get('guest', entry['guest']) == entry['guest']]


def main(path, text=None):
    with open(path, encoding='utf-8') as file:
        entries = [json.loads(line) for line in file]
    run_info, = of(entries, 'run')
    entries.remove(run_info)
    start = run_info['begin']
    if text:
        with open(text, 'w', encoding='utf-8') as file:
            file.writelines(describe(entry, start) + '\n' for entry in entries)
    found = checker.violations(entries, checker.RULES if run_info['product'] == 'ours' else checker.EXTERNAL_RULES)
    violating = {id(entry) for _, entry, _ in found}
    expected = availability.expected(entries, run_info)
    failed = [request for request in expected if not availability.succeeded(request) or id(request) in violating]
    for request in failed:
        print(f'unexpected failure: {describe(request, start)}')
    requests = of(entries, 'request')
    print(f'{len(requests)} requests, {sum(availability.succeeded(request) for request in requests)} succeeded. Longest observer gap: '
          f'{run_info["max_gap"]:.2f} s')
    print(f'availability: {len(expected) - len(failed)} of {len(expected)} expected requests succeeded')
    numbers = collections.Counter(rule for rule, _, _ in found)
    print(f'violations: {", ".join(f"{rule} {number}" for rule, number in numbers.items()) or "none"}')
    for _, entry, _ in found:
        print(f'trace of {describe(entry, start)}')
        for other in trace(entries, entry):
            print(f'       {describe(other, start)}')
    for rule, entry, why in found:
        print(f'FAIL {rule}: {why}: {describe(entry, start)}')
    if not found:
        print(f'PASS no violations in {run_info["end"] - start:.0f} s with seed {run_info["seed"]}')


if __name__ == '__main__':
    main(*sys.argv[1:])
