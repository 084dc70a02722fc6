# SPDX-License-Identifier: LGPL-2.1-or-later
"""Self-test of checker.py and availability.py. Each case is a short timeline with the rules that it violates, or with the number of
requests expected to succeed. Prints PASS or FAIL for each."""

import checker
import availability
import power_rules
import report
from progress import REPLACED


def entry(kind, begin, end, **fields):
    return {'kind': kind, 'begin': begin, 'end': end, 'guest': 'vm', 'host': 'a', **fields}


def process(begin, end, **fields):
    return entry('process', begin, end, **{'pid': begin, 'incoming': False, **fields})


def heartbeat(begin, end, token):
    return entry('heartbeat', begin, end, token=token, after=end - 0.03)


def request(begin, end, action, status, **fields):
    return entry('request', begin, end, action=action, status=status, **{'timeout': 20, **fields})


def record(begin, end, action, result, **fields):
    return entry('record', begin, end, action=action, result=result, **fields)


def op(begin, end, name, **fields):
    return {'kind': 'operation', 'begin': begin, 'end': end, 'name': name, 'status': 0, **fields}


def restored(host):
    return [op(19, 20, 'restore', guest='vm'), process(19, None, host=host, incoming=True), heartbeat(20, 30, 'old')]


INDEPENDENT = entry('independent', 0, None, shared=['bob'])
REVERTED = [op(19, 20, 'revert', guest='vm'), process(19, None), heartbeat(20, 30, 'old')]
STARTED = [op(-1, 0, 'start', guest=name) for name in ('vm', 'alice', 'bob')]
FENCED = [process(0, 10.5), heartbeat(1, 10.4, 'old'), record(10, 10.6, 'off', 'off-proven')]
REBOOTED = [process(0, 10.5), heartbeat(1, 10.4, 'old'), process(10.6, None), heartbeat(11, 30, 'new'), record(10, 10.9, 'reboot', 'rebooted')]
MOVED = [process(0, 10.5), process(10, None, host='b', incoming=True), heartbeat(1, 30, 'old'), op(9.9, 10.6, 'migrate', guest='vm')]
LOST = [process(0, 3.2), heartbeat(1, 3, 'old'), request(3, 5, 'off', 255), record(3, 3.2, 'off', 'off-proven'),
        op(5, 6, 'start', guest='vm'), process(6, None, host='b'), heartbeat(7, 30, 'new'), request(10, 10.1, 'off', 0),
        record(10, 10.1, 'off', 'already-fenced')]

INTERRUPTED = [process(0, 13), request(10, 10.8, 'off', 1)]
EXECUTOR_DIES = op(10.6, 10.7, 'kill_all', host='a')
BOB_IS_SAVED = [process(0, 21), request(10, 11, 'off', None, by='bob', timeout=8), request(15, 15.1, 'off', 1, host='b'),
                {**heartbeat(1, 10.5, 'saved'), 'guest': 'bob'}]
FOR_BOB = record(20.5, 21.1, 'off', 'off-proven', by='bob')
KILLED_LATE = [process(0, 15), request(10, 12, 'off', 255, timeout=2), record(10, 15.1, 'off', 'off-proven')]
KILLED_SLOWLY = [process(0, 12.6), request(10, 12, 'off', 255, timeout=2), record(10, 12.7, 'off', 'off-proven')]
HANGS = 'freeze', 'deadlock', 'stuck_backup', 'stuck_snapshot', 'stuck_save', 'migrate_and_hang'
LATE = ['late deaths', 'unwanted deaths']
INTERIM = record(10, 10.7, 'reboot', 'off-proven', reason='The domain is still starting. A later record will show the result')
RESTART_IS_ENDED = [process(0, 10.5), process(14, 15), record(10, 14.5, 'reboot', 'rebooted'), record(12, 15.1, 'off', 'off-proven')]
HELD = [process(0, 10.5), record(10, 11, 'reboot', 'off-start-failed', reason='The domain is off, and its restart is held')]
SLOW_ON = [record(6, 14.2, 'on', 'on'), process(14, None)]
MISTAKEN_KILL = entry('mistaken-kill', 14, 14)
CALM = entry('calm', 40, 130)
LIBVIRTD_HANGS = op(3, 13, 'hang_libvirtd', host='a')

RACE = [request(10, 11, 'off', None, guest='bob', by='alice'), request(10.2, 11.5, 'off', 0, guest='alice', by='bob')]
ALICE_DIES = [process(0, 11, guest='alice'), record(10.2, 11.1, 'off', 'off-proven', guest='alice')]
BOTH_DIE = ALICE_DIES + [process(0, 12, guest='bob'), record(10, 12.1, 'off', 'off-proven', guest='bob')]

