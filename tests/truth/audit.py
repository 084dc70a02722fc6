# SPDX-License-Identifier: LGPL-2.1-or-later
"""Rules of judge.py about what the product wrote down: every death by us is in a record, no record tells of another one, and none
happens after the requester has given up, unless it had begun."""

from timeline import of, overlaps

KILLED = 'off-proven', 'rebooted', 'off-start-failed'
PERHAPS_KILLED = 'failed', 'unfinished'     # why is said
STARTED = 'on', 'rebooted'
MARGIN = 0.5        # seconds between what is done and what is seen
PRECISION = 0.1       # seconds between what is done and what the kernel or the product has written down
LINGERING = 30      # seconds that a QEMU may wait for memory which does not come any more
DELAYING = 'hang_libvirtd', 'restart_libvirtd', 'kill_libvirtd', 'freeze', 'cut_power', 'lose_host', 'fence_host', 'maintain_host'
HARMLESS = 'freeze', 'suspend', 'undefine', 'take_snapshot', 'change_uuid'    # deeds that neither start nor end a QEMU
OPERATION_TIMEOUT = 20     # seconds that an order may take


def deaths(entries, record):
    """Processes whose end it may tell of."""
    return [process for process in of(entries, 'process', guest=record['guest'], host=record['host'])
            if process['end'] and record['begin'] - MARGIN < process['end'] < record['end'] + MARGIN]


def record_was_lost(entries, host, time):
    """Was the power cut before the order can have been recorded?"""
    return any(time - MARGIN < op['begin'] < time + OPERATION_TIMEOUT for op in of(entries, 'operation', host=host, name='cut_power'))


def by_others(entries, process, time, before=MARGIN):
    """Did an administrator do something to the guest then, or an accident happen to libvirt?"""
    return record_was_lost(entries, process['host'], time) or \
        any(op['name'] not in HARMLESS and overlaps(op, time - before, time + MARGIN)
            for op in of(entries, 'operation', guest=process['guest'])) or \
        any(op['name'] in DELAYING and overlaps(op, time - MARGIN, time + MARGIN) for op in of(entries, 'operation', host=process['host']))


def ended_by_others(entries, process):
    return by_others(entries, process, process['end'], LINGERING if process['incoming'] else MARGIN)


def died_before_exec(entries, record):
    """The referee does not know a QEMU that dies before it has become one."""
    return any(op['name'] in ('start', 'revert') and op['status'] and overlaps(op, record['begin'], record['end'])
               for op in of(entries, 'operation', guest=record['guest']))


def half_started(entries, process):
    """libvirtd died before the guest ran: it ends what it finds of that when it is back."""
    return any(op['name'] in ('kill_libvirtd', 'restart_libvirtd') and overlaps(op, process['begin'], process['end'])
               for op in of(entries, 'operation', host=process['host'])) and \
        not any(overlaps(heartbeat, process['begin'], process['end']) for heartbeat in of(entries, 'heartbeat', guest=process['guest']))


def deaths_without_record(entries):
    """Every QEMU that we have ended is in a record."""
    recorded = {id(process) for record in of(entries, 'record') if record['result'] in KILLED + PERHAPS_KILLED
                for process in deaths(entries, record)}
    for process in of(entries, 'process'):
        if process['end'] and id(process) not in recorded and not half_started(entries, process) and not ended_by_others(entries, process):
            yield process, 'it ended, and nobody says why'


def recorded_deaths(entries):
    """For each record that says it: (the record, the process that has died for it, or None). Each death is told once."""
    recorded = set()
    for record in sorted(of(entries, 'record'), key=lambda record: record['end']):
        if record['result'] in KILLED:
            new = [process for process in deaths(entries, record) if id(process) not in recorded]
            first = min(new, key=lambda process: process['end'], default=None)
            recorded.add(id(first))
            yield record, first


def records_without_death(entries):
    """What was proven by a process has happened."""
    for record, process in recorded_deaths(entries):
        if not process and not died_before_exec(entries, record):
            yield record, 'another record has told of that death' if deaths(entries, record) else 'no QEMU ended then'


def deaths_of_next_runs(entries):
    """An order means the run that was there when it was asked for."""
    for record, process in recorded_deaths(entries):
        if process and not process['incoming'] and process['begin'] > record['begin'] + PRECISION:
            yield record, f'what it killed was started {process["begin"] - record["begin"]:.2f} s after it was asked for'


def starts(entries, record):
    """Processes that it may have started."""
    return [process for process in of(entries, 'process', guest=record['guest'], host=record['host'], incoming=False)
            if record['begin'] - MARGIN < process['begin'] < record['end'] + MARGIN]


def starts_without_record(entries):
    """Every QEMU that we have started is in a record."""
    recorded = {id(process) for record in of(entries, 'record') if record['action'] in ('on', 'reboot') for process in starts(entries, record)}
    for process in of(entries, 'process', incoming=False):
        if id(process) not in recorded and not by_others(entries, process, process['begin']):
            yield process, 'it was started, and nobody says by whom'


def was_restored(entries, record):
    """Did an administrator wake it up from a file at that time? Then it runs already, and need not be started."""
    return any(record['begin'] - MARGIN < process['begin'] < record['end'] + MARGIN and
               any(overlaps(op, process['begin'], process['begin'])
                   for op in of(entries, 'operation', guest=record['guest'], name='restore'))
               for process in of(entries, 'process', guest=record['guest'], host=record['host'], incoming=True))


def records_without_start(entries):
    """What is said to have been started was."""
    for record in of(entries, 'record'):
        if record['result'] in STARTED and not starts(entries, record) and not was_restored(entries, record):
            yield record, 'no QEMU began then'


def request_of(entries, record):
    """The request that a record is about. Where several asked the same, it is the one that waited longest."""
    requests = [request for request in of(entries, 'request', guest=record['guest'], action=record['action'])
                if request['host'] in ('*', record['host']) and overlaps(request, record['begin'])]
    return max(requests, key=lambda request: request['end'], default=None)


def late_deaths(entries):
    """What had not begun when its requester gave up does not happen any more."""
    for record in of(entries, 'record'):
        request = request_of(entries, record) if record['result'] in KILLED else None
        if request and request['status']:
            first = min((process['end'] for process in deaths(entries, record)), default=0)
            if first > request['end'] + MARGIN and not any(op['name'] in DELAYING and overlaps(op, request['begin'], first)
                                                           for op in of(entries, 'operation')):
                yield request, f'the guest was killed {first - request["end"]:.2f} s after it was given up'
