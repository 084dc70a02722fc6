#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""terminal.py PROMPT KEYS COMMAND...: runs the command on a terminal, and types KEYS once it has printed PROMPT.

KEYS may have escapes such as \\n and \\x04. Prints the output, and exits like the command; with 128 and the number after a signal."""

import contextlib
import os
import pty
import sys

prompt, keys, *command = sys.argv[1:]
pid, terminal = pty.fork()
if pid == 0:
    os.execvp(command[0], command)
output, has_typed = b'', False
with contextlib.suppress(OSError):  # EIO, once the command has ended
    while chunk := os.read(terminal, 4096):
        output += chunk
        if not has_typed and prompt.encode() in output:
            os.write(terminal, keys.encode().decode('unicode_escape').encode('latin-1'))
            has_typed = True
sys.stdout.buffer.write(output.replace(b'\r\n', b'\n'))
status = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
sys.exit(status if status >= 0 else 128 - status)
