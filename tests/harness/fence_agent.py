#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""A mock fence agent that keeps its state in a directory and misbehaves on demand. It replaces a real agent in tests.

    DIRECTORY/machines/PLUG     "on" or "off", or the time at which it will be off
    DIRECTORY/ways/ACTION       how this action behaves, see WAYS; without the file it behaves correctly
    DIRECTORY/calls             log of calls, one "ACTION PLUG" a line"""

import os
import pathlib
import signal
import sys
import time

options = dict(line.rstrip('\n').split('=', 1) for line in sys.stdin)
place = pathlib.Path(options['directory'])
action, plug = options['action'], options.get('plug', '')


def fail(why, status=1):
    print(f'2026-01-01 00:00:00,000 ERROR: Failed: {why}\n\nPlease use -h for usage', file=sys.stderr)
    sys.exit(status)


def state():
    try:
        text = (place / 'machines' / plug).read_text()
    except OSError:
        fail(f'there is no machine {plug}')
    return text if text in ('on', 'off') else 'off' if time.time() >= float(text) else 'on'


def change(to):
    state()
    (place / 'machines' / plug).write_text(to)


def leave_child():
    """Leaves a child in another session that ignores signals and powers the machine off much later."""
    if os.fork():
        return
    os.setsid()
    if os.fork():
        os._exit(0)
    for number in range(1, 32):
        if number not in (signal.SIGKILL, signal.SIGSTOP, signal.SIGCHLD):
            signal.signal(number, signal.SIG_IGN)
    time.sleep(120)     # well after the 60 s that an agent's "off" gets
    change('late')
    os._exit(0)


def hang():
    leave_child()
    while True:
        signal.pause()


def bomb():
    """Each child exits as soon as it has forked the next."""
    os.setsid()
    while True:
        if os.fork():
            os._exit(0)


def flood():
    while True:
        os.write(1, b'Status: OFF\n' * 1000)


def leak():
    fail(f'wrong password {options["password"]} or {options["token"]}')


WAYS = {'hang': hang, 'flood': flood, 'leak': leak, 'bomb': lambda: bomb() if not os.fork() else hang(),
        'leave': leave_child,                           # and go on
        'lie': lambda: sys.exit(0), 'deny': lambda: sys.exit(1), 'crash': lambda: sys.exit(2), 'odd': lambda: sys.exit(7),
        'die': lambda: os.kill(os.getpid(), signal.SIGSEGV),
        'last': lambda: change(str(time.time() + 2)) or sys.exit(0),     # the machine needs 2 s to die
        'missing': lambda: (place / 'machines' / plug).exists() or print('Status: OFF') or sys.exit(2)}

with open(place / 'calls', 'a', encoding='utf-8') as calls:
    calls.write(f'{action} {plug}\n')
way = place / 'ways' / action
if way.exists():
    WAYS[way.read_text()]()
if action == 'status':
    print(f'Status: {state().upper()}')
    sys.exit(2 if state() == 'off' else 0)
elif action in ('on', 'off'):
    if state() == action:
        print(f'Success: Already {action.upper()}')
        sys.exit(0)
    time.sleep(0.2)
    change(action)
    print(f'Success: Powered {action.upper()}')
elif action == 'list-status':
    for plug in os.listdir(place / 'machines'):
        print(f'{plug},,{state()}')
elif action != 'monitor':
    fail(f'no such action: {action}')
