# SPDX-License-Identifier: LGPL-2.1-or-later
"""Has fenced-power read the first device of a host, as an executor would, and prints the reply: KIND HOST SYSTEM-UUID ADDRESS. KIND is check
or read. See power-protocol.h."""
import collections
import socket
import struct
import sys

MAGIC, VERSION, IPC_POWER_JOB, JOB_SIZE = 0xf5a7, 2, 15, 1840
KINDS = {"test": 1, "check": 2, "read": 3, "on": 5}
FAILURES = "not-asked", "none", "silent", "busy", "bad-reply", "login", "login-or-silent", "identity"
REPLY = struct.Struct("8xQ8xII4xI64x512sI")
Reply = collections.namedtuple("Reply", "digest power probe command_msec message failure")


def format_job(kind, *words, digest=0):
    job = struct.pack("II64s40s512sQQ", KINDS[kind], 0, *(word.encode() for word in words), digest, 2**62).ljust(JOB_SIZE, b"\0")
    return struct.pack("4H", MAGIC, VERSION, IPC_POWER_JOB, JOB_SIZE) + job


def parse_reply(packet):
    digest, power, probe, command_msec, message, failure = REPLY.unpack_from(packet)
    return Reply(digest, ("unknown", "on", "off")[power], ("failed", "answered", "silent", "echoed")[probe], command_msec,
                 message.rstrip(b"\0").decode(), FAILURES[failure])


if __name__ == "__main__":
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as service:
        service.connect("/run/fence-virt/power.sock")
        service.send(format_job(*sys.argv[1:5]))
        reply = parse_reply(service.recv(4096))
    print(reply.power, reply.probe, reply.message)
