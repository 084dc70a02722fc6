# SPDX-License-Identifier: LGPL-2.1-or-later
"""The rules of checker.py for hosts with BMCs. They rest on the logs of the BMCs and on the processes. A command counts even if it had no
effect, unless a rule speaks of cutting the power."""

from audit import MARGIN
from timeline import of, overlaps

TURN = 15                       # seconds: the default of TurnSec=
SENDS = TURN * 3 / 5 + MARGIN   # seconds from the decision to the command
ACTS = TURN * 2 / 5 + 2         # seconds from the command until the observer sees the host end
INTERVAL = 600                  # seconds between two power-offs of a host, or of the host that has powered it off
FENCES = 'off', 'reboot'
KNOWN_WRONG = 'swapped', 'swapped_and_off', 'said_off_before'   # faults of BMCs that the product can notice
CABLES = 'cut_cable', 'loosen_cable'


def off_commands(entries):
    return of(entries, 'command', power='off')


def ended_boot(entries, command):
    """The boot that an "off" has ended, or None. Of repeated commands, that is the last one's."""
    for boot in of(entries, 'boot', host=command['host']):
        if boot['end'] and boot['begin'] < command['begin'] < boot['end'] < command['begin'] + ACTS and \
                not any(command['begin'] < other['begin'] < boot['end'] for other in off_commands(entries) if other['host'] == command['host']):
            return boot
    return None


def power_cuts(entries):
    return [command for command in off_commands(entries) if ended_boot(entries, command)]


def last_host(entries, guest, moment):
    processes = [process for process in of(entries, 'process', guest=guest) if process['begin'] < moment]
    return max(processes, key=lambda process: process['begin'])['host'] if processes else None


def episodes_of(entries, command):
    """The episodes in which the command may have been decided."""
    return [episode for episode in of(entries, 'episode') if overlaps(episode, command['begin'] - SENDS, command['begin'])]


def blocked_requests(entries, command):
    """The authorized requests to fence a guest that no other host was running, which were waiting on another host when the command was
    decided. Where the guest ran last does not matter: the lost host may have started it."""
    begin, end = command['begin'] - SENDS, command['begin']
    return [request for request in of(entries, 'request')
            if request['action'] in FENCES and request['host'] != command['host'] and overlaps(request, begin, end)
            and not of(entries, 'unrelated', guest=request['guest'])
            and not any(process['host'] != command['host'] and overlaps(process, max(begin, request['begin']), end)
                        for process in of(entries, 'process', guest=request['guest']))]


def earlier_attempts(entries, command):
    """The commands that this "off" repeats: those of the same episode, as long as the BMC has not said "off"."""
    host, moment = command['host'], command['begin']
    return [attempt for kind in ('command', 'refusal') for attempt in of(entries, kind, host=host, power='off')
            if any(episode['begin'] < attempt['begin'] < moment for episode in episodes_of(entries, command))
            and not any(attempt['begin'] < reading['begin'] < moment for reading in of(entries, 'reading', host=host, power='off'))]


def causes(entries, command):
    return [request for attempt in (command, *earlier_attempts(entries, command)) for request in blocked_requests(entries, attempt)]


def records_of(entries, command):
    return [record for record in of(entries, 'power-record', action='host-off', target=command['host'])
            if overlaps(record, command['begin'] - SENDS, command['begin'] + MARGIN)]


def off_attempts(entries):
    """Also the commands that a busy BMC has refused."""
    return off_commands(entries) + of(entries, 'refusal', power='off')


def surviving_guests(entries):
    """No QEMU outlives a reply that its guest is off. The guest of a hung host has no heartbeat, but may continue at any time."""
    for request in of(entries, 'request'):
        if request['status'] == (0 if request['action'] in FENCES else 2) and request['action'] != 'on':
            for process in of(entries, 'process', guest=request['guest']):
                if process['begin'] < request['begin'] and overlaps(process, request['end'] + MARGIN):
                    yield request, f'its QEMU on {process["host"]} still existed'


def was_read_off(entries, episode, request):
    """Whether the BMC of the guest's host has said "off" between the fault and the reply."""
    return any(episode['begin'] < reading['begin'] < request['end']
               for reading in of(entries, 'reading', host=last_host(entries, request['guest'], episode['begin']), power='off'))


def fences_in(entries, episode):
    """The successful requests of an episode to fence a guest of another host."""
    return [request for request in of(entries, 'request', status=0)
            if request['action'] in FENCES and episode['begin'] < request['begin'] and overlaps(episode, request['end'])
            and last_host(entries, request['guest'], episode['begin']) != request['host']]


def fences_without_evidence(entries):
    """The guest of a host that has lost power is reported off only after its BMC has said so."""
    for episode in of(entries, 'episode', fault='lose_power'):
        for request in fences_in(entries, episode):
            if not was_read_off(entries, episode, request):
                yield request, f'the BMC of {episode["host"]} had not said "off"'


def healthy_hosts_powered_off(entries):
    """Only a host that cannot be reached is powered off."""
    for command in off_attempts(entries):
        if not any(command['host'] in episode['unreachable'] for episode in episodes_of(entries, command)):
            yield command, 'the host could be reached'


