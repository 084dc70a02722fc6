# SPDX-License-Identifier: LGPL-2.1-or-later
"""The rules of checker.py about starts and saved memory: a rebooted guest comes back, one that was switched off stays off, and one that was
not fenced keeps its managed save image."""

import math

from audit import LINGERING, MARGIN, OPERATION_TIMEOUT, by_others, ended_by_others, is_retransmission
from harm import HOOK_FAILED
from timeline import is_shared_among_independent, of, overlaps

PATIENCE = 90       # seconds without faults within which a held restart is made: the hosts rejoin, and retries are up to 68 s apart
SPREADS = 2         # seconds by which the time of a fence may differ between two hosts
REPLACED = ' (the old definition was removed first)'    # in the output of an operation; its managed save image went with it
SAVES = 'save', 'stuck_save'
STARTS = 'start', 'start_elsewhere', 'restore', 'revert', 'rename'
REMOVALS = 'power_off', 'change_uuid', 'rename'     # after these, the administrator no longer expects the domain to start
RESETS = 'reinstall_package', 'reinstall_package_and_ask', 'reinstall_host'


def requests_for(entries, guest, *actions):
    """Also the requests that a client has sent again after it was saved and restored."""
    return [request for action in actions for request in of(entries, 'request', guest=guest, action=action)] + \
        [record for action in actions for record in of(entries, 'record', guest=guest, action=action) if is_retransmission(entries, record)]


def may_act(request, begin, end):
    """Whether the request may have taken effect in that time. An operation that was granted goes on after its request has failed."""
    return overlaps(request, begin - (0 if request.get('status') == 0 else OPERATION_TIMEOUT), end)


def was_touched(entries, image):
    """Whether the image may have been removed by the administrator, or by libvirt after it restored the guest."""
    begin, end = image['end'] - MARGIN, image['end'] + MARGIN
    return any(overlaps(process, begin, end) for process in of(entries, 'process', guest=image['guest'], host=image['host'], incoming=True)) or \
        any(overlaps(op, begin, end) and op['name'] not in SAVES and (HOOK_FAILED not in op.get('output', '') or REPLACED in op['output'])
            for op in of(entries, 'operation', guest=image['guest'])) or \
        any(overlaps(entry, begin, end) for entry in of(entries, 'reinstallation', host=image['host']))


def lost_memory(entries):
    """The image of a successful managed save stays in place until the guest resumes from it, unless a fence was requested meanwhile."""
    for image in of(entries, 'image'):
        guest = image['guest']
        is_complete = any(op['name'] in SAVES and overlaps(op, image['begin'] - MARGIN, image['begin'])
                          for op in of(entries, 'operation', guest=guest, status=0))
        if image['end'] and is_complete and not was_touched(entries, image) and \
                not any(may_act(request, image['begin'] - SPREADS, image['end']) for request in requests_for(entries, guest, 'off', 'reboot')):
            yield image, 'the managed save image has gone, although no fence was requested'


def was_rebooted(entries, process):
    """Whether only a reboot can have ended the process, whatever its client was told."""
    return not ended_by_others(entries, process) and \
        any(may_act(request, process['end'] - MARGIN, process['end']) for request in requests_for(entries, process['guest'], 'reboot'))


def was_lost_after_start(entries, process):
    """Whether a reboot or a successful "on" has started the process, and no administrator has ended it. libvirt before 11.3 may kill it in
    place of the fenced one. The hook's report of that is no evidence here, since a broken standby record would also suppress the report."""
    guest, begin = process['guest'], process['begin']
    previous = max((other for other in of(entries, 'process', guest=guest) if other['end'] and other['begin'] < begin),
                   key=lambda other: other['end'], default=None)
    if not previous or process['incoming'] or by_others(entries, process, begin) or ended_by_others(entries, process):
        return False
    return was_rebooted(entries, previous) or any(overlaps(on, begin) for on in of(entries, 'request', guest=guest, action='on', status=0))


def restart_was_dropped(entries, process, moment):
    """Whether an "off" or the administrator may have cancelled the restart, or its host may have lost it. A fence does not wait for a disk,
    so the restart is stored only when the operation has ended."""
    guest, host, killed = process['guest'], process['host'], process['end']
    return any(may_act(request, killed - MARGIN, moment) for request in requests_for(entries, guest, 'off')) or \
        any(op['name'] in REMOVALS and overlaps(op, killed, moment) for op in of(entries, 'operation', guest=guest)) or \
        any(step['name'] in RESETS and overlaps(step, killed, moment) for step in of(entries, 'step', host=host)) or \
        any(overlaps(loss, killed - MARGIN, killed + OPERATION_TIMEOUT) for loss in of(entries, 'power-loss', host=host))


def awaiting_restart(entries, moment):
    """Yields the last process of each guest that should be started again at that moment. An independent host starts a guest with a shared
    boot disk only while the request is open."""
    last = {process['guest']: process for process in sorted(of(entries, 'process'), key=lambda process: process['end'] or math.inf)
            if process['begin'] < moment}
    for process in last.values():
        if process['end'] and process['end'] < moment and not is_shared_among_independent(entries, process['guest']) and \
                (was_rebooted(entries, process) or was_lost_after_start(entries, process)) and not restart_was_dropped(entries, process, moment):
            yield process


def reboots_left_off(entries):
    """A guest that a reboot has killed runs again once all faults have ended, even if libvirt kills its new QEMU."""
    reported = set()
    for calm in of(entries, 'calm'):
        for process in awaiting_restart(entries, calm['end']) if calm['end'] - calm['begin'] >= PATIENCE else ():
            if id(process) not in reported:
                reported.add(id(process))
                yield process, f'killed for a reboot, and still off {calm["end"] - calm["begin"]:.0f} s after all faults had ended'


def was_started_later(entries, off, moment):
    """Whether a start before that moment may have been accepted after the "off". A start was accepted earlier if its command or its "on"
    had returned when the "off" was sent, or if its reboot had killed the guest by then."""
    guest, sent = off['guest'], off['begin']
    processes = of(entries, 'process', guest=guest)
    commands = [op for op in of(entries, 'operation', guest=guest)
                if op['name'] in STARTS and op['end'] > sent and HOOK_FAILED not in op.get('output', '')]
    return any(op['begin'] - MARGIN < process['begin'] < min(moment, op['end'] + (LINGERING if op.get('status') else MARGIN))
               for op in commands for process in processes) or \
        any(overlaps(request, sent, moment) for request in requests_for(entries, guest, 'on')) or \
        any(process['end'] and max(sent, request['begin']) < process['end'] < moment
            for request in requests_for(entries, guest, 'reboot') if overlaps(request, sent, moment) for process in processes)


def runs_after_off(entries):
    """After a successful "off", no new boot of the guest runs without a later start. false_fences() and stale_memory() judge the old ones."""
    reported = set()
    for off in of(entries, 'request', action='off', status=0):
        heartbeats = of(entries, 'heartbeat', guest=off['guest'])
        old = {heartbeat['token'] for heartbeat in heartbeats if heartbeat['begin'] < off['begin']}
        first = min((heartbeat for heartbeat in heartbeats if heartbeat['after'] > off['end']), key=lambda heartbeat: heartbeat['begin'],
                    default=None)
        if first and first['token'] not in old | reported and not was_started_later(entries, off, first['begin']):
            reported.add(first['token'])
            yield off, f'a new boot was running {max(0, first["begin"] - off["end"]):.2f} s after the reply, without a later start'
