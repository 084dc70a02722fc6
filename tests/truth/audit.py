# SPDX-License-Identifier: LGPL-2.1-or-later
"""The audit rules of checker.py: every kill and start by the product has an audit record, every record matches a real one, and no kill
begins after the requester has given up."""

from timeline import is_shared_among_independent, of, overlaps

KILLED = 'off-proven', 'rebooted', 'off-start-failed'
PERHAPS_KILLED = 'failed', 'unfinished'     # the record gives the reason
STARTED = 'on', 'rebooted'
MAY_HAVE_STARTED = *STARTED, *PERHAPS_KILLED, 'off-start-failed'
MARGIN = 0.5        # seconds between an event and its observation
PRECISION = 0.1       # seconds between an event and its timestamp from the kernel or the product
SAME_REQUEST = 0.05   # seconds by which two records of one request differ in when it was received
SLOW_KILL = 2       # seconds by which a kill that has begun may outlast its request without a fault
LINGERING = 30      # seconds that an incoming QEMU may keep waiting after its migration has failed
HANGS = 'freeze', 'deadlock', 'stuck_backup', 'stuck_snapshot', 'stuck_save', 'migrate_and_hang'    # of a guest's QEMU
HANGS_OF_LIBVIRT = 'hang_storage', 'hang_libvirtd'
DELAYING = *HANGS_OF_LIBVIRT, 'restart_libvirtd', 'kill_libvirtd', 'cut_power', 'lose_host', 'fence_host', 'maintain_host'
ENDING_EXECUTOR = 'kill_all', 'kill_executor', 'restart_executor'
# These neither start nor stop a QEMU.
HARMLESS = 'freeze', 'deadlock', 'stuck_backup', 'stuck_snapshot', 'suspend', 'undefine', 'take_snapshot', 'change_uuid'
OPERATION_TIMEOUT = 20     # seconds that a fence operation may take


def deaths(entries, record):
    """The processes whose exit the record may describe."""
    return [process for process in of(entries, 'process', guest=record['guest'], host=record['host'])
            if process['end'] and record['begin'] - MARGIN < process['end'] < record['end'] + MARGIN]


def record_was_lost(entries, host, time):
    """Whether the host may have lost power before it could write the record."""
    return any(time - MARGIN < op['begin'] < time + OPERATION_TIMEOUT for op in of(entries, 'operation', host=host, name='cut_power'))


def by_others(entries, process, time, before=MARGIN):
    """Whether an admin operation on the guest, or a fault that affects libvirt, happened at that time."""
    return record_was_lost(entries, process['host'], time) or \
        any(op['name'] not in HARMLESS and overlaps(op, time - before, time + MARGIN)
            for op in of(entries, 'operation', guest=process['guest'])) or \
        any(op['name'] in DELAYING and overlaps(op, time - MARGIN, time + MARGIN) for op in of(entries, 'operation', host=process['host']))


def ended_by_others(entries, process):
    return by_others(entries, process, process['end'], LINGERING if process['incoming'] else MARGIN)


def died_before_exec(entries, record):
    """The observer misses a process that dies before it executes QEMU."""
    return any(op['name'] in ('start', 'revert') and op['status'] and overlaps(op, record['begin'], record['end'])
               for op in of(entries, 'operation', guest=record['guest']))


def half_started(entries, process):
    """Whether libvirtd died while starting the guest. It kills such a process when it restarts."""
    return any(op['name'] in ('kill_libvirtd', 'restart_libvirtd') and overlaps(op, process['begin'], process['end'])
               for op in of(entries, 'operation', host=process['host'])) and \
        not any(overlaps(heartbeat, process['begin'], process['end']) for heartbeat in of(entries, 'heartbeat', guest=process['guest']))


def killed_by_mistake(entries):
    """For each of the hook's reports, the process that had exited last. libvirt starts no other until the hook has returned."""
    for report in of(entries, 'mistaken-kill'):
        exited = [process for process in of(entries, 'process', guest=report['guest'], host=report['host'])
                  if process['end'] and process['begin'] < report['begin'] and process['end'] < report['begin'] + MARGIN]
        yield from sorted(exited, key=lambda process: process['end'])[-1:]


