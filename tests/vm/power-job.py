# SPDX-License-Identifier: LGPL-2.1-or-later
"""Has fenced-power check the first device of a host, and then read it for an executor of release 0.3.0. Succeeds if it reports "on" both
times, and nothing is amiss: HOST SYSTEM-UUID ADDRESS. See power-protocol.h."""
import socket
import struct
import sys

MAGIC, VERSION, IPC_POWER_JOB, DEVICE_ON, JOB_SIZE = 0xf5a7, 1, 15, 1, 1840
POWER_JOB_READ_0_3, POWER_JOB_CHECK, REPLY_0_3 = 1, 4, struct.Struct("8x16xI12x64x512s")

for kind in POWER_JOB_CHECK, POWER_JOB_READ_0_3:
    job = struct.pack("II64s40s64s", kind, 0, *(word.encode() for word in sys.argv[1:4])).ljust(JOB_SIZE, b"\0")
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as service:
        service.connect("/run/fence-virt/power.sock")
        service.send(struct.pack("4H", MAGIC, VERSION, IPC_POWER_JOB, JOB_SIZE) + job)
        reply = service.recv(4096)
    power, message = REPLY_0_3.unpack(reply) if kind == POWER_JOB_READ_0_3 else REPLY_0_3.unpack_from(reply)
    if power != DEVICE_ON or message[0] != 0:
        sys.exit(f"power {power}: " + message.rstrip(b"\0").decode())
