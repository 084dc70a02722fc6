# SPDX-License-Identifier: LGPL-2.1-or-later
"""Sends jobs to a worker by hand, as the executor would (src/shared/ipc/worker-protocol.h), and prints the events.

    worker-client.py [--uri URI] [--worker PATH] [--deadline SEC] [--kill] [--labels]  JOB...

A JOB is ping, list, resolve:TARGET, off:UUID, on:UUID, reboot:UUID, port:NAME/UUID (of who had it before); run:COMMAND runs a shell command between two jobs. All
go to one worker, one after the other. One line for each: RESULT name=... uuid=... power=... executing=... proof=... n=... ms=...
started=... labels=... message. With --kill a worker that has not answered at the deadline is killed, which prints KILLED.
The exit status is that of the last worker when it ended by itself, 0 after a kill, 2 for a protocol error."""

import argparse
import os
import select
import signal
import socket
import subprocess
import sys
import time

from harness.worker import ACT_REPORT, EVENT, GRANT, JOB, KINDS, POWER, RECORD, RESOLVE_REPORT, RESULT, RESULTS, Event, header, text


class Worker:
    def __init__(self, args):
        ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_STREAM)
        self.sock = ours
        ours.settimeout(args.deadline + 60)  # expires only if this file no longer matches the protocol
        self.process = subprocess.Popen([args.worker, "--uri=" + args.uri], pass_fds=(3,),
                                        preexec_fn=lambda: os.dup2(theirs.fileno(), 3))
        theirs.close()

    def read(self, size, until):
        data = bytearray()
        while len(data) < size:
            left = until - time.monotonic() if until else None
            if until and (left <= 0 or not select.select([self.sock], [], [], left)[0]):
                raise TimeoutError
            piece = self.sock.recv(size - len(data))
            if not piece:
                raise EOFError
            data += piece
        return bytes(data)

    def send(self, message, *fields):
        self.sock.sendall(header(message) + message.pack(*fields))

    def event(self, until):
        if  self.read(len(header(EVENT)), until) != header(EVENT):
            sys.exit(2)
        return Event(*EVENT.unpack(self.read(EVENT.size, until)))


def do_job(worker, job, number, args):
    name, _, target = job.partition(":")
    flags = (1 if args.labels and name in ("resolve", "list") else 0) | (2 if args.only_host else 0)
    kind, action = KINDS[name]
    uuid, target = (target, "") if action else ("", target)
    target, _, before = target.partition("/")
    begin = time.monotonic()
    until = begin + args.deadline
    worker.send(JOB, kind, flags, number, int(until * 1e6), 0, 0, target.encode(), before.encode(), os.urandom(16), os.urandom(16),
                int(time.clock_gettime(time.CLOCK_BOOTTIME) * 1e6), int(until * 1e6), action, 0,
                uuid.encode(), uuid.encode(), uuid.encode(), b"", b"")
    started = False
    try:
        while True:
            e = worker.event(until if args.kill else None)
            if e.id != number:
                sys.exit(2)
            if e.kind == RESULT:
                break
            started = True
            worker.send(GRANT, number, 1, 0)
        records = worker.read(e.n_records * RECORD.size, None)
        end = time.monotonic()
    except TimeoutError:
        worker.process.send_signal(signal.SIGKILL)
        print("KILLED started=%s" % started, flush=True)
        worker.process.wait()
        sys.exit(0)
    proof = text(*ACT_REPORT.unpack(e.report)) if action else ""
    executing = name == "resolve" and RESOLVE_REPORT.unpack(e.report)[0]
    print("%s name=%s uuid=%s power=%s executing=%s proof=%s n=%d ms=%.2f started=%s labels=%s %s" % (
        RESULTS[e.result], text(e.name), text(e.uuid), POWER[e.power], executing, proof, e.n_records,
        (end - begin) * 1e3, started, text(e.labels), text(e.message)), flush=True)
    for r in RECORD.iter_unpack(records) if e.n_records <= 100 else ():
        print("  %s %s %d" % (text(r[0]), text(r[1]), r[3]), flush=True)


def main():
    p = argparse.ArgumentParser()
    p.add_argument("--uri", default="qemu:///system")
    p.add_argument("--worker", default="/usr/lib/fence-virt/fenced-worker")
    p.add_argument("--deadline", type=float, default=28)
    p.add_argument("--kill", action="store_true")
    p.add_argument("--labels", action="store_true")
    p.add_argument("--only-host", action="store_true")
    p.add_argument("job", nargs="+")
    args = p.parse_args()
    worker = Worker(args)
    for number, job in enumerate(args.job, 1):
        if job.startswith("run:"):
            subprocess.run(job[4:], shell=True, check=False)
            continue
        try:
            do_job(worker, job, number, args)
        except EOFError:
            print("EOF", flush=True)
            sys.exit(worker.process.wait() or 2)
    worker.sock.close()
    sys.exit(worker.process.wait())


main()