def was_undefined_at_launch(entries, process):
    """The host destroys a guest that is undefined during its restart."""
    return any(overlaps(launch, process['begin']) and overlaps(op, launch['begin'], launch['end']) and
               overlaps(op, process['end'] - MARGIN, process['end'])
               for launch in of(entries, 'launch', guest=process['guest'], host=process['host'])
               for op in of(entries, 'operation', guest=process['guest']) if op['name'] in ('undefine', 'change_uuid'))


def deaths_without_record(entries):
    """Every QEMU that the product killed for a request has a record."""
    recorded = {id(process) for record in of(entries, 'record') if record['result'] in KILLED + PERHAPS_KILLED
                for process in deaths(entries, record)}
    recorded.update(map(id, killed_by_mistake(entries)))
    for process in of(entries, 'process'):
        if process['end'] and id(process) not in recorded and not half_started(entries, process) and not ended_by_others(entries, process) \
                and not was_undefined_at_launch(entries, process):
            yield process, 'exited without an audit record'


def is_interim(record):
    """Pacemaker's reboot, or one whose start is slow, is answered with a record of the kill. A second one has the result of the start."""
    return 'A later record' in record.get('reason', '')


def follows_interim_record(entries, record):
    return any(is_interim(other) and abs(other['begin'] - record['begin']) < SAME_REQUEST and other['end'] < record['end']
               for other in of(entries, 'record', guest=record['guest'], host=record['host'], action=record['action'], result='off-proven'))


def recorded_deaths(entries):
    """Yields (record, process or None) for each record of a kill. A process is matched to at most one record."""
    recorded = set()
    for record in sorted(of(entries, 'record'), key=lambda record: record['end']):
        if record['result'] in KILLED and not follows_interim_record(entries, record):
            new = [process for process in deaths(entries, record) if id(process) not in recorded]
            first = min(new, key=lambda process: process['end'], default=None)
            recorded.add(id(first))
            yield record, first


def records_without_death(entries):
    """Every record of a kill matches the exit of a process."""
    for record, process in recorded_deaths(entries):
        if not process and not died_before_exec(entries, record):
            yield record, 'another record already covers this exit' if deaths(entries, record) else 'no QEMU exited at that time'


def ends_earlier_start(entries, record, process):
    """Whether the record is of an "off", and the start of the process had been asked for before it, by a request or an administrator."""
    if record['action'] != 'off':
        return False
    return any(op['begin'] <= record['begin'] and overlaps(op, process['begin'])
               for op in of(entries, 'operation', guest=record['guest'], name='start')) or \
        any(other['action'] in ('on', 'reboot') and other['result'] in MAY_HAVE_STARTED and other['begin'] <= record['begin'] and
            process in starts(entries, other) + held_restart(entries, other)
            for other in of(entries, 'record', guest=record['guest'], host=record['host']))


def proves_nothing(entries, record, process):
    """Whether this boot does not show that the guest was off: another host may have run it, and it is not the restart of an earlier reboot."""
    return is_shared_among_independent(entries, process['guest']) and \
        not any(reboot['begin'] < record['begin'] - SAME_REQUEST and process in starts(entries, reboot)
                for reboot in of(entries, 'record', guest=process['guest'], host=process['host'], action='reboot', result='rebooted'))


def deaths_of_next_runs(entries):
    """A request applies only to the instance that was running when it was received. An "off" also ends the starts accepted before it, and
    any fence ends a later boot that proves nothing."""
    for record, process in recorded_deaths(entries):
        if process and not process['incoming'] and process['begin'] > record['begin'] + PRECISION and \
                not ends_earlier_start(entries, record, process) and not proves_nothing(entries, record, process):
            yield record, f'the killed instance started {process["begin"] - record["begin"]:.2f} s after the request'