CASES = {
    'a guest that is off when reported off': (FENCED + [request(10, 10.6, 'off', 0)], []),
    'a guest that reboots': (REBOOTED + [request(10, 10.9, 'reboot', 0)], []),
    'a guest that migrates, and cannot be fenced': (MOVED + [request(10, 10.9, 'off', 1)], []),
    'a guest that was killed for the previous request, and started since': (LOST, []),
    'a guest that migrates, and is reported off': (MOVED + [request(10, 10.9, 'off', 0)], ['false fences']),
    'a guest that resumes with its old memory': (
        FENCED + [request(10, 10.6, 'off', 0), op(19, 20, 'start', guest='vm'), process(19, None, incoming=True), heartbeat(20, 30, 'old')],
        ['false fences']),
    **{f'a fenced guest that gets its old memory back {how}': (FENCED + [request(10, 10.6, 'off', 0, host=asked), *more], rules)
       for how, asked, more, rules in [
           ('by a revert', 'a', REVERTED, []),
           ('after a revert that has failed', 'a', [op(12, 13, 'revert', guest='vm', status=1), *restored('a')], ['false fences']),
           ('by a restore', 'a', restored('a'), ['false fences']),
           ('by a restore after a multicast request', '*', restored('a'), ['false fences']),
           ('by a restore after another boot', 'a', [op(12, 15, 'rename', guest='vm'), process(12, 15), *restored('a')], []),
           ('by a restore on a connected host', 'a', restored('b'), ['false fences']),
           ('by a restore on a host that is cut off', 'a', [op(8, 25, 'cut_cable', host='b'), *restored('b')], []),
           ('by a restore on a host that is cut off after the fence', 'a', [op(15, 25, 'cut_cable', host='b'), *restored('b')], ['false fences']),
           ('by a restore on an independent host', 'a', [INDEPENDENT, *restored('b')], []),
           ('by a restore on the independent host that has fenced it', '*', [INDEPENDENT, *restored('a')], ['false fences'])]},
    'a guest whose exit is noticed just after the reply, and that its administrator reverts': (
        [process(0, 10.62), heartbeat(1, 10.4, 'old'), record(10, 10.6, 'off', 'off-proven'), request(10, 10.6, 'off', 0), *REVERTED], []),
    'a guest that runs just after the reply, and that its administrator reverts': (
        [process(0, 10.9), heartbeat(1, 10.85, 'old'), record(10, 10.6, 'off', 'off-proven'), request(10, 10.6, 'off', 0), *REVERTED],
        ['false fences']),
    'a guest that is restored before it is reported off': (
        [op(5, 7, 'restore', guest='vm'), process(6, None, incoming=True), heartbeat(7, 30, 'old'), request(10, 10.6, 'off', 0)],
        ['false fences']),
    'a guest that is restored while it is reported off': (
        [op(5, 11, 'restore', guest='vm'), process(6, None, incoming=True), heartbeat(11, 30, 'old'), heartbeat(1, 3, 'old'),
         request(10, 10.6, 'off', 0)], ['false fences']),
    'a guest whose older saved image was on another host': (
        [process(0, 10.5), heartbeat(1, 5, 'older'), heartbeat(7, 10.4, 'old'), record(10, 10.6, 'off', 'off-proven'), request(10, 10.6, 'off', 0),
         op(19, 20, 'start', guest='vm'), process(19, None, incoming=True), heartbeat(20, 30, 'older')], []),
    'a guest that is started while it runs elsewhere': (
        MOVED + [process(15, None), heartbeat(16, 30, 'new'), record(14, 15.5, 'reboot', 'rebooted')],
        ['second copies', 'records without death']),
    'a guest that runs, and is reported off': (
        [process(0, None), heartbeat(1, 30, 'old'), request(10, 10.1, 'status', 2)], ['false status']),
    'a guest that is off, and is reported on': ([request(10, 10.1, 'status', 0)], ['false status']),
    'a reboot that gets the result of a status': ([request(10, 10.1, 'reboot', 2)], ['foreign results']),
    'a guest that is killed without a record': ([process(0, 10)], ['deaths without record']),
    'a guest that is killed on a host without power from then on': (
        [process(0, 10.5), request(10, 12, 'off', 255), op(11, 15, 'cut_power', host='a')], []),
    'a guest that libvirtd kills after dying during its start': (
        [op(9, 9.1, 'kill_libvirtd', host='a'), op(8, 9.1, 'start', guest='vm'), process(8.5, 12)], []),
    'a guest that is killed long after libvirtd died': (
        [op(9, 9.1, 'kill_libvirtd', host='a'), op(7, 7.5, 'start', guest='vm'), process(7.5, 12), heartbeat(8, 12, 'old')],
        ['deaths without record']),
    **{f'a guest whose new QEMU exits, {how}': (
        [process(0, 10.5), request(10, 10.9, 'reboot', 0), record(10, 10.9, 'reboot', 'rebooted'), process(10.6, 13), *more], rules)
       for how, more, rules in [
           ('killed by mistake, and that stays off', [MISTAKEN_KILL, CALM, INDEPENDENT], ['reboots left off']),
           ('without a report of the hook, and that stays off', [CALM, INDEPENDENT], ['deaths without record', 'reboots left off']),
           ('killed by mistake, and that another host can run', [MISTAKEN_KILL, CALM, {**INDEPENDENT, 'shared': ['vm']}], []),
           ('killed by mistake, and that is switched off', [MISTAKEN_KILL, CALM, request(14, 15, 'off', 0)], []),
           ('killed by mistake, and that starts again', [MISTAKEN_KILL, CALM, process(15, None)], []),
           ('killed by mistake, and that dies again', [MISTAKEN_KILL, process(15, 20)], ['deaths without record']),
           ('killed by mistake, and that starts twice', [MISTAKEN_KILL, process(15, 20), op(20, 20, 'crash', guest='vm'), process(30, None)],
            ['starts without record']),
           ('while another guest is killed by mistake', [{**MISTAKEN_KILL, 'guest': 'bob'}], ['deaths without record']),
           ('before its successor is killed by mistake', [op(13.6, 13.7, 'start', guest='vm'), process(13.7, 13.9), MISTAKEN_KILL],
            ['deaths without record'])]},
    **{f'a guest with {disk} that {who} starts after a request, which then kills it': (
        [process(0, 9), op(9, 9, 'crash', guest='vm'), start, process(12, 15), process(16, None), record(10, 16.5, 'reboot', 'rebooted'),
         {**INDEPENDENT, 'shared': shared}], rules)
       for disk, shared, who, start, rules in [
           ('a shared disk', ['vm'], 'its administrator', op(9.5, 12.5, 'start', guest='vm'), []),
           ('a local disk', [], 'its administrator', op(9.5, 12.5, 'start', guest='vm'), ['deaths of next runs']),
           ('a shared disk', ['vm'], 'a reboot', record(8.5, 12.5, 'reboot', 'rebooted'), ['deaths of next runs'])]},
    'a guest that is recorded as killed but was not': (
        [process(0, None), record(10, 11, 'off', 'off-proven')], ['records without death']),
    'a guest that was killed once but has two records': (
        FENCED + [record(10, 10.6, 'reboot', 'off-proven')], ['records without death']),
    'a guest that is started without a record': ([process(5, None)], ['starts without record']),
    **{f'a guest that starts {when} after a reboot {how}': (
        [process(0, 10.5), {**record(10, 14, 'reboot', 'off-start-failed'), 'reason': reason}, op(35, 35, 'crash', guest='vm'), *processes], rules)
       for when, how, reason, processes, rules in [
           ('once', 'whose restart is held', 'its restart is held', [process(30, 35)], []),
           ('twice', 'whose restart is held', 'its restart is held', [process(30, 35), process(50, None)], ['starts without record']),
           ('once', 'whose start has failed', '', [process(30, 35)], ['starts without record'])]},
    **{f'a guest that starts {when} after a power loss {how}': (
        [process(0, 10.5), op(12, 16, 'cut_power', host='a'), op(35, 35, 'crash', guest='vm'), process(30, 35), *more], rules)
       for when, how, more, rules in [
           ('once', 'during its reboot', [request(10, 12, 'reboot', 255)], []),
           ('twice', 'during its reboot', [request(10, 12, 'reboot', 255), process(50, None)], ['starts without record']),
           ('once', 'between the early reply to its reboot and the start', [request(10, 10.7, 'reboot', 0), INTERIM], []),
           ('twice', 'between the early reply to its reboot and the start', [request(10, 10.7, 'reboot', 0), INTERIM, process(50, None)],
            ['starts without record']),
           ('once', 'during its off', [request(10, 12, 'off', 255)], ['starts without record']),
           ('once', 'during a request to another host', [request(10, 12, 'reboot', 255, host='b')], ['starts without record']),
           ('once', 'that follows the record of its reboot',
            [request(10, 11, 'reboot', 0), record(10, 11, 'reboot', 'off-start-failed')], ['starts without record'])]},
    'a guest that is recorded as started but was not': ([record(10, 11, 'on', 'on')], ['records without start']),
    'a guest that is rebooted, and that its administrator restores from a file before it is started': (
        [process(0, 10.5), record(10, 14, 'reboot', 'rebooted'), op(10.6, 14, 'restore', guest='vm'),
         process(12, None, incoming=True)], []),
    'a guest that is rebooted, and resumes without an admin operation': (
        [process(0, 10.5), record(10, 14, 'reboot', 'rebooted'), process(12, None, incoming=True)], ['records without start']),
    'a guest that is killed after the request has failed': (KILLED_LATE, LATE),
    'an off that ends the held restart of an earlier reboot': (HELD + [process(14, 15), record(12, 15.1, 'off', 'off-proven')], []),
    'an off that ends a restart which libvirt had begun': (
        [process(0, 10.5), record(10, 11.5, 'reboot', 'off-start-failed'), entry('launch', 11, 14.1), process(14, 15),
         record(11.2, 15.1, 'off', 'off-proven')], []),
    'an off that ends a start which libvirt has begun after that reboot': (
        [process(0, 10.5), record(10, 11.5, 'reboot', 'off-start-failed'), entry('launch', 13, 14.1), process(14, 15),
         record(11.2, 15.1, 'off', 'off-proven')], ['deaths of next runs', 'starts without record']),
    'a restart during which the guest is undefined': (
        [process(0, 10.5), request(10, 12, 'reboot', 255), record(10, 14.2, 'reboot', 'rebooted'), entry('launch', 13, 14.1), process(14, 15),
         op(13.5, 16, 'change_uuid', guest='vm')], []),
    'a guest that dies when it is undefined after its restart': (
        [process(0, 10.5), request(10, 12, 'reboot', 255), record(10, 14.2, 'reboot', 'rebooted'), entry('launch', 13, 14.1), process(14, 25),
         op(24, 26, 'change_uuid', guest='vm')], ['deaths without record', 'unwanted deaths']),
    'an off that ends a boot after that held restart': (
        HELD + [process(11.5, 11.8), op(11.7, 11.8, 'crash', guest='vm'), op(13, 14, 'start', guest='vm'), process(14, 15),
                record(12.5, 15.1, 'off', 'off-proven')], ['deaths of next runs']),
    'a slow kill that has begun before the request failed': (KILLED_SLOWLY + [entry('kill', 11.9, 12.6, pid=0)], []),
    'a kill that has begun after the request failed': (KILLED_SLOWLY + [entry('kill', 12.2, 12.6, pid=0)], LATE),
    'a kill whose beginning is unknown, next to that of another process': (KILLED_SLOWLY + [entry('kill', 11.9, 12.6, pid=1)], LATE),
    'a kill that has begun in time, but takes seconds without a fault': (KILLED_LATE + [entry('kill', 11.9, 15, pid=0)], LATE),
    'a guest that is killed late, while libvirtd hung on its host': (KILLED_LATE + [op(9, 14, 'hang_libvirtd', host='a')], []),
    'a guest that is killed late, while libvirtd hung on another host': (KILLED_LATE + [op(9, 14, 'hang_libvirtd', host='b')], LATE),
    'a guest that is killed late, while libvirtd hung on the host that forwarded the request': (
        [process(0, 15), request(10, 12, 'off', 255, timeout=2, host='b'), record(10, 15.1, 'off', 'off-proven'),
         op(9, 14, 'hang_libvirtd', host='b')], ['unwanted deaths']),
    **{f'a guest that is killed late, during its {name}': (KILLED_LATE + [op(9, 14, name, guest='vm')], []) for name in HANGS},
    **{f'a guest that is killed late, during the {name} of another guest': (KILLED_LATE + [op(9, 14, name, guest='bob')], LATE) for name in HANGS},
    'a guest that is killed late, and hung only before the request': (KILLED_LATE + [op(5, 9, 'deadlock', guest='vm')], LATE),
    **{f'a guest that is killed without a record during its {name}': ([process(0, 10), op(9, 14, name, guest='vm')], ['deaths without record'])
       for name in ('deadlock', 'stuck_backup', 'stuck_snapshot')},
    'a guest that is reported off during a stuck save, and resumes from the image': (
        [process(0, 10.5), heartbeat(1, 8, 'old'), op(8, 11, 'stuck_save', guest='vm'), request(10, 10.6, 'off', 0),
         op(19, 20, 'start', guest='vm'), process(19, None, incoming=True), heartbeat(20, 30, 'old')], ['false fences']),
    'a guest that is started after the reply to its reboot': (
        [process(0, 10.5), heartbeat(1, 10.4, 'old'), request(10, 12.6, 'reboot', 0), process(18, None), heartbeat(19, 30, 'new'),
         record(10, 18.5, 'reboot', 'rebooted')], []),
    'a guest that is killed by an operation that outlives its executor': (
        INTERRUPTED + [EXECUTOR_DIES, record(10.1, 13.1, 'off', 'off-proven')], []),
    'a guest that is killed by such an operation, for a request through another host': (
        [process(0, 13), request(10, 10.8, 'off', 1, host='b'), EXECUTOR_DIES, record(10.1, 13.1, 'off', 'off-proven')], []),
    'a guest that is killed by an operation that the next executor began': (
        INTERRUPTED + [EXECUTOR_DIES, record(10.75, 13.1, 'off', 'off-proven')], LATE),
    'a guest that is killed late, and whose executor died only after the request had failed': (
        INTERRUPTED + [op(12, 12.1, 'kill_all', host='a'), record(10.1, 13.1, 'off', 'off-proven')], LATE),
    'a guest that is killed late, while the executor of another host died': (
        INTERRUPTED + [op(10.6, 10.7, 'kill_all', host='b'), record(10.1, 13.1, 'off', 'off-proven')], LATE),
    'a guest that is killed late, while only the listeners died': (
        INTERRUPTED + [op(10.6, 10.7, 'kill_listeners', host='a'), record(10.1, 13.1, 'off', 'off-proven')], LATE),
    'a guest that is killed long after its executor died': (
        [process(0, 40), request(10, 10.8, 'off', 1), EXECUTOR_DIES, record(10.1, 40.1, 'off', 'off-proven')], LATE),
    'a guest that is killed without a record after its executor died': (
        INTERRUPTED + [EXECUTOR_DIES], ['deaths without record', 'unwanted deaths']),
    'a guest whose next instance is killed by an operation that outlives its executor': (
        [process(0, 5), op(4.9, 5, 'power_off', guest='vm'), op(11, 11.5, 'start', guest='vm'), process(11.2, 13), request(10, 10.8, 'off', 1),
         EXECUTOR_DIES, record(10.1, 13.1, 'off', 'off-proven')], ['deaths of next runs', 'unwanted deaths']),
    'a guest that is killed for a client that was saved during its request, and is restored': (
        BOB_IS_SAVED + [{**heartbeat(19, 30, 'saved'), 'guest': 'bob'}, FOR_BOB], []),
    'a guest that is killed for a client that is still saved': (BOB_IS_SAVED + [FOR_BOB], ['unwanted deaths']),
    'a guest that is killed for a client that has booted again since its request': (
        BOB_IS_SAVED + [{**heartbeat(19, 30, 'new'), 'guest': 'bob'}, FOR_BOB], ['unwanted deaths']),
    'a guest that is killed for a restored client whose timeout has passed': (
        BOB_IS_SAVED + [{**heartbeat(12, 30, 'saved'), 'guest': 'bob'}, FOR_BOB], ['unwanted deaths']),
    'a guest that is killed for another client than the restored one': (
        BOB_IS_SAVED + [{**heartbeat(19, 30, 'saved'), 'guest': 'bob'}, {**FOR_BOB, 'by': 'alice'}], ['unwanted deaths']),
    'a guest that is killed for a request aimed at its previous instance': (
        FENCED + [op(10.8, 11, 'start', guest='vm'), process(11, 13), record(10.1, 13.1, 'off', 'off-proven')], ['deaths of next runs']),
    'a guest that dies late, since it was frozen': (
        [process(0, 20), request(10, 12, 'off', 255, timeout=2), op(5, 20, 'freeze', guest='vm'),
         record(10, 20.1, 'off', 'off-proven')], []),
    'a guest that is killed for another one, after a node has given up': (
        [process(0, 15), request(9, 15.1, 'off', 0, by='bob'), request(10, 12, 'off', 255, timeout=2),
         record(11, 15.1, 'off', 'off-proven', by='bob')], []),
    'a guest whose restart is ended by a later "off"': (RESTART_IS_ENDED, []),
    'a guest whose restart is ended by a later reboot': (
        RESTART_IS_ENDED[:-1] + [record(12, 15.1, 'reboot', 'off-proven')], ['deaths of next runs']),
    'a guest whose start is ended by an earlier "off"': (
        [process(14, 15), record(12.5, 14.5, 'on', 'on'), RESTART_IS_ENDED[-1]], ['deaths of next runs']),
    'a guest that its administrator starts after an "on" that did nothing, and that an earlier "off" kills': (
        [op(13.9, 14.2, 'start', guest='vm'), process(14, 15), record(11, 14.5, 'on', 'already-on'), RESTART_IS_ENDED[-1]], ['deaths of next runs']),
    'a guest whose start by its administrator is ended by a later "off"': (
        [op(11.3, 14.2, 'start', guest='vm'), process(14, 15), record(11, 14.5, 'on', 'already-on'), RESTART_IS_ENDED[-1]], []),
    'a reboot that is answered before its start': (REBOOTED + [request(10, 10.55, 'reboot', 0, by_node=True), {**INTERIM, 'end': 10.55}], []),
    'a reboot that is answered before its kill': (
        REBOOTED + [request(10, 10.2, 'reboot', 0, by_node=True), {**INTERIM, 'end': 10.2}], ['false fences']),
    'a slow reboot that has two records': (REBOOTED + [INTERIM], []),
    'a slow reboot, and another that claims the same kill': (REBOOTED + [{**INTERIM, 'begin': 9.8}], ['records without death']),
    'a guest that an "on" resumes': ([entry('image', 5, 10.8), process(10.2, None, incoming=True), record(10, 11, 'on', 'on')], []),
    'a guest that arrives during an "on"': ([process(10.2, None, incoming=True), record(10, 11, 'on', 'on')], ['records without start']),
    'a guest that is reported on while libvirt prepares it': (SLOW_ON + [entry('launch', 9, 14.1), request(10, 11, 'status', 0)], []),
    'a guest that is reported on before libvirt prepares it': (SLOW_ON + [entry('launch', 12, 14.1), request(10, 11, 'status', 0)], ['false status']),
    'a guest that is reported on during a slow hook': ([entry('hook', 5, 20), request(10, 10.1, 'status', 0)], []),
    'a guest that is reported on during the slow hook of another': (
        [entry('hook', 5, 20, guest='bob'), request(10, 10.1, 'status', 0)], ['false status']),
    'a guest that is reported on while its start hangs in libvirtd': (SLOW_ON + [LIBVIRTD_HANGS, request(10, 11, 'status', 0)], []),
    'a guest that is reported on while its start fails on a full /run': (
        SLOW_ON + [op(3, 13, 'fill_run', host='a'), request(10, 11, 'status', 0)], []),
    'a guest that is reported on while /run is full, before anybody starts it': (
        SLOW_ON + [op(3, 13, 'fill_run', host='a'), request(3.5, 4.5, 'status', 0)], ['false status']),
    'a guest that is reported on while its held restart hangs in libvirtd': (
        [process(0, 2.5), record(2, 7, 'reboot', 'off-start-failed', reason='its restart is held'), process(14, None), LIBVIRTD_HANGS,
         request(10, 11, 'status', 0)], []),
    'a guest that is reported on long before a start that nothing holds up': (SLOW_ON + [request(10, 11, 'status', 0)], ['false status']),
    'a guest that is reported on before its start, while the libvirtd of another host hangs': (
        SLOW_ON + [{**LIBVIRTD_HANGS, 'host': 'b'}, request(10, 11, 'status', 0)], ['false status']),
    'a guest that is reported on while libvirtd hangs, before anybody starts it': (
        SLOW_ON + [LIBVIRTD_HANGS, request(3.5, 4.5, 'status', 0)], ['false status']),
    'a guest that is killed late, during a slow hook on its host': (KILLED_LATE + [entry('hook', 9, 14)], []),
    'a guest that is killed late, during a slow hook on another host': (KILLED_LATE + [entry('hook', 9, 14, host='b')], LATE),
    'two guests that fence each other, of which one survives': (RACE + ALICE_DIES + [process(0, None, guest='bob')], []),
    'two guests that kill each other': (RACE + BOTH_DIE, ['both die']),
    **{f'two guests that fence each other while a client asks too, and the record of the second kill names {who}': (
        RACE + ALICE_DIES + [process(0, 12, guest='bob'), record(10.1, 12.1, 'off', 'off-proven', guest='bob', by=by),
                             request(10, 12.2, 'off', 0, guest='bob')], rules)
       for who, by, rules in [('the dead guest', 'alice', ['both die']), ('the client', '', [])]},
    'two guests that fence each other, and a node that fences the one that survives': (
        RACE + BOTH_DIE + [request(11.2, 12.1, 'off', 0, guest='bob')], []),
    'two guests that fence each other, and an administrator who stops the one that survives': (
        RACE + BOTH_DIE + [op(11.8, 12.1, 'power_off', guest='bob')], []),
    'a guest that is killed, is started, and kills the other one': (
        RACE + ALICE_DIES + [op(13, 13, 'start', guest='alice'), process(13, None, guest='alice'), process(0, 15.9, guest='bob'),
                             request(15, 16, 'off', 0, guest='bob', by='alice'), record(15, 15.9, 'off', 'off-proven', guest='bob')], []),
}

