# SPDX-License-Identifier: LGPL-2.1-or-later
"""Has fenced-power read the first device of a host, as an executor would, and prints the reply: KIND HOST SYSTEM-UUID ADDRESS. KIND is check,
read, or read-0.3 for an executor of that release. See power-protocol.h."""
import socket
import struct
import sys

MAGIC, VERSION, IPC_POWER_JOB, JOB_SIZE = 0xf5a7, 1, 15, 1840
KINDS = {"read-0.3": 1, "check": 4, "read": 5}
REPLY_0_3 = struct.Struct("8x16xII8x64x512s")

job = struct.pack("II64s40s64s", KINDS[sys.argv[1]], 0, *(word.encode() for word in sys.argv[2:5])).ljust(JOB_SIZE, b"\0")
with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as service:
    service.connect("/run/fence-virt/power.sock")
    service.send(struct.pack("4H", MAGIC, VERSION, IPC_POWER_JOB, JOB_SIZE) + job)
    reply = service.recv(4096)
power, probe, message = REPLY_0_3.unpack(reply) if sys.argv[1] == "read-0.3" else REPLY_0_3.unpack_from(reply)
print(("unknown", "on", "off")[power], ("failed", "answered", "silent", "echoed")[probe], message.rstrip(b"\0").decode())
