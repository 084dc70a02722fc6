# SPDX-License-Identifier: LGPL-2.1-or-later
"""Determines which requests must succeed, since a product that refuses everything would pass the safety rules. A request is expected to
succeed if its timeout was long enough and the hosts that can execute it were free of faults. It may fail if, as far as the host can know,
the guest is running elsewhere or nowhere. It may also fail where the configuration makes a proof impossible: see obstacle()."""

from identity_rules import is_mistaken
from timeline import has_left, of, overlaps

NEEDED = 5        # seconds without a fault on the host that a request needs
NEEDED_IF_FROZEN = 15      # the same for a guest whose QEMU is frozen: libvirt waits ten seconds for it
REJOINS = 10    # seconds after a fault within which the hosts are in contact again
SETTLED = 0.5   # seconds within which libvirt notices that a QEMU has started or exited
DECLARES = 3    # seconds within which the peers know of a new member
TERMINATING = 'power_off', 'crash', 'save', 'stuck_save', 'shutdown', 'migrate', 'revert'
CUTS = 'cut_cable', 'isolate_host', 'lose_host', 'fence_host', 'maintain_host'
POWER_LOSSES = 'cut_power', 'lose_host', 'fence_host'
STOPS = 'freeze', 'deadlock', 'stuck_backup', 'stuck_snapshot', 'stuck_save', 'suspend'
STARTS = 'start', 'start_elsewhere'
RENAMING = 'rename', 'change_uuid', 'undefine'


def succeeded(request):
    return request['status'] == 0 or (request['action'] == 'status' and request['status'] == 2)


def was_frozen(entries, request):
    return any(overlaps(op, request['begin'], request['end']) for op in of(entries, 'operation', guest=request['guest'], name='freeze'))


def had_time(entries, request, host):
    """Whether the host was free of faults for long enough before the request's deadline."""
    deadline, needed = request['begin'] + request['timeout'], NEEDED_IF_FROZEN if was_frozen(entries, request) else NEEDED
    return request['timeout'] >= needed and not any(overlaps(op, deadline - needed, deadline) for op in of(entries, 'operation', host=host))


def ended_by_others(entries, process):
    """Whether an admin operation terminated the process."""
    return process['end'] and any(op['name'].startswith(TERMINATING) and overlaps(op, process['end'] - SETTLED, process['end'] + SETTLED)
                                  for op in of(entries, 'operation', guest=process['guest']))


def stayed(entries, request, host):
    """Whether the guest was on the host from before the request until the reply, or until the product killed it."""
    for process in of(entries, 'process', guest=request['guest'], host=host):
        if process['begin'] < request['begin'] - SETTLED and (not process['end'] or process['end'] > request['begin']):
            arriving = process['incoming'] and any(overlaps(op, request['begin'] - SETTLED, request['end'])
                                                   for op in of(entries, 'operation', guest=request['guest']))
            gone = process['end'] and process['end'] < request['end'] and \
                (request['action'] in ('on', 'status') or ended_by_others(entries, process))
            return not arriving and not gone
    return False


def is_alone(entries, request, host):
    """Whether only this host has an instance. After a failed migration two hosts have a QEMU of the guest, and neither knows which is
    running. That stays so after one of them exits, because the other remains paused."""
    begin, end = request['begin'], request['end']
    copies = [process for process in of(entries, 'process', guest=request['guest']) if overlaps(process, begin, end)]
    stopped = [op for name in STOPS for op in of(entries, 'operation', guest=request['guest'], name=name) if overlaps(op, begin, end)]
    counts = any(overlaps(heartbeat, begin, end) for heartbeat in of(entries, 'heartbeat', guest=request['guest']))
    return all(copy['host'] == host and (counts or stopped or not has_left(entries, copy, begin)) for copy in copies)


def was_reachable(entries, request, host):
    """While a host cannot receive a multicast request, another host may reply that it has no such guest. An agent that has the host's
    address gives up connecting after some seconds, so that request needs the cable at some time."""
    cuts = [op for op in of(entries, 'operation', host=host) if op['name'] in CUTS and overlaps(op, request['begin'], request['end'])]
    if request['host'] == '*':
        return not cuts
    return 'by' in request or not any(overlaps(op, request['begin'], request['begin'] + SETTLED) and
                                      overlaps(op, request['end'] - SETTLED, request['end']) for op in cuts)


def is_known(entries, request):
    """Whether libvirt knew the guest by its name throughout the request."""
    return not any(op['name'] in RENAMING and overlaps(op, request['begin'], request['end'])
                   for op in of(entries, 'operation', guest=request['guest']))


def is_defined(entries, request):
    """The guest is redefined at every start. If a power cut interrupts that, libvirt no longer knows the guest."""
    starts = [op for op in of(entries, 'operation', guest=request['guest'])
              if op['name'] in STARTS and op['end'] and op['end'] < request['begin']]
    return not starts or starts[-1]['status'] == 0 or starts[-1]['output'].startswith('error:')


def has_duplicate_name(entries, request):
    """Has libvirt reported a second active domain of this name? One whose start was interrupted stays "paused" without a process, until its
    host reboots. The name is ambiguous from the moment that the guest gets a new UUID, which can be before the report."""
    ops = of(entries, 'operation', guest=request['guest'])
    uuids = [op for op in ops if op['name'] == 'change_uuid']
    retired = any(op['end'] < request['begin'] for op in uuids)
    current_or_later = [op['output'] for op in uuids if op['end'] < request['begin']][-1:] + \
        [op['output'] for op in uuids if op['end'] >= request['begin']]
    for report in (op for op in ops if 'already exists with uuid' in op.get('output', '')):
        if report['end'] < request['begin']:
            if not any(overlaps(op, report['end'], request['begin']) for op in of(entries, 'operation') if op['name'] in POWER_LOSSES):
                return True
        elif retired and not any(uuid in report['output'] for uuid in current_or_later):
            return True
    return False