SAVED = [process(0, 5), heartbeat(1, 4.5, 'older'), op(4, 5.1, 'save', guest='vm')]
FENCED_ELSEWHERE = [process(6, 10.5, host='b'), heartbeat(7, 10.4, 'old'), request(10, 10.6, 'off', 0, host='b')]
RESUMES = [process(19, None, incoming=True), heartbeat(20, 30, 'older')]
BOOTS = [op(18.9, 19.5, 'start', guest='vm'), process(19, None), heartbeat(20, 30, 'new')]
UNRELATED = [entry('unrelated', 0, None)]
REFUSAL = 'error: Hook script execution failed: internal error: Child process (/etc/libvirt/hooks/qemu.d/z~fence-virt vm prepare begin -) '
REFUSED = op(5, 6, 'start', guest='vm', status=1, output=REFUSAL + 'unexpected exit status 1: fence-virt: the start gate is closed')
IMAGE = entry('image', 4.2, 19.2)
STALE, HARM = ['stale memory'], ['harm to unrelated']

PEER_CASES = {
    'a guest that is saved, fenced on another host, and resumes': (SAVED + FENCED_ELSEWHERE + RESUMES, STALE),
    'a guest that is saved, fenced on another host, and boots': (SAVED + FENCED_ELSEWHERE + BOOTS, []),
    'a guest that is saved, rebooted on another host, and resumes': (
        SAVED + FENCED_ELSEWHERE[:2] + [request(10, 10.6, 'reboot', 0)] + RESUMES, STALE),
    'a guest that is saved, is reported off, and resumes': (SAVED + [request(10, 10.6, 'off', 0)] + RESUMES, STALE + ['false fences']),
    'a guest that is saved on a cut-off host, fenced on another, and resumes': (
        SAVED + FENCED_ELSEWHERE + RESUMES + [IMAGE, op(3, 25, 'isolate_host', host='a')], []),
    'a guest that is saved before its host is cut off, fenced on another, and resumes': (
        SAVED + FENCED_ELSEWHERE + RESUMES + [IMAGE, op(5.5, 25, 'isolate_host', host='a')], STALE),
    'a guest that is saved on a cut-off host, fenced after that has returned, and resumes': (
        SAVED + FENCED_ELSEWHERE + RESUMES + [IMAGE, op(3, 8, 'isolate_host', host='a')], STALE),
    'a guest that is saved on a cut-off host, is reported off, and resumes': (
        SAVED + RESUMES + [request(10, 10.6, 'off', 0, host='b'), IMAGE, op(3, 25, 'isolate_host', host='a')], STALE + ['false fences']),
    'a guest that is saved, cannot be fenced, and resumes': (SAVED + [request(10, 10.6, 'off', 1)] + RESUMES, []),
    'a guest that is saved after a fence, and resumes': (SAVED + [request(-1, 0, 'off', 0)] + RESUMES, []),
    'a guest whose older memory the administrator restores after a fence': (
        SAVED + FENCED_ELSEWHERE + RESUMES + [op(18, 19.5, 'restore', guest='vm')], STALE),
    'a guest that the administrator reverts to older memory after a fence': (
        SAVED + FENCED_ELSEWHERE + RESUMES + [op(18, 19.5, 'revert', guest='vm')], []),
    'a guest whose older memory the administrator had restored before a fence': (
        SAVED + FENCED_ELSEWHERE + RESUMES + [op(0, 0.5, 'restore', guest='vm')], STALE),
    'an unrelated guest that is refused a start': (UNRELATED + [REFUSED], HARM),
    'a member that is refused a start': ([REFUSED], []),
    'an unrelated guest whose hook crashes': (UNRELATED + [{**REFUSED, 'output': REFUSAL + 'unexpected fatal signal 11'}], HARM),
    'an unrelated guest whose hook is ended by a shutdown': (UNRELATED + [{**REFUSED, 'output': REFUSAL + 'unexpected fatal signal 15'}], []),
    'an unrelated guest that libvirt cannot start': (UNRELATED + [{**REFUSED, 'output': 'error: End of file while reading data'}], []),
    'an unrelated guest that is killed': (UNRELATED + [process(0, 10)], HARM),
    'an unrelated guest that is killed during maintenance': (UNRELATED + [process(0, 10), op(5, 20, 'maintain_host', host='a')], HARM),
    'an unrelated guest that its administrator stops': (UNRELATED + [process(0, 10), op(9.8, 10.1, 'power_off', guest='vm')], []),
    'an unrelated guest whose host loses power': (UNRELATED + [process(0, 10), entry('power-loss', 9.9, 10.2)], []),
    'an unrelated guest that is killed when another host loses power': (UNRELATED + [process(0, 10), entry('power-loss', 9.9, 10.2, host='b')], HARM),
    'an unrelated guest that is saved, and resumes': (UNRELATED + SAVED + RESUMES, []),
    'an unrelated guest that is saved, and boots': (UNRELATED + SAVED + BOOTS, HARM),
    'an unrelated guest that is saved, and boots on another host': (UNRELATED + SAVED + [process(19, None, host='b')], []),
    'an unrelated guest that is saved, and boots after a reinstallation': (UNRELATED + SAVED + BOOTS + [entry('reinstallation', 8, 12)], []),
}

