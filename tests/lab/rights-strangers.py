# SPDX-License-Identifier: LGPL-2.1-or-later
"""Holds connections to libvirt's sockets to lock other clients out, until it is killed. Reopens each connection that libvirt closes.

    rights-strangers.py silent|talks|looks N"""

import select
import socket
import struct
import sys

PROGRAM, AUTH_LIST, AUTH_POLKIT = 0x20008086, 66, 70


def call(procedure, serial):
    return struct.pack('>7I', 28, PROGRAM, 1, procedure, 0, serial, 0)


WORDS = {
    'silent': ('/run/libvirt/libvirt-sock', b''),
    'talks': ('/run/libvirt/libvirt-sock', call(AUTH_LIST, 1)),                             # but does not authenticate
    'looks': ('/run/libvirt/libvirt-sock-ro', call(AUTH_LIST, 1) + call(AUTH_POLKIT, 2)),   # read-only access is open to all users
}


def main():
    path, words = WORDS[sys.argv[1]]
    poll, held = select.poll(), {}

    def connect():
        s = socket.socket(socket.AF_UNIX)
        s.connect(path)
        s.sendall(words)
        held[s.fileno()] = s
        poll.register(s, select.POLLIN)

    for _ in range(int(sys.argv[2])):
        connect()
    while True:
        for fd, _ in poll.poll():
            try:
                over = not held[fd].recv(4096)
            except ConnectionError:
                over = True
            if over:
                poll.unregister(fd)
                held.pop(fd).close()
                connect()


main()