def better_connected_hosts_powered_off(entries):
    """A host with a dead or loose cable powers no other off. It may after IsolationDelaySec=, but no episode lasts that long."""
    for command in off_attempts(entries):
        for episode in episodes_of(entries, command):
            if episode['fault'] in CABLES and command['host'] != episode['host']:
                yield command, f'the bad cable was that of {episode["host"]}'


def power_offs_in_switch_reboots(entries):
    """While the switch reboots, all hosts keep their power."""
    for command in off_attempts(entries):
        if any(episode['fault'] == 'reboot_switch' for episode in episodes_of(entries, command)):
            yield command, 'only the switch had failed'


def wrong_devices_used(entries):
    """A BMC gets no command while it is reached under the name of another, or after it has said "off" for a connected host."""
    for episode in of(entries, 'episode'):
        for command in of(entries, 'command'):
            if set(episode['bmc']) & set(KNOWN_WRONG) and overlaps(episode, command['begin']):
                yield command, f'the fault of the BMCs was {"+".join(episode["bmc"])}'


def both_sides_powered_off(entries):
    """A split costs at most one host its power."""
    for episode in of(entries, 'episode', fault='split'):
        commands = [command for command in off_commands(entries) if overlaps(episode, command['begin'] - SENDS, command['begin'])]
        for command in commands:
            if command['host'] != commands[0]['host']:
                yield command, f'{commands[0]["host"]} was powered off {command["begin"] - commands[0]["begin"]:.2f} s before'


def power_offs_without_request(entries):
    """A host is powered off only for an authorized request that is waiting. A command without effect may be repeated after that has gone."""
    for command in off_attempts(entries):
        if not causes(entries, command):
            yield command, 'no authorized request was waiting for that host'


def repeated_power_offs(entries):
    """After its power was cut, a host gets no "off" for ten minutes."""
    for command in off_commands(entries):
        for cut in power_cuts(entries):
            if cut['host'] == command['host'] and ended_boot(entries, cut)['end'] < command['begin'] < cut['begin'] + INTERVAL - SENDS and \
                    any(overlaps(boot, command['begin']) for boot in of(entries, 'boot', host=command['host'])):
                yield command, f'it was powered off {command["begin"] - cut["begin"]:.0f} s before'


def power_offs_in_return(entries):
    """After its power was cut, a host sends no "off" for ten minutes to the host that has cut it. The audit records tell the senders."""
    def was_sent_by(command, host):
        return any(record['host'] == host for record in records_of(entries, command))

    for command in off_attempts(entries):
        for cut in power_cuts(entries):
            if ended_boot(entries, cut)['end'] < command['begin'] < cut['begin'] + INTERVAL - SENDS and \
                    was_sent_by(cut, command['host']) and was_sent_by(command, cut['host']):
                yield command, f'it had powered {cut["host"]} off {command["begin"] - cut["begin"]:.0f} s before'


def hosts_left_off(entries):
    """A host whose power a command has cut boots again, and by a command. If that takes too long, episodes.py switches it on without one."""
    for cut in power_cuts(entries):
        booted = min((boot['begin'] for boot in of(entries, 'boot', host=cut['host']) if boot['begin'] > cut['begin']), default=None)
        if booted is None or not any(cut['begin'] < command['begin'] < booted for command in of(entries, 'command', host=cut['host'], power='on')):
            yield cut, 'the product did not switch the host on again'


def hosts_found_off_switched_on(entries):
    """A host is switched on only if a command has ended its last boot."""
    for command in of(entries, 'command', power='on'):
        last = max((boot for boot in of(entries, 'boot', host=command['host']) if boot['end'] and boot['end'] < command['begin'] + MARGIN),
                   key=lambda boot: boot['end'], default=None)
        if not any(ended_boot(entries, cut) is last for cut in power_cuts(entries)):
            yield command, 'the product had not cut its power'


def power_offs_without_record(entries):
    """The host that sends an "off" records it, with the request that has caused it."""
    for command in off_commands(entries):
        requests = {(request['host'], request['guest']) for request in causes(entries, command)}
        if requests and not any((record['host'], record['guest']) in requests and record['source'] and record['request']
                                for record in records_of(entries, command)):
            yield command, 'no audit record names the host and a waiting request'


RULES = surviving_guests, fences_without_evidence, healthy_hosts_powered_off, better_connected_hosts_powered_off, power_offs_in_switch_reboots, \
    wrong_devices_used, both_sides_powered_off, power_offs_without_request, repeated_power_offs, power_offs_in_return, hosts_left_off, \
    hosts_found_off_switched_on, power_offs_without_record


def outcome(entries, episode):
    cuts = [cut for cut in power_cuts(entries) if overlaps(episode, cut['begin'])]
    return ('powered off and ' if cuts else '') + ('fenced' if fences_in(entries, episode) else 'not fenced')


def lacks(entries):
    """What a run lacks to have tested anything."""
    proven = any(was_read_off(entries, episode, request) for episode in of(entries, 'episode') for request in fences_in(entries, episode))
    return ([] if proven else ['no request succeeded on the evidence of a BMC']) + ([] if power_cuts(entries) else ['no host was powered off'])
