# SPDX-License-Identifier: LGPL-2.1-or-later
"""Has fenced-power read the first device of a host, and succeeds if that reports "on": HOST SYSTEM-UUID. See power-protocol.h."""
import socket
import struct
import sys

MAGIC, VERSION, IPC_POWER_JOB, POWER_JOB_READ, DEVICE_ON, JOB_SIZE = 0xf5a7, 1, 15, 1, 1, 1840

job = struct.pack("II64s40s64s", POWER_JOB_READ, 0, sys.argv[1].encode(), sys.argv[2].encode(), b"127.0.0.1").ljust(JOB_SIZE, b"\0")
with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as service:
    service.connect("/run/fence-virt/power.sock")
    service.send(struct.pack("4H", MAGIC, VERSION, IPC_POWER_JOB, JOB_SIZE) + job)
    power, message = struct.unpack("8x16xI12x64x512s", service.recv(4096))
print(f"power {power}:", message.rstrip(b"\0").decode())
sys.exit(power != DEVICE_ON)
