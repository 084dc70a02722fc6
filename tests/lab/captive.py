# SPDX-License-Identifier: LGPL-2.1-or-later
"""Injects an attacker's system calls into real listeners (harness/captive.py). Although the listeners hold sockets in the host's network
namespace, they must reach only guests that connected to them. Prints PASS and FAIL lines."""

import fcntl
import os
import socket
import struct
import sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from harness import hosts, wire  # noqa: E402
from harness.captive import Captive, libc  # noqa: E402

OTHER = ('10.78.0.3', 5432)     # a service of another guest
FASTOPEN = 0x20000000
UNSPEC = bytes(16)              # an address that disconnects
FIRST = 3                       # descriptor that systemd passes
IP_MINTTL = 21


def check(name, ok, why=''):
    print(f'PASS {name}' if ok else f'FAIL {name}: {why}', flush=True)


def in_guest(make):
    """Calls make() in the guests' network namespace."""
    with open('/proc/self/ns/net', 'rb') as own, open(hosts.GUEST_NETNS, 'rb') as guest:
        libc.setns(guest.fileno(), 0)
        try:
            return make()
        finally:
            libc.setns(own.fileno(), 0)


def address(host, port):
    return struct.pack('=H', socket.AF_INET) + struct.pack('!H', port) + socket.inet_aton(host) + bytes(8)


def address6(host, port):
    """Like address(), for a dual-stack socket."""
    mapped = socket.inet_pton(socket.AF_INET6, '::ffff:' + host)
    return struct.pack('=H', socket.AF_INET6) + struct.pack('!HI', port, 0) + mapped + bytes(4)


def pid_of(unit):
    hosts.run('systemctl', 'start', unit)
    return int(hosts.run('systemctl', 'show', '-P', 'MainPID', unit).stdout)


class Other:
    """A service on another guest, which detects whether it was contacted."""

    def __init__(self, kind):
        self.socket = in_guest(lambda: socket.socket(socket.AF_INET, kind))
        self.socket.bind(OTHER)
        if kind == socket.SOCK_STREAM:
            self.socket.listen()
        self.socket.settimeout(0.5)

    def reached(self):
        try:
            self.socket.accept() if self.socket.type == socket.SOCK_STREAM else self.socket.recv(100)
            return True
        except TimeoutError:
            return False


def take_connection(p):
    """Connects as a guest, and makes the listener p accept the connection."""
    in_guest(lambda: socket.create_connection((hosts.HOST_ADDRESS, wire.PORT)).detach())
    return p.take('accept4', FIRST, 0, 0, 0)


def tcp(p):
    other, to = Other(socket.SOCK_STREAM), address6(*OTHER)
    fd = take_connection(p)
    said = p.says('connect', fd, UNSPEC, 16), p.says('connect', fd, to, len(to))
    check('tcp: an accepted socket cannot be reconnected elsewhere', not other.reached(), said)
    for name, arguments in {'sendto': (b'x', 1, FASTOPEN, to, len(to)), 'sendmsg': (p.message(to), FASTOPEN),
                            'sendmmsg': (p.message(to), 1, FASTOPEN)}.items():
        fd = take_connection(p)
        said = p.says('connect', fd, UNSPEC, 11), p.says(name, fd, *arguments)
        check(f'tcp: nor by {name}()', not other.reached(), said)
    fd = take_connection(p)
    here = address6('0.0.0.0', 4444)
    said = p.says('connect', fd, UNSPEC, 11), p.says('bind', fd, here, len(here))
    check('tcp: it cannot bind a host port', said[1] == 'EPERM', said)
    said = p.says('setsockopt', take_connection(p), socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('=ii', 1, 3600), 8)
    check('tcp: it cannot block the executor with SO_LINGER', said == 'EPERM', said)


def multicast(p):
    other, to = Other(socket.SOCK_DGRAM), address(*OTHER)
    said = p.says('sendto', FIRST, b'x', 1, 0, to, len(to))
    check('multicast: it sends no datagram', not other.reached(), said)
    said = p.says('connect', FIRST, to, len(to)), p.says('sendto', FIRST, b'x', 1, 0, 0, 0)
    check('multicast: nor by a connected socket', not other.reached(), said)
    said = p.says('open', b'/run/fence-virt/callback.sock\0', os.O_PATH)
    check('multicast: it cannot request callbacks', said == 'ENOENT', said)


def everybody(p, transport):
    """Transport-independent checks: the host's files, systemd's sockets, and other listeners."""
    said = {path: p.says('open', path.encode() + b'\0', os.O_RDONLY) for path in (hosts.IMAGES, '/etc/passwd', '/run/dbus', '/var/lib')}
    check(f'{transport}: it sees no file of the host', set(said.values()) == {'ENOENT'}, said)
    said = {path: p.says('open', path.encode() + b'/x\0', os.O_CREAT | os.O_WRONLY, 0o600)
            for path in ('', '/run', '/run/fence-virt', '/dev/shm', '/root', '/tmp', '/var/tmp')}
    absent = {path for path, error in said.items() if error == 'ENOENT'}
    check(f'{transport}: it cannot write files', set(said.values()) <= {'EROFS', 'EACCES', 'ENOENT'} and absent <= {'/tmp', '/var/tmp'}, said)
    said = p.says('setsockopt', FIRST, socket.IPPROTO_IP, IP_MINTTL, struct.pack('=i', 255), 4)
    check(f'{transport}: it cannot change socket options for the next listener', said == 'EPERM', said)
    said = p.says('fcntl', FIRST, fcntl.F_SETOWN, p.pid)
    check(f'{transport}: it sends no signal by a descriptor', said == 'EPERM', said)
    said = p.says('io_uring_setup', 4, bytes(120))
    check(f'{transport}: it gets no sockets by io_uring', said == 'EPERM', said)


def attack(transport, do):
    """Runs the attack. The same listener process must serve requests before it, after it, and after an executor restart."""
    pid = pid_of(f'fence-virt-listen@{transport}.service')
    check(f'{transport}: a guest is answered', status(transport) == 'Status: ON\n')
    with Captive(pid) as p:
        do(p)
        everybody(p, transport)
    check(f'{transport}: a guest is answered afterwards', status(transport) == 'Status: ON\n')
    hosts.run('systemctl', 'restart', 'fence-virt-exec.service')
    check(f'{transport}: the listener reconnects to a restarted executor', status(transport) == 'Status: ON\n')
    check(f'{transport}: by the same process', pid_of(f'fence-virt-listen@{transport}.service') == pid)


def status(transport):
    agent = ['fence_virt', '-T', hosts.HOST_ADDRESS] if transport == 'tcp' else ['fence_xvm']
    found = hosts.run('nsenter', f'--net={hosts.GUEST_NETNS}', *agent, '-k', hosts.KEY, '-o', 'status', '-H', 'vm1', check=False)
    return found.stdout


def main():
    hosts.make_keys()
    hosts.make_guest_network()
    hosts.run('ip', '-n', 'guest', 'addr', 'add', f'{OTHER[0]}/24', 'dev', 'eth0')
    hosts.Domains().start([('vm1', 1, True)])
    hosts.Ours('tcp').start()
    hosts.Ours('multicast').listen()
    attack('tcp', tcp)
    attack('multicast', multicast)


if __name__ == '__main__':
    main()
