#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""releases.py PROGRAM: tests fenced-manager against each release of the mock engine, and with workers that are killed. Prints TAP.
Runs in a network and mount namespace of its own, with a socket in place of the journal."""

import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))
from harness.engine import Engine  # noqa: E402
from harness.worker import DEAD, READY, RESULTS, Worker, drain  # noqa: E402

JOURNAL = '/run/systemd/journal/socket'
RELEASES = ('3.5', '3.6', '4.1', '4.3', '4.4.7', '4.5')
USER = {'User': 'fence@internal', 'Password': 'secret', 'Filter': 'yes'}
ADMIN = {**USER, 'User': 'admin@internal', 'Filter': 'no'}
n_checks = 0


def check(name, good, got):
    global n_checks
    n_checks += 1
    print(f'ok {n_checks} - {name}' if good else f'not ok {n_checks} - {name}\n# {str(got)[:400]}', flush=True)


def credentials(account):
    directory = pathlib.Path(tempfile.mkdtemp(dir='/run'))
    lines = {'Url': engine.url, 'CaFile': '/run/engine/ca.pem', **account}
    (directory / 'manager.conf').write_text('[Manager]\n' + ''.join(f'{key}={value}\n' for key, value in lines.items()))
    return directory


def new_worker(account):
    return Worker(sys.argv[1], credentials(account))


def once(account, *job, **options):
    worker = new_worker(account)
    got = worker.do(*job, **options)
    worker.end()
    return got


def pings():
    engine.tell('add hidden granted=no')
    for release in '3.6', '4.5':
        engine.tell(f'release {release}')
        for what, account, result, cause in (
                ('an administrator', ADMIN, 'ok', ''),
                ('a user without machines', USER, 'unreachable', 'shows no machine.*Filter=no'),
                ('a filtered administrator', {**ADMIN, 'Filter': 'yes'}, 'unreachable', 'shows no machine.*Filter=no'),
                ('an unfiltered user', {**USER, 'Filter': 'no'}, 'unreachable', 'Filter=no needs an administrator'),
                ('a wrong password', {**ADMIN, 'Password': 'wrong'}, 'unreachable', 'Login to the engine as admin@internal failed')):
            got = once(account, 'ping')
            check(f'{release}: ping with {what} is {result}', got[0] == result and re.search(cause, got[2]), got)


def lookups():
    """Other users' machines fill the first page by name, and the user's own ones the first page by ID."""
    for i in range(110):
        engine.tell(f'add a{i} granted=no')
        engine.tell(f'add m{i} id=00000{i:03}-0000-4000-8000-000000000000')
    engine.tell('add web id=f0000000-0000-4000-8000-000000000001')
    engine.tell("add 'web 2' id=f0000000-0000-4000-8000-000000000002 pooled=yes")
    for release in RELEASES:
        engine.tell(f'release {release}')
        for account, n_machines in (USER, 112), (ADMIN, 223):
            worker = new_worker(account)
            for job, target, result, n_records in (('ping', '', 'ok', 0), ('list', '', 'ok', n_machines), ('resolve', 'web', 'found', 0),
                                                   ('resolve', 'web 2', 'found', 0), ('resolve', 'no such', 'not-found', 0)):
                got = worker.do(job, target, 30)
                check(f'{release}, {account["User"]}: {job} {target}', (got[0], len(got[3])) == (result, n_records), (got[:3], len(got[3])))
            worker.end()


def operations():
    for release, user, keys, deadline, result, cause in (
            ('3.5', 'fence@internal', '', 30, 'off-proven', ''),
            ('4.3', 'fence@internal', 'backup=yes', 1, 'failed', 'backup'),
            ('4.5', 'fence@internal', 'backup=yes', 30, 'off-proven', ''),
            ('4.5', 'fence@internal', 'fresh=yes', 30, 'cancelled', 'started after this request'),
            ('4.5', 'fence@ovirt@internalsso', '', 30, 'off-proven', '')):
        engine.tell(f'release {release}')
        uuid = engine.tell(f'add victim {keys}')
        worker = new_worker({**USER, 'User': user})
        worker.do('ping', '', 30)   # the login does not count against the deadline
        got = worker.do('off', uuid, deadline, asked=1)   # received at boot
        worker.end()
        is_down = engine.tell(f'status {uuid}') == 'down'
        check(f'{release}, {user}: off {keys} is {result}', got[0] == result and cause in got[2] and is_down == (result == 'off-proven'), got)


def skipped_stop():
    """The last reading says "up". Then a migration ends, and the engine accepts the stop without executing it."""
    uuid = engine.tell('add crossing migrates=1')
    got = once(USER, 'off', uuid, 30)
    engine.tell('settle')
    check('a stop that the engine skips is repeated', (got[0], engine.tell(f'status {uuid}'), engine.stops(uuid)) == ('off-proven', 'down', 2), got)
    got = once(USER, 'off', engine.tell('add ordinary'), 30)
    check('one that it executes is not watched', got[0] == 'off-proven' and got[4] < 10, got)


def lost_requester():
    uuid = engine.tell('add unwanted')
    worker = new_worker(USER)
    worker.send('off', uuid, 30)
    worker.event()
    worker.process.send_signal(signal.SIGSTOP)
    worker.grant()
    worker.socket.shutdown(socket.SHUT_WR)
    worker.process.send_signal(signal.SIGCONT)
    got = RESULTS[worker.event().result], engine.stops(uuid)
    worker.end()
    check('no stop is sent once the requester has left', got == ('failed', 0), got)


def late_stop():
    """The reboot fails because the engine stops showing the machine. It is down when it is shown again."""
    for what, reason, wanted in ('is restarted', '', 'up'), ('stays down if somebody else has stopped it', 'stop_reason=maintenance', 'down'):
        uuid = engine.tell('add late takes=never')
        worker = new_worker(USER)
        worker.send('reboot', uuid, 30)
        worker.event()
        worker.grant()
        engine.tell(f'await POST.*{uuid}/stop')
        while engine.tell(f'status {uuid}') != 'powering_down':
            time.sleep(0.01)
        engine.tell(f'set {uuid} granted=no')
        result = RESULTS[worker.event().result]
        worker.process.kill()   # its successor reads the status at once
        worker.end()
        engine.tell(f'set {uuid} granted=yes takes=0 status=down stopped=60 {reason}')
        engine.tell('forget')
        worker = new_worker(USER)
        worker.do('ping', '', 30)
        engine.tell(f'await GET.*{uuid}')
        worker.process.terminate()
        worker.process.wait(30)
        got = result, engine.tell(f'status {uuid}')
        check(f'a machine that goes down after its reboot has failed {what}', got == ('failed', wanted), got)


def interrupted():
    """tests/unit/shared/test-remote-operation.c has the other moments and successors."""
    for successor in 'the same job', 'an idle worker':
        uuid = engine.tell('add interrupted')
        asked = time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1000
        worker = new_worker(USER)
        worker.send('reboot', uuid, 30, asked=asked)
        events = worker.event().kind, worker.grant(), worker.event().kind
        worker.process.kill()
        worker.end()
        drain(journal)
        if successor == 'an idle worker':
            worker = new_worker(USER)
            worker.do('ping', '', 30)
            worker.process.wait(60)     # it disconnects by itself
        else:
            once(USER, 'reboot', uuid, 30, asked=asked)
        got = events, engine.tell(f'status {uuid}'), engine.stops(uuid), re.findall(rb'FENCE_RESULT=(.*)', drain(journal))
        check(f'a reboot whose worker dies before the start is finished by {successor}', got == ((READY, None, DEAD), 'up', 1, [b'rebooted']), got)


if 'RELEASES_ALONE' not in os.environ:
    os.execvpe('unshare', ['unshare', '--mount', '--net', sys.executable, *sys.argv], {**os.environ, 'RELEASES_ALONE': 'yes'})
subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
subprocess.run(['mount', '-t', 'tmpfs', 'none', '/run'], check=True)
os.makedirs(os.path.dirname(JOURNAL))
os.mkdir('/run/fence-virt-manager')
journal = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
journal.bind(JOURNAL)
engine = Engine('/run/engine')
pings()
lookups()
operations()
skipped_stop()
lost_requester()
interrupted()
late_stop()
engine.process.stdin.close()
engine.process.wait()
print(f'1..{n_checks}')