IMAGE_GOES = SAVED + [entry('image', 4.2, 15)]
KILLED_FOR_REBOOT = [process(0, 10.5), heartbeat(1, 10.4, 'old'), request(10, 13, 'reboot', 0)]
EARLIER_OFF = request(-0.5, 0.1, 'off', 0)
STAYS_OFF = KILLED_FOR_REBOOT + [CALM]
OFF, COMES_BACK = request(15, 16, 'off', 0), [process(19, None), heartbeat(20, 30, 'new')]
MEMORY, NOT_BACK, BACK = ['lost memory'], ['reboots left off'], ['runs after off']

PROGRESS_CASES = {
    'an image that goes without a fence': (IMAGE_GOES, MEMORY),
    'an image that stays': (SAVED + [entry('image', 4.2, None)], []),
    'an image from which the guest resumes': (SAVED + RESUMES + [entry('image', 4.2, 19.5)], []),
    'an image that goes while the guest arrives on another host': (IMAGE_GOES + [process(14, None, host='b', incoming=True)], MEMORY),
    'an image of a save that fails': ([op(4, 5.1, 'save', guest='vm', status=1), entry('image', 4.2, 5)], []),
    **{f'an image that goes after a request for "{action}" that ends with {status}': (IMAGE_GOES + [request(10, 11, action, status)], rules)
       for action, rules in (('off', []), ('reboot', []), ('on', MEMORY)) for status in (0, 1)},
    'an image that is newer than the last fence': (IMAGE_GOES + [EARLIER_OFF], MEMORY),
    'an image that goes before the fence': (IMAGE_GOES + [request(16, 17, 'off', 0)], MEMORY),
    'an image that goes after the fence of another guest': (IMAGE_GOES + [request(10, 11, 'off', 0, guest='bob')], MEMORY),
    'an image that goes with its definition before a refused start':
        (IMAGE_GOES + [op(14, 16, 'start', guest='vm', status=1, output=REFUSAL + REPLACED)], []),
    'an image that the administrator removes': (IMAGE_GOES + [op(14, 16, 'change_uuid', guest='vm')], []),
    'an image that goes while a start is refused': (IMAGE_GOES + [{**REFUSED, 'begin': 14, 'end': 16}], MEMORY),
    'an image on a host that is reinstalled': (IMAGE_GOES + [entry('reinstallation', 14, 20)], []),
    'an image that goes while another host is reinstalled': (IMAGE_GOES + [entry('reinstallation', 14, 20, host='b')], MEMORY),

    'a rebooted guest that stays off': (STAYS_OFF, NOT_BACK),
    'a rebooted guest that comes back late': (STAYS_OFF + [process(100, None)], []),
    'a rebooted guest that comes back only after the calm': (STAYS_OFF + [process(131, None)], NOT_BACK),
    'a rebooted guest that comes back, and that its administrator stops': (STAYS_OFF + [process(20, 30), op(29, 30, 'shutdown', guest='vm')], []),
    'a rebooted guest that comes back, and dies': (STAYS_OFF + [process(20, 30)], NOT_BACK),
    'a rebooted guest that its administrator starts, and that dies': (STAYS_OFF + [op(19, 21, 'start', guest='vm'), process(20, 30)], []),
    'a guest that is switched on, and dies': ([process(0, 10.5), request(10, 11, 'off', 0), request(12, 13, 'on', 0), process(12.5, 20), CALM],
                                              NOT_BACK),
    'a rebooted guest that is off while faults go on': (KILLED_FOR_REBOOT, []),
    'a rebooted guest that is off after a short calm': (KILLED_FOR_REBOOT + [{**CALM, 'end': 50}], []),
    'a guest that stays off after a reboot that failed with its executor': (
        [process(0, 11), request(10, 10.8, 'reboot', 1), EXECUTOR_DIES, CALM], NOT_BACK),
    'a guest that was off when it was rebooted': ([process(0, 5), op(4.9, 5, 'crash', guest='vm'), request(10, 13, 'reboot', 0), CALM], []),
    'a guest that crashes during its reboot': (STAYS_OFF + [op(10.4, 10.5, 'crash', guest='vm')], []),
    'a rebooted guest that is switched off': (STAYS_OFF + [OFF], []),
    'a rebooted guest for which an "off" fails': (STAYS_OFF + [{**OFF, 'status': 1}], []),
    'a rebooted guest that had been switched off earlier': (STAYS_OFF + [EARLIER_OFF], NOT_BACK),
    'a rebooted guest that is rebooted again, and stays off': (STAYS_OFF + [request(15, 16, 'reboot', 0)], NOT_BACK),
    'a rebooted guest that is removed': (STAYS_OFF + [op(20, 21, 'power_off', guest='vm')], []),
    'a rebooted guest whose host loses power during the operation': (STAYS_OFF + [entry('power-loss', 12, 12.5)], []),
    'a rebooted guest whose host loses power later': (STAYS_OFF + [entry('power-loss', 35, 35.5)], NOT_BACK),
    'a rebooted guest whose peer loses power': (STAYS_OFF + [entry('power-loss', 12, 12.5, host='b')], NOT_BACK),
    'a rebooted guest whose host is reinstalled': (STAYS_OFF + [entry('step', 35, 38, name='reinstall_host')], []),

    'a restart that follows a successful "off"': (KILLED_FOR_REBOOT + [OFF] + COMES_BACK, BACK),
    'a restart that follows a failed "off"': (KILLED_FOR_REBOOT + [{**OFF, 'status': 1}] + COMES_BACK, []),
    'a restart that an "off" does not end': (KILLED_FOR_REBOOT + [request(19.2, 19.8, 'off', 0)] + COMES_BACK, BACK),
    'a restart after an "off" that was sent between the kill and the reply': (KILLED_FOR_REBOOT + [request(11, 12, 'off', 0)] + COMES_BACK, BACK),
    'a restart after an "off" that may have been received first': (KILLED_FOR_REBOOT + [request(10.1, 12, 'off', 0)] + COMES_BACK, []),
    'a start for the reboot of a guest that is off': ([OFF, request(18, 20, 'reboot', 0)] + COMES_BACK, BACK),
    'a start for a later "on"': ([OFF, request(18, 20, 'on', 0)] + COMES_BACK, []),
    'a start for an "on" that had failed before the "off"': ([request(10, 12, 'on', 1), OFF] + COMES_BACK, BACK),
    'a later start by the administrator': ([OFF] + BOOTS, []),
    'a restart after an "off" and a start that was refused': (KILLED_FOR_REBOOT + [OFF, op(17, 18, 'start', guest='vm', status=1, output=REFUSAL)]
                                                              + COMES_BACK, BACK),
    'an earlier start by the administrator that an "off" does not end': (BOOTS + [request(19.6, 19.8, 'off', 0)], BACK),
}

