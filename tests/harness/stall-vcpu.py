# SPDX-License-Identifier: LGPL-2.1-or-later
"""stall-vcpu.py PID: stops the first vCPU thread of a QEMU process, until this program is killed or QEMU exits. QEMU then takes SIGTERM, and
waits forever for that thread; so does any job that pauses the guest. Prints "stalled" once the thread has stopped."""

import ctypes
import os
import pathlib
import sys

PTRACE_SEIZE, PTRACE_INTERRUPT = 0x4206, 0x4207
WAIT_FOR_THREADS = 0x40000000       # __WALL


def main(pid):
    libc = ctypes.CDLL(None, use_errno=True)
    try:
        thread = next(int(task.name) for task in pathlib.Path(f'/proc/{pid}/task').iterdir() if 'TCG' in (task / 'comm').read_text())
    except (OSError, StopIteration):
        sys.exit(f'Process {pid} has exited, or has no vCPU thread')
    for request in PTRACE_SEIZE, PTRACE_INTERRUPT:
        if libc.ptrace(request, thread, None, None) < 0:
            sys.exit(f'Cannot stop thread {thread} of QEMU process {pid}: {os.strerror(ctypes.get_errno())}')
    # A killed process remains until its tracer has collected the thread.
    while os.WIFSTOPPED(os.waitpid(thread, WAIT_FOR_THREADS)[1]):
        print('stalled', flush=True)


if __name__ == '__main__':
    main(int(sys.argv[1]))
