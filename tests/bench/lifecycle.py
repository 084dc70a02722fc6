# SPDX-License-Identifier: LGPL-2.1-or-later
"""Reports when libvirt has started a domain. Listens for lifecycle events on a read-only connection, and makes no calls meanwhile.
The listener is a process of its own, because libvirt's event loop would also serve the other connections of the caller.

    lifecycle.py URI        prints "ready", then the monotonic time and the domain's name for each start"""

import contextlib
import ctypes
import os
import select
import subprocess
import sys
import time

EVENT_ID_LIFECYCLE, EVENT_STARTED = 0, 2        # from libvirt-domain.h


class Starts:
    def __init__(self, process):
        self.process = process

    def line(self, deadline):
        """Empty after the deadline."""
        if not select.select([self.process.stdout], [], [], max(0, deadline - time.monotonic()))[0]:
            return ''
        line = self.process.stdout.readline()
        if not line:
            raise RuntimeError('the listener for lifecycle events has exited')
        return line.decode()

    def wait(self, names, deadline):
        """Maps each of the domains that starts before the deadline to the monotonic time of its start."""
        times = {}
        while len(times) < len(names) and (line := self.line(deadline)):
            when, name = line.split()
            if name in names:
                times[name] = float(when)
        return times


@contextlib.contextmanager
def watch(uri):
    # Unbuffered, so that select() sees every line that has not been read.
    with subprocess.Popen([sys.executable, os.path.abspath(__file__), uri], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, bufsize=0) as process:
        try:
            starts = Starts(process)
            if starts.line(time.monotonic() + 30) != 'ready\n':
                raise RuntimeError(f'cannot listen for the lifecycle events of {uri}')
            yield starts
        finally:
            process.kill()


def main():
    libvirt = ctypes.CDLL('libvirt.so.0')
    libvirt.virConnectOpenReadOnly.restype = ctypes.c_void_p
    libvirt.virDomainGetName.restype = ctypes.c_char_p

    @ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_void_p, ctypes.c_void_p, ctypes.c_int, ctypes.c_int, ctypes.c_void_p)
    def on_event(_connection, domain, event, _detail, _userdata):
        if event == EVENT_STARTED:
            print(time.monotonic(), libvirt.virDomainGetName(ctypes.c_void_p(domain)).decode(), flush=True)
        return 0

    libvirt.virEventRegisterDefaultImpl()
    connection = ctypes.c_void_p(libvirt.virConnectOpenReadOnly(sys.argv[1].encode()))
    if libvirt.virConnectDomainEventRegisterAny(connection, None, EVENT_ID_LIFECYCLE, on_event, None, None) < 0:
        return 1
    print('ready', flush=True)
    while libvirt.virEventRunDefaultImpl() == 0:
        pass
    return 1


if __name__ == '__main__':
    sys.exit(main())