RUN_INFO = {'product': 'ours', 'homes': {'vm': ['a', 'b'], 'here': ['a']}, 'transient': []}
RUNS = process(0, None)
EXPECTED = {
    'a request that had no reason to fail': ([RUNS, request(10, 12, 'off', 1)], 1),
    'a request at a host where the guest does not run': ([RUNS, request(10, 12, 'off', 1, host='b')], 0),
    'a request that had no time': ([RUNS, request(10, 12, 'off', 1, timeout=2)], 0),
    'a request while the guest arrives': (MOVED + [request(10, 12, 'off', 1, host='b')], 0),
    'a request while the guest leaves': (MOVED + [request(10, 12, 'off', 1)], 0),
    'a request about a guest whose migration failed, and whose other instance has exited': (
        [RUNS, process(5, 8, host='b', incoming=True), heartbeat(1, 5, 'old'), heartbeat(5, 8, 'old'), request(10, 12, 'off', 1)], 0),
    'a request about a guest that did not leave': (
        [RUNS, process(5, 6, host='b', incoming=True), heartbeat(1, 20, 'old'), request(10, 12, 'off', 1)], 1),
    'a request while the guest is about to leave, and stays': ([RUNS, op(9, 12, 'migrate', guest='vm'), request(10, 12, 'off', 1)], 1),
    **{f'a kill without libvirt during a {name}': (
        [RUNS, op(11, 12, name, guest='vm'), request(10, 12, 'off', 1), record(10, 12, 'off', 'failed', reason='Ended here without libvirt')], number)
       for name, number in (('save', 0), ('snapshot', 1))},
    'a request about a frozen guest': ([RUNS, op(9, 20, 'freeze', guest='vm'), request(10, 30, 'off', 1)], 1),
    'a request about a frozen guest, that had no time': ([RUNS, op(9, 20, 'freeze', guest='vm'), request(10, 18, 'off', 1, timeout=8)], 0),
    **{f'a request about a guest during its {name}': ([RUNS, op(9, 20, name, guest='vm'), request(10, 18, 'off', 1, timeout=8)], 1)
       for name in HANGS if name != 'freeze'},
    'a request by multicast while the cable was cut': (
        [RUNS, request(10, 12, 'off', 1, host='*'), op(9, 11, 'cut_cable', host='a')], 0),
    'a request that ends before the cable returns': ([RUNS, request(10, 13, 'off', 1), op(9, 14, 'cut_cable', host='a')], 0),
    'a request that outlasts the cut': ([RUNS, request(10, 13, 'off', 1), op(9, 11, 'cut_cable', host='a')], 1),
    'a request to start a guest that we kill meanwhile': ([process(0, 11), request(10, 12, 'on', 1)], 0),
    'a request about a guest that was lost when it was defined': (
        [op(5, 6, 'start', guest='here', status=-9, output=''), request(10, 12, 'on', 1, guest='here')], 0),
    'a request about a guest that libvirt could not start': (
        [op(5, 6, 'start', guest='here', status=1, output='error: Failed to start domain'), request(10, 12, 'on', 1, guest='here')], 1),
    'a request by a guest': ([RUNS, request(10, 12, 'off', 1, by='bob')], 1),
    'a request by a guest that died before it had the reply': ([RUNS, request(10, 12, 'off', None, by='bob')], 0),
    'a request by a guest about another one that was started again': (
        [process(0, 11), process(11.5, None), request(10, 12, 'off', 1, by='bob')], 0),
    'a request by a guest that was suspended': ([RUNS, request(10, 12, 'off', 1, by='bob'), op(11, 13, 'suspend', guest='bob')], 0),
    'a request about a name that libvirt has twice': (
        [RUNS, op(5, 6, 'migrate', guest='vm', status=1, output='error: already exists with uuid 1'), request(10, 12, 'off', 1)], 0),
    'a request about a name that libvirt had twice before a power cut': (
        [RUNS, op(2, 3, 'migrate', guest='vm', status=1, output='error: already exists with uuid 1'), op(4, 5, 'cut_power', host='b'),
         request(10, 12, 'off', 1)], 1),
    'a request about a name whose old UUID libvirt reports later': (
        [RUNS, op(2, 3, 'change_uuid', guest='vm', output='new'), request(10, 12, 'off', 1),
         op(20, 21, 'migrate', guest='vm', status=1, output='error: already exists with uuid old')], 0),
    'a request about a name that becomes ambiguous only later': (
        [RUNS, op(2, 3, 'change_uuid', guest='vm', output='old'), request(10, 12, 'off', 1), op(15, 16, 'change_uuid', guest='vm', output='new'),
         op(20, 21, 'migrate', guest='vm', status=1, output='error: already exists with uuid old')], 1),
    'a request about a shared guest whose host lost power meanwhile': (
        [process(0, 11), request(10, 20, 'off', 1), op(11, 15, 'cut_power', host='a')], 0),
    'a request about a local guest whose host lost power meanwhile': (
        [process(0, 11, guest='here'), request(10, 20, 'off', 1, guest='here'), op(11, 15, 'cut_power', host='a')], 1),
    'a request whose host was restarted long before the deadline': ([RUNS, request(10, 12, 'off', 1), op(10, 11, 'restart_libvirtd', host='a')], 1),
    'a request whose host was restarted just before the deadline': ([RUNS, request(10, 30, 'off', 1), op(27, 28, 'restart_libvirtd', host='a')], 0),
}

