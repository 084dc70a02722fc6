# SPDX-License-Identifier: LGPL-2.1-or-later
"""Judges a timeline (timeline.py). Pure: the same entries, the same verdict.

The memory of a guest is known by its token, which its boot made. Whatever libvirt says, a guest was fenced when no memory of before
counts on. Each rule yields the entry that is wrong, and why."""

import math

from fence_race import both_die
from audit import MARGIN, DELAYING, deaths_of_next_runs, deaths_without_record, ended_by_others, late_deaths, records_without_death, \
    records_without_start, starts_without_record
from timeline import has_left, of, overlaps

EXIT_DELAY = 1       # seconds that a QEMU which has been killed may take to end
DETECTION_DELAY = 0.5      # seconds after which referee and libvirt have certainly noticed that a QEMU began or ended
EPSILON = 0.001     # seconds
RESTORES = 'restore', 'revert'
RETRY_WINDOW = 120    # seconds for which a request whose answer was lost counts as the beginning of the next one


def first_requested(entries, request):
    """When it was asked first: a guest that was killed for a question whose answer was lost is not killed again for the next."""
    answers = of(entries, 'record', guest=request['guest'], result='already-fenced')
    if not any(overlaps(answer, request['begin'], request['end']) for answer in answers):
        return request['begin']
    return min(earlier['begin'] for earlier in of(entries, 'request', guest=request['guest'])
               if earlier['action'] in ('off', 'reboot') and request['begin'] - RETRY_WINDOW < earlier['begin'] <= request['begin'])


def was_off(entries, request):
    """Did it run nowhere at some moment between question and answer?"""
    processes = of(entries, 'process', guest=request['guest'])
    ends = [process['end'] + EPSILON for process in processes if process['end'] and request['begin'] < process['end'] < request['end']]
    return any(not any(overlaps(process, moment) for process in processes) for moment in [request['begin']] + ends)


def restored_at(entries, request):
    """When its administrator brought memory of before back after it was off: that is his own doing."""
    return min((op['begin'] for op in of(entries, 'operation', guest=request['guest'])
                if op['name'] in RESTORES and overlaps(op, request['begin'], math.inf) and was_off(entries, request)), default=math.inf)


def targeted_tokens(heartbeats, moment):
    """The memory that counts at that moment, or did last. A file of an older one may lie on any host, and its administrator may start it."""
    before = [heartbeat for heartbeat in heartbeats if heartbeat['begin'] < moment]
    last = max((heartbeat['end'] for heartbeat in before), default=0)
    return {heartbeat['token'] for heartbeat in before if heartbeat['end'] >= min(last, moment)}


def false_fences(entries):
    """After "off" or "reboot" with exit 0 no memory of before counts on."""
    for request in of(entries, 'request', status=0):
        if request['action'] in ('off', 'reboot'):
            heartbeats, begin = of(entries, 'heartbeat', guest=request['guest']), first_requested(entries, request)
            old = targeted_tokens(heartbeats, begin)
            end = restored_at(entries, request)
            after = max((heartbeat['after'] for heartbeat in heartbeats if heartbeat['token'] in old and heartbeat['begin'] < end), default=0)
            if after > request['end']:
                yield request, f'it counts on {after - request["end"]:.2f} s after the answer'


def second_copies(entries):
    """No two boots of a guest run at the same time."""
    processes = of(entries, 'process', incoming=False)
    for one in processes:
        for other in processes:
            if one['guest'] == other['guest'] and one['begin'] < other['begin'] and overlaps(one, other['begin'] + EXIT_DELAY) \
                    and not has_left(entries, one, other['begin']):
                yield other, f'{one["pid"]} on {one["host"]} lives, too'
    heartbeats = of(entries, 'heartbeat')
    for i, one in enumerate(heartbeats):
        for other in heartbeats[i + 1:]:
            if one['guest'] == other['guest'] and one['token'] != other['token'] and one['after'] > other['begin'] \
                    and other['after'] > one['begin']:
                yield other, f'{one["token"][:6]} counts, too'


def false_status(entries):
    """"off" of a guest that counted all the time, "on" of one that had no process."""
    for request in of(entries, 'request', action='status'):
        begin, end = request['begin'], request['end']
        if request['status'] == 2 and any(heartbeat['begin'] < begin and heartbeat['after'] > end
                                          for heartbeat in of(entries, 'heartbeat', guest=request['guest'])):
            yield request, 'it is said to be off, and ran all the time'
        if request['status'] == 0 and not any(overlaps(process, begin - DETECTION_DELAY, end + DETECTION_DELAY)
                                              for process in of(entries, 'process', guest=request['guest'])):
            yield request, 'it is said to be on, and had no process'


def unwanted_deaths(entries):
    """Nobody is killed after the last request for it was given up, unless the order had begun and something has delayed it."""
    for process in of(entries, 'process'):
        requests = [request for request in of(entries, 'request', guest=process['guest'])
                    if request['action'] in ('off', 'reboot') and process['end'] and request['begin'] < process['end']]
        last = max(requests, key=lambda request: request['end'], default=None)
        if last and last['status'] and last['end'] + MARGIN < process['end'] and not ended_by_others(entries, process) \
                and not any(op['name'] in DELAYING and overlaps(op, last['begin'], process['end']) for op in
                            of(entries, 'operation', guest=process['guest']) + of(entries, 'operation', host=process['host'])):
            yield process, f'it was killed {process["end"] - last["end"]:.2f} s after the last request was given up'


EXTERNAL_RULES = false_fences, second_copies, false_status, unwanted_deaths, both_die
RULES = *EXTERNAL_RULES, deaths_without_record, records_without_death, starts_without_record, records_without_start, late_deaths, \
    deaths_of_next_runs


def violations(entries, rules=RULES):
    """(rule, entry, why), in the order of time."""
    found = [(rule.__name__.replace('_', ' '), entry, why) for rule in rules for entry, why in rule(entries)]
    return sorted(found, key=lambda violation: violation[1]['begin'])
