# SPDX-License-Identifier: LGPL-2.1-or-later
"""Simulates a compromised process: injects system calls into a running process, where they are subject to its sandbox, file
descriptors and seccomp filters. x86-64 only, like the domains of these tests."""

import ctypes
import errno
import os
import struct

ATTACH, DETACH, STEP, GETREGS, SETREGS = 16, 17, 9, 12, 13
REGISTERS = ('r15 r14 r13 r12 rbp rbx r11 r10 r9 r8 rax rcx rdx rsi rdi orig_rax rip cs eflags rsp ss fs_base gs_base ds es fs '
             'gs').split()
ARGUMENTS = 'rdi rsi rdx r10 r8 r9'.split()
SYSCALL = b'\x0f\x05'
CALLS = {'open': 2, 'close': 3, 'mmap': 9, 'socket': 41, 'connect': 42, 'accept': 43, 'sendto': 44, 'sendmsg': 46, 'shutdown': 48, 'bind': 49,
         'listen': 50, 'getpeername': 52, 'setsockopt': 54, 'clone': 56, 'fcntl': 72, 'accept4': 288, 'sendmmsg': 307,
         'io_uring_setup': 425, 'io_uring_enter': 426, 'io_uring_register': 427}

libc = ctypes.CDLL(None, use_errno=True)
libc.ptrace.argtypes = [ctypes.c_long, ctypes.c_long, ctypes.c_void_p, ctypes.c_void_p]
libc.ptrace.restype = ctypes.c_long


class Captive:
    """with Captive(pid) as p: p.call('connect', fd, address, len(address)). Copies bytes into the process, which stays stopped."""

    def __init__(self, pid):
        self.pid = pid

    def ptrace(self, request, data=None):
        if libc.ptrace(request, self.pid, None, data) < 0:
            error = ctypes.get_errno()
            raise OSError(error, os.strerror(error))

    def wait(self):
        _, status = os.waitpid(self.pid, 0x40000000)    # __WALL
        if not os.WIFSTOPPED(status):
            raise ProcessLookupError(f'{self.pid} has ended: {status}')

    def registers(self, new=None):
        buffer = ctypes.create_string_buffer(8 * len(REGISTERS))
        if new:
            buffer.raw = struct.pack(f'={len(REGISTERS)}Q', *(new[name] for name in REGISTERS))
            self.ptrace(SETREGS, buffer)
            return new
        self.ptrace(GETREGS, buffer)
        return dict(zip(REGISTERS, struct.unpack(f'={len(REGISTERS)}Q', buffer.raw)))

    def __enter__(self):
        self.ptrace(ATTACH)
        self.wait()
        self.saved = self.registers()
        self.memory = os.open(f'/proc/{self.pid}/mem', os.O_RDWR)
        # the process is blocked in a system call, so the preceding instruction is a syscall
        if os.pread(self.memory, 2, self.saved['rip'] - 2) != SYSCALL:
            raise RuntimeError('it is not in a system call')
        return self

    def __exit__(self, *_):
        self.registers(self.saved)
        os.close(self.memory)
        self.ptrace(DETACH)

    def call(self, name, *arguments):
        """Returns the kernel's result, a negative errno on failure. Each bytes argument gets a 256-byte buffer."""
        registers = dict(self.saved, rip=self.saved['rip'] - 2, rax=CALLS[name], orig_rax=2 ** 64 - 1)
        room = self.saved['rsp'] - 8192
        for register, value in zip(ARGUMENTS, arguments):
            if isinstance(value, bytes):
                os.pwrite(self.memory, value, room)
                value, room = room, room + 256
            registers[register] = value % 2 ** 64
        self.registers(registers)
        self.ptrace(STEP)
        self.wait()
        result = self.registers()['rax']
        return result - 2 ** 64 if result >= 2 ** 63 else result

    def take(self, name, *arguments):
        """Like call(), but the call must succeed."""
        result = self.call(name, *arguments)
        if result < 0:
            raise OSError(-result, f'{name}: {os.strerror(-result)}')
        return result

    def message(self, address):
        """A struct msghdr, or mmsghdr, of one byte for this address; in its memory."""
        at = self.saved['rsp'] - 16384
        header = struct.pack('=QIxxxxQQQQixxxxQ', at + 128, len(address), at + 96, 1, 0, 0, 0, 0)
        os.pwrite(self.memory, header.ljust(96, b'\0') + struct.pack('=QQ', at + 128, 1).ljust(32, b'\0') + address, at)
        return at

    def says(self, name, *arguments):
        """Like call(), but returns 'ok' or the name of the error."""
        result = self.call(name, *arguments)
        return 'ok' if result >= 0 else errno.errorcode.get(-result, str(result))
