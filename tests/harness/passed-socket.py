# SPDX-License-Identifier: LGPL-2.1-or-later
"""Gets a connection to libvirt's read-only socket from fenced-change (src/shared/ipc/change-protocol.h), and relays it to virsh, which
asks for write access and tries to destroy the domain "web". Exits with the status of virsh."""

import select
import socket
import struct
import subprocess
import sys
import tempfile

HEADER = struct.pack('=4H', 0xf5a7, 2, 4, 320)
OPEN_READ_ONLY = 8


def relay(a, b):
    while True:
        source = select.select([a, b], [], [])[0][0]
        data = source.recv(65536)
        if not data:
            return
        (b if source is a else a).sendall(data)


def main():
    helper = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    helper.connect('/run/fence-virt/change.sock')
    helper.send(HEADER + struct.pack('=I37s256s23x', OPEN_READ_ONLY, b'', b'/run/libvirt/libvirt-sock-ro'))
    _, (fd,), _, _ = socket.recv_fds(helper, 1024, 1)
    with tempfile.TemporaryDirectory() as directory, socket.create_server(f'{directory}/sock', family=socket.AF_UNIX) as server:
        server.settimeout(60)
        virsh = subprocess.Popen(['virsh', '-c', f'qemu+unix:///system?socket={directory}/sock', 'destroy', 'web'])
        relay(server.accept()[0], socket.socket(fileno=fd))
        return virsh.wait()


if __name__ == '__main__':
    sys.exit(main())