def lost_power(entries, request, host):
    """The evidence that the host has terminated the guest is then lost, and other hosts may have started the guest."""
    return any(overlaps(op, request['begin'], request['end']) for op in of(entries, 'operation', host=host) if op['name'] in POWER_LOSSES)


def client_was_alive(entries, request):
    """Whether the client was undisturbed until it got the reply. Only in-guest clients can be disturbed."""
    return request['status'] is not None and \
        not any(overlaps(op, request['begin'] - SETTLED, request['end']) for op in of(entries, 'operation', guest=request.get('by', '')))


def started_again(entries, request):
    """Over a channel, our agent verifies "off" with a status request, and fails if the guest has been started again."""
    return 'by' in request and request['action'] == 'off' and \
        any(request['begin'] < process['begin'] < request['end'] for process in of(entries, 'process', guest=request['guest']))


def crossed_save_without_libvirt(entries, request):
    """The host has killed the guest by signals, and a save or migration had really begun by then. Only libvirt knows how far that came."""
    return any(overlaps(record, request['begin'], request['end']) and overlaps(op, record['begin'], record['end'])
               for record in of(entries, 'record', guest=request['guest']) if record.get('reason', '').startswith('Ended here without libvirt')
               for op in of(entries, 'operation', guest=request['guest']) if op['name'].startswith(('save', 'stuck_save', 'migrate')))


def was_member(entries, guest, host, begin, end):
    return any(entry['begin'] <= begin and (entry['end'] is None or end <= entry['end']) for entry in of(entries, 'member', guest=guest, host=host))


def is_covered(entries, down, guest):
    """Whether the evidence covers a temporary guest: the host had it as a member when it left, or the operator has promised to keep the
    host off since the guest became a member on the peers."""
    members = [entry for entry in of(entries, 'member', guest=guest) if overlaps(entry, down['begin']) and entry['host'] != down['host']]
    left = down.get('left', down['begin'])
    return was_member(entries, guest, down['host'], left - DECLARES, left) or bool(members and 'ten minutes' in down.get('output', ''))


def obstacle(entries, run_info, request):
    """Why the configuration may make the request unprovable, or None. Standing guests are members on all hosts."""
    begin, end, guest = request['begin'], request['end'], request['guest']
    if of(entries, 'unrelated', guest=guest):
        return 'the guest is in no group'
    if any(overlaps(entry, begin - REJOINS, end) for entry in of(entries, 'disagreement')):
        return 'two hosts count different sets of hosts'
    if guest in run_info['homes']:
        return None
    down = [entry for entry in of(entries, 'down') if overlaps(entry, begin, end)]
    if not all(was_member(entries, guest, host, begin - SETTLED, end) for host in set(run_info['hosts']) - {entry['host'] for entry in down}):
        return 'the guest is not the same member on all hosts'
    if not all(is_covered(entries, entry, guest) for entry in down):
        return 'the host that is down has not declared the guest'
    return None


def is_provable_by_peers(entries, run_info, request):
    """Was every host undisturbed or proven down, while nothing else happened to the guest?"""
    begin, end, guest = request['begin'], request['end'], request['guest']
    if run_info['product'] not in ('cluster', 'amqp') or request['timeout'] < NEEDED or request['action'] == 'on' or request['host'] == '*':
        return False
    down = [entry for entry in of(entries, 'down') if entry['begin'] + NEEDED < begin and end < entry['end'] and entry['host'] != request['host']]
    since = min([entry['begin'] for entry in down] + [begin]) - REJOINS
    if len(down) > 1 or any('host' in op and overlaps(op, since, end) and not any(entry['host'] == op['host'] for entry in down)
                            for op in of(entries, 'operation')):
        return False
    ops = [op for op in of(entries, 'operation', guest=guest) if op['begin'] < end]
    runs = [process for process in of(entries, 'process', guest=guest) if overlaps(process, begin, end)]
    if any(overlaps(op, begin - SETTLED, end) for op in ops) or any(not is_alone(entries, request, run['host']) for run in runs):
        return False
    # "status" does not call a guest with a managed save image off, and a transient guest is unknown before its first start.
    saved = request['action'] == 'status' and any(op['name'] in ('save', 'stuck_save') for op in ops)
    return any(run['begin'] < begin for run in runs) or (not runs and not saved and guest not in run_info['transient'])


def expected(entries, run_info):
    """Returns the requests that are expected to succeed."""
    if run_info.get('focus') == 'identity':
        return [request for request in of(entries, 'request') if not is_mistaken(entries, request)]
    found = []
    for request in of(entries, 'request'):
        if not client_was_alive(entries, request) or started_again(entries, request) or has_duplicate_name(entries, request) or \
                crossed_save_without_libvirt(entries, request) or obstacle(entries, run_info, request):
            continue
        if is_known(entries, request) and is_defined(entries, request) and is_provable_by_peers(entries, run_info, request):
            found.append(request)
            continue
        homes = run_info['homes'].get(request['guest']) or run_info['hosts']
        asked = homes if request['host'] == '*' else [request['host']]
        only_here = homes == asked and len(homes) == 1 and request['guest'] not in run_info['transient'] + run_info.get('filed', [])
        if is_known(entries, request) and is_defined(entries, request) and \
                any(had_time(entries, request, host) and was_reachable(entries, request, host) and
                    (only_here or stayed(entries, request, host) and is_alone(entries, request, host) and not lost_power(entries, request, host))
                    for host in asked):
            found.append(request)
    return found
