# SPDX-License-Identifier: LGPL-2.1-or-later
"""Connects a node of nodes.sh to the QEMU of its domain. It listens at each PATH, one for each host that may run the domain.

identity-wire.py card INTERFACE PATH...   creates that tap device, and exchanges its frames with QEMU's filter-redirector
identity-wire.py serial ROOT PATH...      creates /dev/ttyS1 below ROOT, and exchanges its bytes with QEMU; ends when QEMU does
"""

import contextlib
import fcntl
import os
import pathlib
import select
import socket
import struct
import sys
import tty

TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x0002, 0x1000
TIOCGPTN, TIOCSPTLCK = 0x80045430, 0x40045431
LENGTH = struct.Struct('!I')


def listen(path):
    pathlib.Path(path).unlink(missing_ok=True)
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(path)
    os.chmod(path, 0o666)
    listener.listen()
    return listener


def receive(connection, size, flags=0):
    try:
        return connection.recv(size, flags)
    except ConnectionResetError:
        return b''


def receive_frame(connection):
    head = receive(connection, LENGTH.size, socket.MSG_WAITALL)
    return receive(connection, LENGTH.unpack(head)[0], socket.MSG_WAITALL) if len(head) == LENGTH.size else b''


def card(name, paths):
    tap = os.open('/dev/net/tun', os.O_RDWR)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack('16sH22x', name.encode(), IFF_TAP | IFF_NO_PI))
    # A redirector has a socket for each direction. During a migration, two QEMUs are connected.
    sources, sinks = [], []
    listeners = {listen(f'{path}.{end}'): connections for path in paths for end, connections in (('rx', sources), ('tx', sinks))}
    while True:
        for ready in select.select([tap, *listeners, *sources, *sinks], [], [])[0]:
            if ready in listeners:
                listeners[ready].append(ready.accept()[0])
            elif ready == tap:
                frame = os.read(tap, 65536)
                for sink in sinks:
                    with contextlib.suppress(ConnectionError):
                        sink.sendall(LENGTH.pack(len(frame)) + frame)
            elif frame := receive_frame(ready):
                with contextlib.suppress(OSError):  # the interface is down
                    os.write(tap, frame)
            else:
                (sources if ready in sources else sinks).remove(ready)
                ready.close()


def serial(root, paths):
    master = os.open(f'{root}/dev/pts/ptmx', os.O_RDWR | os.O_NOCTTY)
    fcntl.ioctl(master, TIOCSPTLCK, bytes(4))
    slave = 'pts/{}'.format(*struct.unpack('I', fcntl.ioctl(master, TIOCGPTN, bytes(4))))
    tty.setraw(os.open(f'{root}/dev/{slave}', os.O_RDWR | os.O_NOCTTY))  # stays open, or the master could not be read
    qemu = select.select([listen(path) for path in paths], [], [])[0][0].accept()[0]
    link = pathlib.Path(root, 'dev/ttyS1')
    link.unlink(missing_ok=True)
    link.symlink_to(slave)
    while True:
        if master in select.select([master, qemu], [], [])[0]:
            qemu.sendall(os.read(master, 4096))
        elif data := receive(qemu, 4096):
            os.write(master, data)
        else:
            return


{'card': card, 'serial': serial}[sys.argv[1]](sys.argv[2], sys.argv[3:])
