# SPDX-License-Identifier: LGPL-2.1-or-later
"""The executor's side of the worker protocol (src/shared/ipc/worker-protocol.h)."""

import collections
import os
import select
import socket
import struct
import subprocess
import sys
import time

HEADER = struct.Struct('=HHHH')   # src/shared/ipc/ipc.h
IPC_MAGIC, IPC_VERSION = 0xf5a7, 2
JOB = struct.Struct('=IIQQQQ256s37s3x' '16s16sQQII64s37s256s16s64s3x700x4x')
GRANT = struct.Struct('=QII')
EVENT = struct.Struct('=IIQII256sI256s37s128s3x40s4x')
Event = collections.namedtuple('Event', 'kind job id result n_records message power name uuid labels report')
RECORD = struct.Struct('=256s37s128sB67x')
RESULTS = ('failed', 'unreachable', 'ok', 'not-found', 'ambiguous', 'found', 'off-proven', 'already-off', 'already-fenced', 'on',
           'already-on', 'rebooted', 'off-start-failed', 'cancelled')
POWER = ('unknown', 'on', 'off', 'not-here')
KINDS = {   # job kind, and the action of its request
    'ping': (1, 0), 'resolve': (2, 0), 'list': (4, 0), 'off': (3, 1), 'reboot': (3, 2), 'on': (3, 3), 'port': (7, 0), 'ports': (9, 0)}
READY, DEAD, START_RECORDED, WAITING, RESULT = 1, 3, 5, 6, 7


def header(message):
    """What precedes a JOB, a GRANT or an EVENT. """
    return HEADER.pack(IPC_MAGIC, IPC_VERSION, {JOB: 1, GRANT: 2, EVENT: 3}[message], message.size)


def text(field):
    return field.split(b'\0', 1)[0].decode()


def drain(journal):
    """Returns what was written to the journal, which the test replaces with a datagram socket."""
    records = []
    while select.select([journal], [], [], 0)[0]:
        records.append(journal.recv(65536))
    return b'\n'.join(records)


class Worker:
    """One process that systemd would start, with the connection to it. The test is its executor."""
    messages = []   # messages from all workers

    def __init__(self, program, credentials):
        self.socket, theirs = socket.socketpair()
        with theirs:
            self.process = subprocess.Popen([program], pass_fds=(3,), preexec_fn=lambda: os.dup2(theirs.fileno(), 3),
                                            env={'CREDENTIALS_DIRECTORY': str(credentials)}, stderr=subprocess.PIPE)

    def send(self, job, target='', deadline=10.0, question=None, asked=None, group=''):
        kind, action = KINDS[job]
        until = int((time.monotonic() + deadline) * 1e6)
        uuid, target = (target, '') if action else ('', target)
        asked = asked or time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1000
        order = (b'\xab' * 16, question or os.urandom(16), asked, until, action, 0, b'', uuid.encode(), uuid.encode(), b'manager', group.encode())
        self.socket.sendall(header(JOB) +
                            JOB.pack(kind, 0, 1, until, 0, 0, target.encode(), b'', *(order if action else [b'', b'', 0, 0, 0, 0] + [b''] * 5)))

    def event(self):
        data = self.socket.recv(HEADER.size + EVENT.size, socket.MSG_WAITALL)
        if len(data) < HEADER.size + EVENT.size:
            sys.exit(f'the worker ended: {self.process.communicate()[1].decode()}')
        if not data.startswith(header(EVENT)):
            sys.exit(f'the worker sent the header {data[:HEADER.size].hex()}')
        return Event(*EVENT.unpack_from(data, HEADER.size))

    def grant(self, restart=1):
        self.socket.sendall(header(GRANT) + GRANT.pack(1, restart, 0))

    def do(self, job, target='', deadline=10.0, again=1, question=None, asked=None, group=''):
        """(result, power, message, records, seconds)"""
        begin = time.monotonic()
        self.send(job, target, deadline, question, asked, group)
        while (e := self.event()).kind != RESULT:
            if e.kind not in (START_RECORDED, WAITING):
                self.grant(again)
        records = [RECORD.unpack(self.socket.recv(RECORD.size, socket.MSG_WAITALL)) for _ in range(e.n_records)]
        self.messages.append(text(e.message))
        return RESULTS[e.result], POWER[e.power], text(e.message), [(text(r[0]), r[3]) for r in records], time.monotonic() - begin

    def end(self, seconds=5):
        self.socket.close()
        try:
            self.process.wait(seconds)
            self.messages.append(self.process.stderr.read().decode())
            return True
        except subprocess.TimeoutExpired:
            self.process.kill()
            return False