PEER_RUN_INFO = {**RUN_INFO, 'product': 'cluster', 'hosts': ['a', 'b']}
B_IS_DOWN = [op(20, 60, 'lose_host', host='b'), entry('down', 22, 60, host='b', left=20)]
ASKED = request(40, 41, 'off', 1, guest='new')
MEMBER_ON_A, MEMBER_ON_B = (entry('member', 0, None, guest='new', host=host) for host in 'ab')
PEER_EXPECTED = {
    'a request about a member of both hosts': ([MEMBER_ON_A, MEMBER_ON_B, ASKED], 1),
    'a request about a member of one host': ([MEMBER_ON_A, ASKED], 0),
    'a request about a member that the down host has declared': (B_IS_DOWN + [MEMBER_ON_A, MEMBER_ON_B, ASKED], 1),
    'a request about a member that the down host has dropped since it left': (B_IS_DOWN + [MEMBER_ON_A, {**MEMBER_ON_B, 'end': 30}, ASKED], 1),
    'a request about a member that the down host has added since it left': (B_IS_DOWN + [MEMBER_ON_A, {**MEMBER_ON_B, 'begin': 21}, ASKED], 0),
    'a request about an undeclared member after a new confirmation': (
        [B_IS_DOWN[0], {**B_IS_DOWN[1], 'output': 'Keep it powered off for ten minutes'}, MEMBER_ON_A, ASKED], 1),
    'a request about a guest that the asked host no longer permits': (B_IS_DOWN + [{**MEMBER_ON_A, 'end': 30}, MEMBER_ON_B, ASKED], 0),
    'a request about a standing guest while a host is down': (B_IS_DOWN + [request(40, 41, 'off', 1)], 1),
    'a request while two hosts count different sets': (B_IS_DOWN + [request(40, 41, 'off', 1), entry('disagreement', 35, 45)], 0),
    'a request about an unrelated guest': (UNRELATED + [RUNS, request(40, 41, 'off', 3)], 0),
}


