# SPDX-License-Identifier: LGPL-2.1-or-later
"""The simulated BMCs that bmcs.sh has set up: their logs and their faults. A fault is a context manager that takes the shared state, and
affects all BMCs of the site while it lasts."""

import contextlib
import os
import re
import subprocess
import time

from sites import others, wait_for
from timeline import now

LAG = 5         # seconds from a command to its effect: within two fifths of a turn, with a second for the lab to kill the host
VERIFIES = 4    # seconds from a reading until the executor has heard from the peer again


def harness(function, *arguments, check=True):
    """Calls a function of tests/harness/bmc.sh."""
    subprocess.run(['bash', '-c', '"$@"', 'harness', function, *map(str, arguments)], check=check, stdout=subprocess.DEVNULL, timeout=120)


def path(host, name):
    return f'{os.environ["bmc_dir"]}/{host.name}/{name}'


def logged(host, name, since=0):
    """The "commands" or "readings" of the host's BMC, as (time, "on" or "off")."""
    with open(path(host, name), encoding='ascii') as file:
        lines = [line.split() for line in file if line.endswith('\n')]
    return [(float(moment), power) for moment, power in lines if float(moment) > since]


def entries(host):
    return [{'kind': kind, 'begin': moment, 'end': moment, 'host': host.name, 'power': power}
            for kind in ('command', 'reading') for moment, power in logged(host, f'{kind}s')]


def write_all(state, name, value):
    for host in state.hosts:
        with open(path(host, f'{name}.new'), 'w', encoding='ascii') as file:
            file.write(f'{value}\n')
        os.rename(file.name, path(host, name))


@contextlib.contextmanager
def setting(state, name, value, normal):
    write_all(state, name, value)
    yield
    write_all(state, name, normal)


def sound(_state):
    return contextlib.nullcontext()


def acts_late(state):
    return setting(state, 'lag', LAG, 0)


def answers_late(state):
    return setting(state, 'delay', 0.5, 0)


def answers_very_late(state):
    """Too late for a power-off to fit into a turn for certain."""
    return setting(state, 'delay', 2, 0)


def says_on(state):
    return setting(state, 'lie', 'power:1', '')


def says_off(state):
    """Begins unnoticed, so it may meet only faults that leave the host a sign of life."""
    return setting(state, 'lie', 'power:0', '')


@contextlib.contextmanager
def said_off_before(state):
    """The executors read the wrong state while the hosts are still connected. A reload stands for the hourly check."""
    with says_off(state):
        for host in state.hosts:
            begin = now()
            host.run('systemctl', 'reload', 'fence-virt-exec.service')
            if not wait_for(lambda at=host, since=begin: all(logged(peer, 'readings', since) for peer in others(state, at)), 60):
                raise TimeoutError(f'{host.name} does not check its power devices after a reload')
            time.sleep(VERIFIES)
        yield


@contextlib.contextmanager
def dead(state):
    for host in state.hosts:
        harness('bmc_cut', host.name)
    yield
    for host in state.hosts:
        harness('bmc_heal', host.name)


@contextlib.contextmanager
def swapped(state):
    """The name of each BMC resolves to the BMC of another host."""
    names = [host.name for host in state.hosts]
    following = dict(zip(names, names[1:] + names[:1]))
    before = {host: host.read('/etc/hosts') for host in state.hosts}
    for host, text in before.items():
        host.write('/etc/hosts', re.sub(r'(?<= bmc-)\w+', lambda match: following[match[0]], text))
    yield
    for host, text in before.items():
        host.write('/etc/hosts', text)


@contextlib.contextmanager
def swapped_and_off(state):
    """As if each name resolved to the BMC of a spare machine without power. Only its system UUID shows that its "off" proves nothing."""
    with swapped(state), says_off(state):
        yield
