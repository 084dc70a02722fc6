# SPDX-License-Identifier: LGPL-2.1-or-later
"""name_server.py ADDRESS NAME=ADDRESS...: a name server for a lab host. It has only the A records of these names, which have one label."""

import socket
import struct
import sys

HEADER_SIZE = 12
A_IN = struct.pack('!HH', 1, 1)


def main(address, *records):
    known = {bytes([len(name)]) + name.encode() + b'\0' + A_IN: socket.inet_aton(value) for name, value in (text.split('=') for text in records)}
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
        server.bind((address, 53))
        while True:
            query, client = server.recvfrom(512)
            question = query[HEADER_SIZE:query.index(0, HEADER_SIZE) + 1 + len(A_IN)]
            answer = struct.pack('!H4sIH4s', 0xc000 | HEADER_SIZE, A_IN, 60, 4, known[question]) if question in known else b''
            server.sendto(query[:2] + struct.pack('!5H', 0x8180, 1, bool(answer), 0, 0) + question + answer, client)


if __name__ == '__main__':
    main(*sys.argv[1:])