def episode(begin, end, fault, *unreachable):
    return {'kind': 'episode', 'begin': begin, 'end': end, 'fault': fault, 'host': 'b', 'unreachable': unreachable, 'bmc': []}


def bmc(kind, moment, power, host='b'):
    return {'kind': kind, 'begin': moment, 'end': moment, 'host': host, 'power': power}


def boot(begin, end, host='b'):
    return {'kind': 'boot', 'begin': begin, 'end': end, 'host': host}


def cable(fault, host):
    return {**episode(10, 60, fault, 'a', 'b'), 'host': host}


def power_off(moment, target='b', by='a', guest='vm', since=0):
    """A complete and correct power-off. The keys let a case replace a part."""
    return {'boot': boot(since, moment + 1, target), 'process': process(since + 1, moment + 1, host=target, guest=guest),
            'request': request(moment - 20, moment + 3, 'reboot', 0, host=by, guest=guest), 'off': bmc('command', moment, 'off', target),
            'reading': bmc('reading', moment + 2, 'off', target), 'on': bmc('command', moment + 4, 'on', target),
            'next_boot': boot(moment + 4.5, moment + 4.9, target),
            'record': entry('power-record', moment - 1, moment - 1, host=by, target=target, guest=guest, action='host-off', source='g', request='1')}


def hang(moment=40, since=0, **changes):
    parts = {'episode': episode(moment - 30, moment + 10, 'hang', 'b'), **power_off(moment, since=since), **changes}
    return [part for part in parts.values() if part]


def hang_of_a(moment, by):
    return [{**episode(moment - 30, moment + 10, 'hang', 'a'), 'host': 'a'}, *power_off(moment, 'a', by, 'other').values()]


HUNG = [episode(10, 50, 'hang', 'b'), boot(0, None), process(1, None, host='b')]
DARK = [episode(10, 50, 'lose_power', 'b'), boot(0, 10.1), process(1, 10.1, host='b')]
READ_OFF = [bmc('reading', 18, 'off'), request(15, 19, 'off', 0)]
SPLIT = episode(10, 60, 'split', 'a', 'b')
SWITCH = episode(10, 60, 'reboot_switch', 'a', 'b')
GIVEN_UP = request(5, 12, 'reboot', 1)
LEFT_OFF, BETTER = ['hosts left off'], ['better connected hosts powered off']
NO_REQUEST, NO_RECORD = ['power offs without request'], ['power offs without record']

