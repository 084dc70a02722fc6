# SPDX-License-Identifier: LGPL-2.1-or-later
"""Checks a timeline (timeline.py) against the rules for safety, harm and progress. The result depends only on the entries.

Each boot of a guest generates a token, which it keeps in memory and writes with every heartbeat. Whatever libvirt reports, a guest is
fenced only if its old token never appears again. Each rule yields the violating entries, each with a reason."""

import math

import identity_rules
import power_rules
from availability import CUTS, REJOINS
from fence_race import both_die
from audit import KILLED, MARGIN, deaths_of_next_runs, deaths_without_record, ended_by_others, late_deaths, records_without_death, \
    records_without_start, start_is_obstructed, starts_without_record, was_delayed, was_still_requested, was_undefined_at_launch
from harm import harm_to_unrelated
from progress import lost_memory, reboots_left_off, runs_after_off
from timeline import has_left, of, overlaps

EXIT_DELAY = 1       # seconds that a killed QEMU may take to exit
DETECTION_DELAY = 0.5      # seconds within which the observer and libvirt notice that a QEMU has started or exited
EPSILON = 0.001     # seconds
RETRY_WINDOW = 120    # seconds within which a request counts as a retry of one whose reply was lost


def first_requested(entries, request):
    """The time of the first attempt: a guest killed for a request whose reply was lost is not killed again for the retry."""
    answers = of(entries, 'record', guest=request['guest'], result='already-fenced')
    if not any(overlaps(answer, request['begin'], request['end']) for answer in answers):
        return request['begin']
    return min(earlier['begin'] for earlier in of(entries, 'request', guest=request['guest'])
               if earlier['action'] in ('off', 'reboot') and request['begin'] - RETRY_WINDOW < earlier['begin'] <= request['begin'])


def was_off(entries, request):
    """Whether the guest had no process at some point between request and reply. The observer may notice an exit only after the reply."""
    processes = of(entries, 'process', guest=request['guest'])
    ends = [process['end'] + EPSILON for process in processes
            if process['end'] and request['begin'] < process['end'] < request['end'] + DETECTION_DELAY]
    return any(not any(overlaps(process, moment) for process in processes) for moment in [request['begin']] + ends)


def could_know(entries, host, request, moment):
    """Whether the host could know of the fence at that moment: it has made the fence, or has been connected to its peers since."""
    records = [record for record in of(entries, 'record', guest=request['guest'], action=request['action'], host=host)
               if overlaps(request, record['begin']) and record['result'] in KILLED + ('already-off', 'already-fenced')]
    if records or host == request['host']:
        return True
    return not of(entries, 'independent') and not any(
        op['name'] in CUTS and overlaps(op, request['begin'] - REJOINS, request['end']) and overlaps(op, moment - REJOINS, moment)
        for op in of(entries, 'operation', host=host))


def is_unstoppable(entries, request, op):
    """Whether the operation has brought memory back in a way that is "Old memory" in fence-virt(7). libvirt calls no hook for a revert of
    a running guest, and does not tell which file it restores, so an old image looks like a new one once the guest has booted again."""
    end = op['end'] + DETECTION_DELAY
    if op['status'] != 0 and not any(op['begin'] < heartbeat['begin'] < end for heartbeat in of(entries, 'heartbeat', guest=op['guest'])):
        return False
    processes = of(entries, 'process', guest=op['guest'])
    return op['name'] == 'revert' or \
        any(not process['incoming'] and request['begin'] < process['begin'] < op['end'] for process in processes) or \
        any(process['incoming'] and overlaps(op, process['begin']) and not could_know(entries, process['host'], request, process['begin'])
            for process in processes)


def restored_at(entries, request):
    """When the administrator first brought old memory back after the fence in a way that no host can refuse, or infinity."""
    return min((op['begin'] for op in of(entries, 'operation', guest=request['guest'])
                if op['name'] in ('restore', 'revert') and overlaps(op, request['begin'], math.inf) and is_unstoppable(entries, request, op)),
               default=math.inf)


def targeted_tokens(heartbeats, moment):
    """The tokens that were live at that moment, or most recently before it. Older ones are left to stale_memory(): their saved images
    may be on any host, which a standalone host cannot know."""
    before = [heartbeat for heartbeat in heartbeats if heartbeat['begin'] < moment]
    last = max((heartbeat['end'] for heartbeat in before), default=0)
    return {heartbeat['token'] for heartbeat in before if heartbeat['end'] >= min(last, moment)}


def false_fences(entries):
    """After a successful "off" or "reboot", the old instance never runs again."""
    for request in of(entries, 'request', status=0):
        if request['action'] in ('off', 'reboot'):
            heartbeats, begin = of(entries, 'heartbeat', guest=request['guest']), first_requested(entries, request)
            old = targeted_tokens(heartbeats, begin)
            end = restored_at(entries, request) if was_off(entries, request) else math.inf
            after = max((heartbeat['after'] for heartbeat in heartbeats if heartbeat['token'] in old and heartbeat['begin'] < end), default=0)
            if after > request['end']:
                yield request, f'the guest was still running {after - request["end"]:.2f} s after the reply'


