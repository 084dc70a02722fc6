# SPDX-License-Identifier: LGPL-2.1-or-later
"""complete.py bash|zsh TEXT...: types each TEXT and a tab into an interactive shell, and prints the resulting line."""

import os
import pty
import re
import select
import sys

# Control-T prints the line between two markers, and clears it.
SHELLS = {
    "bash": (["bash", "--norc", "-i"], ". /usr/share/bash-completion/bash_completion; "
             r"""show() { printf '<%s%s>\n' '<' "$READLINE_LINE>"; READLINE_LINE=; }; bind -x '"\C-t": show'"""),
    "zsh": (["zsh", "-f", "-i"], "autoload compinit; compinit -D; bindkey -e; "
            r"""show() { printf '<%s%s>\n' '<' "$BUFFER>"; BUFFER=; }; zle -N show; bindkey '^T' show"""),
}


def read_line(terminal):
    seen = b""
    while not (found := re.search(rb"<<(.*)>>", seen)):
        if not select.select([terminal], [], [], 60)[0]:
            sys.exit(f"the shell does not answer: {seen!r}")
        seen += os.read(terminal, 4096)
    return found[1].decode()


def main():
    argv, set_up = SHELLS[sys.argv[1]]
    pid, terminal = pty.fork()
    if pid == 0:
        os.execvpe(argv[0], argv, {**os.environ, "TERM": "vt100"})
    os.write(terminal, f"{set_up}; show\n".encode())
    read_line(terminal)
    for text in sys.argv[2:]:
        os.write(terminal, f"{text}\t\x14".encode())
        print(read_line(terminal).rstrip())
    os.close(terminal)


main()
