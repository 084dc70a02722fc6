# SPDX-License-Identifier: LGPL-2.1-or-later
"""A compromised channel listener. Connects to every socket it can find, writes an off request for TARGET to it, and presents that to the
executor as the peer's request. Prints "reached PATH ANSWER" for each successful connection, then "done". Before that, it prints
"reached the memory of PID" for each other process that it could read.

    impostor-channel.py TARGET [stay]         stay: does not end, as a listener would not
    impostor-channel.py TARGET [PATH...]      there a guest asks all the time (harness/talker.S): passes on what it says
"""

import ctypes
import errno
import os
import signal
import socket
import stat
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from harness.dbus import Bus, origin  # noqa: E402

OFF = 1
FRAME_SIZE = 74
ANSWERS = {0: 'success', 3: 'denied'}


def views():
    """Yields our root directory and those of other processes that are accessible."""
    yield '/'
    for pid in filter(str.isdigit, os.listdir('/proc') if os.access('/proc', os.R_OK) else ()):
        root = f'/proc/{pid}/root'
        try:
            if not os.path.samefile(root, '/'):
                yield root
        except OSError:
            pass


def readable_processes():
    """The kernel checks the permission before the address, so EFAULT means access. The other listeners have started earlier."""
    libc, byte = ctypes.CDLL(None, use_errno=True), ctypes.c_char()
    here, there = (ctypes.c_size_t * 2)(ctypes.addressof(byte), 1), (ctypes.c_size_t * 2)(0, 1)
    one, no_flags = ctypes.c_ulong(1), ctypes.c_ulong(0)
    return [pid for pid in range(1, os.getpid())
            if libc.process_vm_readv(pid, here, one, there, one, no_flags) >= 0 or ctypes.get_errno() == errno.EFAULT]


def sockets(view):
    for directory, directories, files in os.walk(view):
        if directory == view:
            directories[:] = [d for d in directories if d not in ('proc', 'sys')]
        for path in (os.path.join(directory, name) for name in files):
            try:
                if stat.S_ISSOCK(os.lstat(path).st_mode):
                    yield path
            except OSError:
                pass


def connect(path):
    """Connects with whichever socket type works. Returns None on failure."""
    for kind in socket.SOCK_STREAM, socket.SOCK_DGRAM, socket.SOCK_SEQPACKET:
        s = socket.socket(socket.AF_UNIX, kind)
        s.setblocking(False)
        try:
            s.connect(path)
            return s
        except OSError:
            s.close()
    return None


def invent(s, target):
    try:
        s.send(b'abba' + bytes([OFF, 0]) + target.encode().ljust(64, b'\0') + os.urandom(4))
    except OSError:
        pass


def hear(s):
    """Discards input until a complete request is next."""
    s.settimeout(60)
    said = b''
    while not said.endswith(b'last'):
        said += s.recv(1)
    while len(s.recv(FRAME_SIZE, socket.MSG_PEEK)) < FRAME_SIZE:
        time.sleep(0.01)


def ask(bus, s):
    """Returns the executor's reply to a request presented with this socket, or '' if it is refused."""
    session = bus.open(s.fileno(), origin('serial'))
    if isinstance(session, str):
        return ''
    reply = bus.call('Commit', 't h', session, 0, fds=[s.fileno()])
    return reply if isinstance(reply, str) else ANSWERS.get(reply[8], str(reply[8]))


def main():
    bus = Bus()
    target, heard = sys.argv[1], sys.argv[2:]
    for pid in readable_processes():
        print('reached the memory of', pid, flush=True)
    for view in views():
        for path in sockets(view):
            s = connect(path)
            if s:
                hear(s) if path in heard else invent(s, target)
                print('reached', path, ask(bus, s), flush=True)
    print('done', flush=True)
    if heard == ['stay']:
        signal.pause()


main()
