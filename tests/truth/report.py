# SPDX-License-Identifier: LGPL-2.1-or-later
"""report.py TIMELINE [TEXT]: checks a timeline written by driver.py. Prints PASS or FAIL, a trace of each violation, and the requests that
failed unexpectedly, each with the product's reason. Writes the whole timeline in readable form to the file TEXT."""

import collections
import json
import sys

import checker
import availability
import power_rules
from audit import is_interim
from timeline import Indexed, describe, of, overlaps

BEFORE = 8      # seconds of trace to show before a violation


def trace(entries, entry):
    """The entries about the guest and the hosts around the time of a violation."""
    begin, end = entry['begin'] - BEFORE, (entry['end'] or entry['begin']) + 1
    return [other for other in entries if overlaps(other, begin, end) and
            ('guest' not in entry or other.get('guest', entry['guest']) == entry['guest'])]


def reasons(entries, request):
    """What the hosts have recorded about a request, or else what the agent has printed. Concurrent identical requests are not told apart."""
    records = [record for name in (request['guest'], request.get('uuid')) for record in of(entries, 'record', guest=name, action=request['action'])
               if request['host'] in ('*', record['host']) and overlaps(request, record['begin'] - 0.1, record['begin'] + 0.1)]
    return [f'{record["host"]}: {record["result"]}: {record["reason"]}' for record in records] or \
        [f'no audit record; the agent: {request.get("output", "no output")}']


def counts(values):
    return ', '.join(f'{value} {number}' for value, number in collections.Counter(values).most_common()) or 'none'


def print_outages(entries, run_info):
    """What the outages have covered, and which failures their configuration explains."""
    away = [op for op in of(entries, 'operation', during='outage') if op['name'] in availability.CUTS]
    temporary = [entry for entry in entries if entry.get('guest') and entry['guest'] not in run_info['homes']]
    asked = [request for request in of(temporary, 'request') if any(overlaps(op, request['begin']) for op in away)]
    down = [request for request in asked if any(overlaps(entry, request['begin']) for entry in of(entries, 'down'))]
    print(f'outages: {counts(op["name"] for op in away)}')
    print(f'steps on hosts: {counts(step["name"] for step in of(entries, "step"))}')
    print('operations on their guests: ' + counts(op['name'] + (' (failed)' if op.get('status') else '') for op in of(temporary, 'operation')))
    print(f'requests about their guests: {len(asked)} while a host was away, {len(down)} of them while it was down')
    failed = [request for request in of(entries, 'request') if request['status'] is not None and not availability.succeeded(request)]
    print(f'failed and not provable: {counts(filter(None, (availability.obstacle(entries, run_info, request) for request in failed)))}')


def print_rounds(entries):
    hooks = [hook['end'] - hook['begin'] for hook in of(entries, 'hook') if hook['end']]
    held = [record for record in of(entries, 'record', action='reboot') if 'restart is held' in record['reason']]
    print(f'rounds: {counts(entry["name"] for entry in of(entries, "round"))}')
    print(f'faults of hosts: {counts(op["name"] for op in of(entries, "operation") if "host" in op)}')
    print(f'{len(hooks)} slow hooks of up to {max(hooks, default=0):.0f} s, {len(held)} held restarts, {len(of(entries, "image"))} saved images')
    print(f'{len(of(entries, "mistaken-kill"))} mistaken kills by libvirt')


def print_episodes(entries, start):
    """Returns how many of the episodes that should end with a fence did, and their number."""
    episodes = of(entries, 'episode')
    for episode in episodes:
        fences = power_rules.fences_in(entries, episode)
        after = f' after {min(request["end"] for request in fences) - episode["begin"]:.0f} s' if fences else ''
        print(f'{describe(episode, start)}: {power_rules.outcome(entries, episode)}{after}')
        if episode['expected'] and not fences:
            for reason in sorted({reason for request in of(entries, 'request') if request['action'] in power_rules.FENCES
                                  and overlaps(episode, request['begin']) for reason in reasons(entries, request)}):
                print(f'       unexpected failure: {reason}')
    print(f'faults of hosts: {counts(episode["fault"] for episode in episodes)}')
    print(f'faults of BMCs: {counts(fault for episode in episodes for fault in episode["bmc"])}')
    print(f'faults of executors: {counts(op["name"] for op in of(entries, "operation"))}')
    print(f'outcomes: {counts(power_rules.outcome(entries, episode) for episode in episodes)}')
    print(f'commands to BMCs: {counts(command["power"] for command in of(entries, "command"))}')
    print(f'commands that busy BMCs refused: {counts(refusal["power"] for refusal in of(entries, "refusal"))}')
    print(f'BMCs that dropped out: {counts(entry["host"] for entry in of(entries, "drop-out"))}')
    print(f'readings of BMCs: {counts(reading["power"] for reading in of(entries, "reading"))}')
    expected = of(entries, 'episode', expected=True)
    return sum(bool(power_rules.fences_in(entries, episode)) for episode in expected), len(expected)


def print_requests(entries, run_info, found):
    """Returns how many of the requests that should succeed did, and their number."""
    violating = {id(entry) for _, entry, _ in found}
    expected = availability.expected(entries, run_info)
    failed = [request for request in expected if not availability.succeeded(request) or id(request) in violating]
    for request in failed:
        print(f'FAIL a provable request has failed: {describe(request, run_info["begin"])}')
        for reason in reasons(entries, request):
            print(f'       reason: {reason}')
    if of(entries, 'outage'):
        print_outages(entries, run_info)
    if of(entries, 'round'):
        print_rounds(entries)
    if of(entries, 'mistake'):
        print(f'mistakes: {counts(mistake["name"] for mistake in of(entries, "mistake"))}')
    return len(expected) - len(failed), len(expected)


def main(path, text=None):
    with open(path, encoding='utf-8') as file:
        entries = [json.loads(line) for line in file]
    run_info, = of(entries, 'run')
    entries.remove(run_info)
    entries, start = Indexed(entries), run_info['begin']
    if text:
        with open(text, 'w', encoding='utf-8') as file:
            file.writelines(describe(entry, start) + '\n' for entry in entries)
    focus = run_info.get('focus', '')
    found = checker.violations(entries, checker.rules_for(run_info['product'], focus))
    succeeded, expected = print_episodes(entries, start) if focus == 'power' else print_requests(entries, run_info, found)
    lacking = power_rules.lacks(entries) if focus == 'power' else []
    requests = of(entries, 'request')
    print(f'{len(requests)} requests, {sum(availability.succeeded(request) for request in requests)} succeeded. Longest observer gap: '
          f'{run_info["max_gap"]:.2f} s')
    by_node = [request for request in requests if 'by_node' in request]
    print(f'{len(by_node)} requests by the name of a node, {sum(availability.succeeded(request) for request in by_node)} succeeded. '
          f'{sum(map(is_interim, of(entries, "record")))} reboots were answered before their start')
    print(f'availability: {succeeded} of {expected} expected requests succeeded')
    print(f'violations: {counts(rule for rule, _, _ in found)}')
    for _, entry, _ in found:
        print(f'trace of {describe(entry, start)}')
        for other in trace(entries, entry):
            print(f'       {describe(other, start)}')
    for rule, entry, why in found:
        print(f'FAIL {rule}: {why}: {describe(entry, start)}')
    for what in lacking:
        print(f'FAIL vacuous run: {what}')
    if not found and not lacking:
        print(f'PASS no violations in {run_info["end"] - start:.0f} s with seed {run_info["seed"]}')


if __name__ == '__main__':
    main(*sys.argv[1:])
