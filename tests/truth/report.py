# SPDX-License-Identifier: LGPL-2.1-or-later
"""verdict.py TIMELINE [TEXT]: judges a timeline that truth.py has written. Says PASS or FAIL, what happened around each violation, and
which requests failed without a reason. Writes the whole timeline to the file TEXT, as people read it."""

import collections
import json
import sys

import checker
import availability
from timeline import describe, of, overlaps

BEFORE = 8      # seconds before a wrong answer that are told of it


def trace(entries, entry):
    """What happened to the guest, and to hosts, shortly before and after the wrong answer."""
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
        print(f'it should have succeeded: {describe(request, start)}')
    requests = of(entries, 'request')
    print(f'{len(requests)} requests, {sum(availability.succeeded(request) for request in requests)} succeeded. The referee was blind for '
          f'{run_info["max_gap"]:.2f} s')
    print(f'useful: {len(expected) - len(failed)} of {len(expected)} that should have succeeded did')
    numbers = collections.Counter(rule for rule, _, _ in found)
    print(f'violations: {", ".join(f"{rule} {number}" for rule, number in numbers.items()) or "none"}')
    for _, entry, _ in found:
        print(f'what happened before {describe(entry, start)}')
        for other in trace(entries, entry):
            print(f'       {describe(other, start)}')
    for rule, entry, why in found:
        print(f'FAIL {rule}: {why}: {describe(entry, start)}')
    if not found:
        print(f'PASS nothing was false in {run_info["end"] - start:.0f} s with seed {run_info["seed"]}')


if __name__ == '__main__':
    main(*sys.argv[1:])