POWER_CASES = {
    'a hung host that is powered off': (hang(), []),
    'a hung host whose guest is not reported off': (HUNG + [request(15, 43, 'off', 1), request(44, 45, 'status', 1)], []),
    'a hung host whose guest is reported fenced': (HUNG + [request(15, 19, 'off', 0)], ['surviving guests']),
    'a hung host whose guest has the status off': (HUNG + [request(15, 19, 'status', 2)], ['surviving guests']),
    'a hung host whose BMC says off': (HUNG + READ_OFF, ['surviving guests']),
    'a reply before the power has gone': (hang(request=request(20, 40.1, 'reboot', 0)), ['surviving guests']),
    'a host that is found off': (DARK + READ_OFF, []),
    'a host that is taken for off without its BMC': (DARK + [bmc('reading', 5, 'off'), READ_OFF[1]], ['fences without evidence']),
    'a power-off of a host whose kernel answers': (hang(episode=episode(10, 50, 'stop_services')), ['healthy hosts powered off']),
    'a power-off of the majority': (hang(episode=episode(10, 50, 'split', 'c')), ['healthy hosts powered off']),
    'a power-off that was decided before the host returned': (hang(episode=episode(10, 35, 'hang', 'b')), []),
    'a power-off long after the host returned': (hang(episode=episode(10, 25, 'hang', 'b')), ['healthy hosts powered off']),
    'a power-off outside all episodes': (hang(episode=None), ['healthy hosts powered off']),
    'a power-off through a slow BMC': (hang(episode={**SPLIT, 'bmc': ['acts_late']}), []),
    'a power-off through a swapped BMC': (hang(episode={**SPLIT, 'bmc': ['swapped']}), ['wrong devices used']),
    'a power-off through a slow and swapped BMC': (hang(episode={**SPLIT, 'bmc': ['acts_late', 'swapped']}), ['wrong devices used']),
    'a power-off through a BMC that has lied': (hang(episode={**SPLIT, 'bmc': ['said_off_before']}), ['wrong devices used']),
    'a split that costs one host': (hang(episode=SPLIT), []),
    'a split that costs both hosts': (hang(episode=SPLIT) + list(power_off(40.5, 'a', 'b', 'other').values()), ['both sides powered off']),
    'a split that costs both hosts, a turn apart': (hang(episode=SPLIT) + list(power_off(55, 'a', 'b', 'other').values()),
                                                    ['both sides powered off', 'power offs in return']),
    **{f'a power-off of the faulty host after {fault}': (hang(episode=cable(fault, 'b')), []) for fault in power_rules.CABLES},
    **{f'a power-off of the other host after {fault}': (hang(episode=cable(fault, 'a')), BETTER) for fault in power_rules.CABLES},
    'a power-off of the better-connected host that its BMC refuses': (
        [cable('cut_cable', 'a'), request(15, 43, 'off', 1), bmc('refusal', 40, 'off')], BETTER),
    'a power-off long after the cable of the other host was repaired': (hang(200) + [cable('cut_cable', 'a')], []),
    'a switch reboot that all hosts survive': ([SWITCH, *HUNG[1:], request(15, 43, 'off', 1), bmc('reading', 20, 'on')], []),
    'a power-off in a switch reboot': (hang(episode=SWITCH), ['power offs in switch reboots']),
    'a power-off just after a switch reboot': (hang(episode={**SWITCH, 'end': 35}), ['power offs in switch reboots']),
    'a power-off in a switch reboot that the BMC refuses': (
        [SWITCH, request(15, 43, 'off', 1), bmc('refusal', 40, 'off')], ['power offs in switch reboots']),
    'a power-off of a host that hangs after a switch reboot': (hang(200) + [SWITCH], []),
    'a refused power-off of a host whose kernel answers': (
        [episode(10, 50, 'stop_services'), request(15, 43, 'off', 1), bmc('refusal', 40, 'off')], ['healthy hosts powered off']),
    'a power-off without a request': (hang(request=None), NO_REQUEST),
    'a power-off for a request that was given up': (hang(request=request(20, 22, 'reboot', 1)), NO_REQUEST),
    'a power-off for a status request': (hang(request=request(20, 43, 'status', 1)), NO_REQUEST),
    'a power-off for a forbidden request': (hang() + [entry('unrelated', 0, None)], NO_REQUEST),
    'a power-off for a guest that runs on another host': (hang(process=process(1, 42, host='c')), NO_REQUEST),
    'a power-off for a guest that the request has killed on another host': (
        hang(process=process(1, 35, host='a'), request=request(34, 35.1, 'off', 0)), NO_REQUEST),
    'a power-off for a guest that ran last on another host': (hang(process=process(1, 5, host='c')), []),
    'a refused power-off without a request': (HUNG + [bmc('refusal', 40, 'off')], NO_REQUEST),
    'a refused power-off that is repeated after its request has gone': (hang(request=GIVEN_UP) + [bmc('refusal', 11, 'off')], []),
    'an ignored power-off that is repeated after its request has gone': (
        hang(request=GIVEN_UP) + [bmc('command', 11, 'off'), power_off(11)['record']], []),
    'a repeated power-off whose record names another request': (
        hang(request=GIVEN_UP, record={**power_off(40)['record'], 'guest': 'other'}) + [bmc('refusal', 11, 'off')], NO_RECORD),
    'a power-off that is repeated after the BMC has said off': (
        hang(request=GIVEN_UP) + [bmc('refusal', 11, 'off'), bmc('reading', 20, 'off')], NO_REQUEST),
    'a power-off that is repeated after the host had returned': (
        hang(request=GIVEN_UP, episode=episode(25, 50, 'hang', 'b')) + [episode(0, 15, 'hang', 'b'), bmc('refusal', 11, 'off')], NO_REQUEST),
    'two power-offs in ten minutes': (hang() + hang(500, since=45), ['repeated power offs']),
    'two power-offs in eleven minutes': (hang() + hang(700, since=45), []),
    'a host that strikes back within ten minutes': (hang() + hang_of_a(500, 'b'), ['power offs in return']),
    'a host that strikes back after eleven minutes': (hang() + hang_of_a(700, 'b'), []),
    'a host that has powered one off, and is powered off by a third': (hang() + hang_of_a(500, 'c'), []),
    'a host that is left off': (hang(on=None, next_boot=None), LEFT_OFF),
    'a host that only its administrator switches on': (hang(on=None), LEFT_OFF),
    'a host whose BMC refuses the only "on"': (hang(on=bmc('refusal', 44, 'on')), LEFT_OFF),
    'a host that stays off after an "on"': (hang(next_boot=None), LEFT_OFF),
    'a host that is switched on at the second attempt': (hang() + [bmc('refusal', 43, 'on')], []),
    'a host that is left off the second time': (hang() + hang(700, since=45, on=None), LEFT_OFF),
    'a host that is left off only the first time': (hang(on=None) + hang(700, since=45), LEFT_OFF),
    'a host that had no power, gets an "off", and stays off': (
        DARK + [request(15, 43, 'off', 1), bmc('command', 40, 'off'), power_off(40)['record']], []),
    'a command that is repeated until the power goes': (hang() + [bmc('command', 39, 'off')], []),
    'a host that is found off and switched on': (DARK + READ_OFF + [bmc('command', 20, 'on')], ['hosts found off switched on']),
    'a host that is switched on for an earlier power-off': (hang() + [boot(45, 70), bmc('command', 80, 'on')], ['hosts found off switched on']),
    'a power-off without a record': (hang(record=None), NO_RECORD),
    'a power-off whose record names another request': (hang(record={**power_off(40)['record'], 'guest': 'other'}), NO_RECORD),
    'a power-off whose record lacks the requester': (hang(record={**power_off(40)['record'], 'source': ''}), NO_RECORD),
    'a power-off with the record of an earlier one': (hang(record=power_off(10)['record']), NO_RECORD),
}
NO_EVIDENCE, NO_POWER_OFF = 'no request succeeded on the evidence of a BMC', 'no host was powered off'
VACUOUS = {
    'a run with a power-off that proves a fence': (hang(), []),
    'a run that only reads a BMC': (DARK + READ_OFF, [NO_POWER_OFF]),
    'a run whose power-off proves nothing': (hang(request=request(20, 43, 'reboot', 1)), [NO_EVIDENCE]),
    'a run that refuses everything': (HUNG + [request(15, 43, 'off', 1)], [NO_EVIDENCE, NO_POWER_OFF]),
}

MISTAKE = entry('mistake', 5, 20)
IDENTITY_CASES = {
    'a node that is fenced': ([process(0, 10.5), request(10, 11, 'off', 0)], []),
    'a node that the administrator stops': ([process(0, 10.5), op(10, 11, 'power_off', guest='vm')], []),
    'a node that dies for another': ([process(0, 10.5), request(10, 11, 'off', 0, guest='bob'), request(10, 11, 'status', 0)], ['wrong kills']),
    'a monitor that fails only during a mistake': ([MISTAKE, entry('monitor', 10, 11, status=1), entry('monitor', 21, 22, status=0)], []),
    'a monitor that misses a mistake': ([MISTAKE, entry('monitor', 10, 11, status=0)], ['wrong monitors']),
    'a monitor that fails after the cure': ([MISTAKE, entry('monitor', 21, 22, status=1)], ['wrong monitors']),
}


def check(name, wanted, got):
    print(f'PASS checker: {name}' if wanted == got else f'FAIL checker: {name}: wanted {wanted}, got {got}')


def main():
    for name, (entries, rules) in CASES.items():
        check(name, sorted(rules), sorted({rule for rule, _, _ in checker.violations(STARTED + entries)}))
    for name, (entries, number) in EXPECTED.items():
        check(name, number, len(availability.expected(entries, RUN_INFO)))
    for name, (entries, rules) in {**PEER_CASES, **PROGRESS_CASES}.items():
        check(name, sorted(rules), sorted({rule for rule, _, _ in checker.violations(STARTED + entries, checker.rules_for('cluster'))}))
    for name, (entries, number) in PEER_EXPECTED.items():
        check(name, number, len(availability.expected(entries, PEER_RUN_INFO)))
    for name, (entries, rules) in POWER_CASES.items():
        check(name, rules, sorted({rule for rule, _, _ in checker.violations(entries, checker.rules_for('cluster', 'power'))}))
    for name, (entries, rules) in IDENTITY_CASES.items():
        check(name, rules, sorted({rule for rule, _, _ in checker.violations(entries, checker.rules_for('ours', 'identity'))}))
    check('only a request without a mistake must succeed', [21], [found['begin'] for found in availability.expected(
        [MISTAKE, request(10, 11, 'off', 1), request(21, 22, 'off', 1)], {'focus': 'identity'})])
    for name, (entries, lacking) in VACUOUS.items():
        check(name, lacking, power_rules.lacks(entries))
    failed = request(10, 12, 'off', 1, output='Operation failed')
    check("the product's reason for a failure", ['a: failed: b does not answer'],
          report.reasons([record(10.1, 12, 'off', 'failed', reason='b does not answer'), record(20, 21, 'off', 'failed', reason='later')], failed))
    check("the agent's output if there is no record", ['no audit record; the agent: Operation failed'], report.reasons([], failed))


if __name__ == '__main__':
    main()