def starts(entries, record):
    """The processes whose start the record may describe. libvirt completes a launch even if the record has ended meanwhile."""
    launches = [launch for launch in of(entries, 'launch', guest=record['guest'], host=record['host'])
                if record['begin'] < launch['begin'] < record['end']]
    return [process for process in of(entries, 'process', guest=record['guest'], host=record['host'], incoming=False)
            if record['begin'] - MARGIN < process['begin'] < record['end'] + MARGIN or
            any(overlaps(launch, process['begin']) for launch in launches)]


def next_process(entries, guest, host, after):
    """A list of one, or an empty one."""
    later = [process for process in of(entries, 'process', guest=guest, host=host) if process['begin'] > after]
    return sorted(later, key=lambda process: process['begin'])[:1]


def held_restart(entries, record):
    """If the record says that the restart is held: the guest's next process on that host, which has no record of its own."""
    return next_process(entries, record['guest'], record['host'], record['end']) if 'restart is held' in record.get('reason', '') else []


def is_cut_before_its_record(entries, request, cut):
    may_be_running = request['host'] in (cut['host'], '*') and request['begin'] < cut['begin'] < request['begin'] + OPERATION_TIMEOUT
    return may_be_running and not any(record['begin'] > request['begin'] - MARGIN and record['end'] < cut['begin'] and not is_interim(record)
                                      for record in of(entries, 'record', guest=request['guest'], host=cut['host'], action='reboot'))


def restarts_across_power_loss(entries):
    """A reboot stores its restart before it records its result. If the host loses power in between, it starts the guest after its boot."""
    for op in of(entries, 'operation', name='cut_power'):
        for request in of(entries, 'request', action='reboot'):
            if is_cut_before_its_record(entries, request, op):
                yield from next_process(entries, request['guest'], op['host'], op['begin'])


def start_is_obstructed(entries, request):
    """Whether libvirt hung or /run was full during the request, on a host where the product was starting the guest. With a full /run, each
    attempt fails before it has executed QEMU."""
    for record in of(entries, 'record', guest=request['guest']):
        if record['action'] in ('on', 'reboot') and record['result'] in MAY_HAVE_STARTED:
            launched = max([record['end']] + [process['begin'] for process in held_restart(entries, record)])
            begin, end = max(record['begin'], request['begin']), min(launched, request['end'])
            if begin <= end and any(op['name'] in (*HANGS_OF_LIBVIRT, 'fill_run') and overlaps(op, begin, end)
                                    for op in of(entries, 'operation', host=record['host'])):
                return True
    return False


def starts_without_record(entries):
    """Every QEMU that the product started has a record."""
    recorded = {id(process) for record in of(entries, 'record') if record['action'] in ('on', 'reboot')
                for process in starts(entries, record) + held_restart(entries, record)}
    recorded.update(map(id, restarts_across_power_loss(entries)))
    recorded.update(id(process) for report in of(entries, 'mistaken-kill')     # the start is repeated
                    for process in next_process(entries, report['guest'], report['host'], report['begin']))
    for process in of(entries, 'process', incoming=False):
        if id(process) not in recorded and not by_others(entries, process, process['begin']):
            yield process, 'started without an audit record'


def was_restored(entries, record):
    """Whether the administrator restored the guest from a file meanwhile, so that it did not need to be started."""
    return any(record['begin'] - MARGIN < process['begin'] < record['end'] + MARGIN and
               any(overlaps(op, process['begin'], process['begin'])
                   for op in of(entries, 'operation', guest=record['guest'], name='restore'))
               for process in of(entries, 'process', guest=record['guest'], host=record['host'], incoming=True))


def was_resumed(entries, record):
    """Whether the record is of an "on" that has resumed the guest from its managed save image."""
    return record['action'] == 'on' and \
        any(record['begin'] - MARGIN < process['begin'] < record['end'] + MARGIN and overlaps(image, process['begin'])
            for process in of(entries, 'process', guest=record['guest'], host=record['host'], incoming=True)
            for image in of(entries, 'image', guest=record['guest'], host=record['host']))


