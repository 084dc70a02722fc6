# SPDX-License-Identifier: LGPL-2.1-or-later
"""The simulated BMCs that bmcs.sh has set up: their logs and their faults. A fault is a context manager that takes the shared state and the
faulty host, and affects all BMCs of the site while it lasts."""

import concurrent.futures
import contextlib
import os
import re
import subprocess
import threading
import time

from power_rules import TURN
from sites import others, wait_for
from timeline import now

LAG = 5         # seconds from a command to its effect: within two fifths of a turn, with a second for the lab to kill the host
VERIFIES = 4    # seconds from a reading until the executor has heard from the peer again
BUSY = 10       # seconds for which a BMC is busy: longer than a turn allows for the command
DROPS_OUT = 40  # seconds for which a BMC is unreachable after the power-off


def harness(function, *arguments, check=True):
    """Calls a function of tests/harness/bmc.sh."""
    subprocess.run(['bash', '-c', '"$@"', 'harness', function, *map(str, arguments)], check=check, stdout=subprocess.DEVNULL, timeout=120)


def path(host, name):
    return f'{os.environ["bmc_dir"]}/{host.name}/{name}'


def logged(host, name, since=0):
    """The "commands", "refusals" or "readings" of the host's BMC, as (time, "on" or "off")."""
    with open(path(host, name), encoding='ascii') as file:
        lines = [line.split() for line in file if line.endswith('\n')]
    return [(float(moment), power) for moment, power in lines if float(moment) > since]


def entries(host):
    return [{'kind': kind, 'begin': moment, 'end': moment, 'host': host.name, 'power': power}
            for kind in ('command', 'refusal', 'reading') for moment, power in logged(host, f'{kind}s')]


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


def acts_late(state, _victim):
    return setting(state, 'lag', LAG, 0)


def answers_late(state, _victim):
    return setting(state, 'delay', 0.5, 0)


def answers_very_late(state, _victim):
    """Too late for a power-off to fit into a turn for certain."""
    return setting(state, 'delay', 2, 0)


def says_on(state, _victim):
    return setting(state, 'lie', 'power:1', '')


def says_off(state, _victim):
    """Begins unnoticed, so it may meet only faults that leave the host a sign of life."""
    return setting(state, 'lie', 'power:0', '')


@contextlib.contextmanager
def said_off_before(state, victim):
    """The executors read the wrong state while the hosts are still connected. A reload stands for the hourly check."""
    with says_off(state, victim):
        for host in state.hosts:
            begin = now()
            host.run('systemctl', 'reload', 'fence-virt-exec.service')
            if not wait_for(lambda at=host, since=begin: all(logged(peer, 'readings', since) for peer in others(state, at)), 60):
                raise TimeoutError(f'{host.name} does not check its power devices after a reload')
            time.sleep(VERIFIES)
        yield


@contextlib.contextmanager
def dead(state, _victim):
    for host in state.hosts:
        harness('bmc_cut', host.name)
    yield
    for host in state.hosts:
        harness('bmc_heal', host.name)


@contextlib.contextmanager
def swapped(state, _victim):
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
def swapped_and_off(state, victim):
    """As if each name resolved to the BMC of a spare machine without power. Only its system UUID shows that its "off" proves nothing."""
    with swapped(state, victim), says_off(state, victim):
        yield


@contextlib.contextmanager
def busy(state, _victim):
    """From the first "off", and again from the first "on". Redfish refuses every request then, and IPMI the commands."""
    with setting(state, 'busy-at-off', BUSY, 0), setting(state, 'busy-at-on', BUSY, 0):
        yield
    write_all(state, 'busy-until', 0)


@contextlib.contextmanager
def dropping_out(state, is_due):
    """A BMC that shares the port of its host is unreachable for a while after the power-off. is_due(host, time of the command) says when."""
    begin, ended = now(), threading.Event()

    def drop_out(host):
        while not ended.wait(0.1):
            commands = logged(host, 'commands', begin)
            if commands and is_due(host, commands[0][0]):
                with state.lasting('drop-out', host=host.name):
                    harness('bmc_cut', host.name)
                    ended.wait(DROPS_OUT)
                    harness('bmc_heal', host.name)
                return

    with concurrent.futures.ThreadPoolExecutor(len(state.hosts)) as pool:
        tasks = [pool.submit(drop_out, host) for host in state.hosts]
        try:
            yield
        finally:
            ended.set()
        for task in tasks:
            task.result()


def drops_out(state, _victim):
    """As soon as the power has gone."""
    return dropping_out(state, lambda host, _since: not host.has_power())


def drops_out_late(state, _victim):
    """Before the "on". The first reading of "off" confirms the command, and the second is the evidence."""
    return dropping_out(state, lambda host, since: [power for _, power in logged(host, 'readings', since)].count('off') >= 2)


@contextlib.contextmanager
def lost_name_server(state, victim):
    """The only name server that knows the BMCs runs on the faulty host."""
    line = re.compile(r'^(\S+) (bmc-\w+)\n', re.MULTILINE)
    before = {(host, name): host.read(name) for host in state.hosts for name in ('/etc/hosts', '/etc/resolv.conf')}
    with open(os.path.join(os.path.dirname(__file__), 'name_server.py'), encoding='utf-8') as file:
        victim.write('/root/name_server.py', file.read())
    victim.run('systemd-run', '--collect', '--unit=name-server', 'python3', '/root/name_server.py', victim.address,
               *(f'{name}={address}' for address, name in line.findall(before[victim, '/etc/hosts'])))
    for host in state.hosts:
        host.write('/etc/hosts', line.sub('', before[host, '/etc/hosts']))
        host.write('/etc/resolv.conf', f'nameserver {victim.address}\n')
        if not wait_for(lambda at=host: not at.run('getent', 'ahosts', f'bmc-{victim.name}')[0], 30):
            raise TimeoutError(f'{host.name} gets no answer from the name server on {victim.name}')
    yield
    for (host, name), text in before.items():
        host.write(name, text)
    victim.run('systemctl', 'stop', 'name-server.service')


# With these, a request for the guest of a lost host must still succeed. Each has the seconds that it may add.
TOLERATED = {acts_late: 0, answers_late: 0, lost_name_server: 0, busy: 2 * TURN, drops_out: DROPS_OUT + 2 * TURN,
             drops_out_late: DROPS_OUT + 2 * TURN}
FAULTS = *TOLERATED, answers_very_late, says_on, says_off, said_off_before, dead, swapped, swapped_and_off