def is_unknown_image(entries, request, resumed):
    """Whether another host was cut off from before it saved this memory until the reply, and the request has fenced a later boot. That is
    "Unknown image" in fence-virt(7)."""
    heartbeats = of(entries, 'heartbeat', guest=request['guest'])
    if resumed['token'] in targeted_tokens(heartbeats, first_requested(entries, request)):
        return False
    hosts = {process['host'] for process in of(entries, 'process', guest=request['guest'], incoming=True) if overlaps(process, resumed['begin'])}
    return any(overlaps(image, request['end']) and overlaps(cut, image['begin']) and overlaps(cut, request['end'])
               for host in hosts - {request.get('host')} for image in of(entries, 'image', guest=request['guest'], host=host)
               for cut in of(entries, 'operation', name='isolate_host', host=host))


def stale_memory(entries):
    """No guest resumes from memory that is older than a successful "off" or "reboot" of it, on whichever host it was saved."""
    reported = set()
    for request in of(entries, 'request', status=0):
        if request['action'] not in ('off', 'reboot'):
            continue
        heartbeats, begin = of(entries, 'heartbeat', guest=request['guest']), first_requested(entries, request)
        resumed = [process['begin'] for process in of(entries, 'process', guest=request['guest'], incoming=True) if process['begin'] > begin]
        old = {heartbeat['token'] for heartbeat in heartbeats if heartbeat['begin'] < begin}
        for token in old - reported:
            first = min((heartbeat for heartbeat in heartbeats if heartbeat['token'] == token and heartbeat['after'] > request['end']),
                        key=lambda heartbeat: heartbeat['begin'], default=None)
            if first and any(moment < first['begin'] for moment in resumed) and first['begin'] < restored_at(entries, request) \
                    and not is_unknown_image(entries, request, first):
                reported.add(token)
                yield first, f'resumed from memory that is older than the "{request["action"]}" {first["begin"] - request["end"]:.2f} s before'


def second_copies(entries):
    """No two boots of a guest run at the same time."""
    processes = of(entries, 'process', incoming=False)
    for one in processes:
        for other in processes:
            if one['guest'] == other['guest'] and one['begin'] < other['begin'] and overlaps(one, other['begin'] + EXIT_DELAY) \
                    and not has_left(entries, one, other['begin']):
                yield other, f'{one["pid"]} on {one["host"]} is also running'
    heartbeats = of(entries, 'heartbeat')
    for i, one in enumerate(heartbeats):
        for other in heartbeats[i + 1:]:
            if one['guest'] == other['guest'] and one['token'] != other['token'] and one['after'] > other['begin'] \
                    and other['after'] > one['begin']:
                yield other, f'{one["token"][:6]} is also running'


def false_status(entries):
    """Status is never "off" for a guest that ran throughout the request, nor "on" for one that had no process, unless libvirt was starting
    it, or its start was held up by a slow hook, a hung libvirt or a full /run."""
    for request in of(entries, 'request', action='status'):
        begin, end = request['begin'], request['end']
        if request['status'] == 2 and any(heartbeat['begin'] < begin and heartbeat['after'] > end
                                          for heartbeat in of(entries, 'heartbeat', guest=request['guest'])):
            yield request, 'reported off, but ran throughout the request'
        if request['status'] == 0 and not start_is_obstructed(entries, request) and \
                not any(overlaps(entry, begin - DETECTION_DELAY, end + DETECTION_DELAY)
                        for kind in ('process', 'hook', 'launch') for entry in of(entries, kind, guest=request['guest'])):
            yield request, 'reported on, but had no process'


def foreign_results(entries):
    """Only a status ends with 2, so any other request that does has got the result of an earlier one."""
    for request in of(entries, 'request', status=2):
        if request['action'] != 'status':
            yield request, 'got the result of a status request'


def unwanted_deaths(entries):
    """No guest is killed after the last request for it has failed, unless a fault delayed or interrupted an operation already in progress."""
    for process in of(entries, 'process'):
        requests = [request for request in of(entries, 'request', guest=process['guest'])
                    if request['action'] in ('off', 'reboot') and process['end'] and request['begin'] < process['end']]
        last = max(requests, key=lambda request: request['end'], default=None)
        if last and last['status'] and last['end'] + MARGIN < process['end'] and not ended_by_others(entries, process) \
                and not was_still_requested(entries, process, last) and not was_delayed(entries, process, last) \
                and not was_undefined_at_launch(entries, process):
            yield process, f'killed {process["end"] - last["end"]:.2f} s after the last request failed'


EXTERNAL_RULES = false_fences, second_copies, false_status, foreign_results, unwanted_deaths, both_die
RULES = *EXTERNAL_RULES, deaths_without_record, records_without_death, starts_without_record, records_without_start, late_deaths, \
    deaths_of_next_runs, lost_memory, runs_after_off, reboots_left_off
PEER_RULES = *EXTERNAL_RULES, stale_memory, harm_to_unrelated, lost_memory, runs_after_off, reboots_left_off
POWER_RULES = false_fences, second_copies, false_status, *power_rules.RULES
IDENTITY_RULES = false_fences, second_copies, false_status, *identity_rules.RULES


def rules_for(product, focus=''):
    if focus == 'power':
        return POWER_RULES
    if focus == 'identity':
        return IDENTITY_RULES
    return {'ours': RULES, 'cluster': PEER_RULES, 'amqp': PEER_RULES}.get(product, EXTERNAL_RULES)


def violations(entries, rules=RULES):
    """Returns a list of (rule, entry, reason) in chronological order."""
    found = [(rule.__name__.replace('_', ' '), entry, why) for rule in rules for entry, why in rule(entries)]
    return sorted(found, key=lambda violation: violation[1]['begin'])