def records_without_start(entries):
    """Every record of a start matches the start of a process."""
    for record in of(entries, 'record'):
        if record['result'] in STARTED and not starts(entries, record) and not was_restored(entries, record) and not was_resumed(entries, record):
            yield record, 'no QEMU started at that time'


def request_of(entries, record):
    """The request that a record describes. Of several identical ones, the one that ended last."""
    requests = [request for request in of(entries, 'request', guest=record['guest'], action=record['action'])
                if request['host'] in ('*', record['host']) and overlaps(request, record['begin'])]
    return max(requests, key=lambda request: request['end'], default=None)


def outlived_executor(entries, record, request):
    """Whether the record is of an operation that was in progress when its executor ended, which failed the request. Only a granted
    operation outlives its executor. It must then be completed, though the requester has seen a failure."""
    return request['begin'] <= record['begin'] and \
        any(op['name'] in ENDING_EXECUTOR and record['begin'] < op['begin'] < request['end'] and record['end'] < op['begin'] + OPERATION_TIMEOUT
            for op in of(entries, 'operation', host=record['host']))


def is_pending(entries, request, moment):
    """Whether the boot of the guest that sent the request is running at that moment, and has run for less than the timeout since."""
    heartbeats = of(entries, 'heartbeat', guest=request['by'])
    tokens = {heartbeat['token'] for heartbeat in heartbeats if overlaps(heartbeat, request['begin'])}
    since = [heartbeat for heartbeat in heartbeats if heartbeat['token'] in tokens and overlaps(heartbeat, request['begin'], moment)]
    return any(overlaps(heartbeat, moment) for heartbeat in since) and \
        sum(min(heartbeat['end'], moment) - max(heartbeat['begin'], request['begin']) for heartbeat in since) < request['timeout']


def is_retransmission(entries, record):
    """Whether the record is of a request whose client was saved before it got the reply. Its agent continues once it is restored."""
    return any(is_pending(entries, request, record['begin'])
               for request in of(entries, 'request', guest=record['guest'], action=record['action'], by=record.get('by', ''), status=None))


def was_still_requested(entries, process, failed):
    """Whether the audit record shows that the kill was due, although the last request, `failed`, had ended."""
    return any(killed is process and process['begin'] < record['begin'] + PRECISION and
               (outlived_executor(entries, record, failed) or is_retransmission(entries, record))
               for record, killed in recorded_deaths(entries))


def was_under_way(entries, process, request):
    """Whether the kill had begun when the request failed, and ended soon. The exit alone does not show that: libvirt can take more than
    MARGIN for it, as when it is finishing a restore of the domain."""
    return process['end'] < request['end'] + SLOW_KILL and \
        any(kill['begin'] < request['end'] + PRECISION for kill in of(entries, 'kill', host=process['host'], pid=process['pid'], end=process['end']))


def was_delayed(entries, process, request):
    """Whether this guest hung, or its host had a fault or a slow hook, between the request and the exit of the process. Or the kill was
    merely slow."""
    faults = [op for op in of(entries, 'operation', guest=process['guest']) if op['name'] in HANGS] + \
        [op for op in of(entries, 'operation', host=process['host']) if op['name'] in DELAYING] + \
        of(entries, 'hook', host=process['host'])
    return any(overlaps(op, request['begin'], process['end']) for op in faults) or was_under_way(entries, process, request)


def late_deaths(entries):
    """A kill that has not begun when the requester gives up is never executed."""
    for record in of(entries, 'record'):
        request = request_of(entries, record) if record['result'] in KILLED else None
        if request and request['status'] and not outlived_executor(entries, record, request):
            first = min(deaths(entries, record), key=lambda process: process['end'], default=None)
            if first and first['end'] > request['end'] + MARGIN and not was_delayed(entries, first, request):
                yield request, f'the guest was killed {first["end"] - request["end"]:.2f} s after the request failed'
