# SPDX-License-Identifier: LGPL-2.1-or-later
"""Reboots many guests at staggered times, then restarts or kills a component, so that one fault hits every phase of a reboot. No reply may
be false, and each domain must be killed once, run again, and get one audit record."""

import contextlib
import json
import os
import re
import select
import signal
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from harness import hosts  # noqa: E402
from harness.stall import pids  # noqa: E402

GUESTS, ROUNDS = 20, 6      # of stuck guests; 120 moments
SPAN = 11.8         # duration of their reboot in seconds, ten of which libvirt waits for QEMU to exit
PAUSE = 1.0         # between two rounds
HEALTHY, STEP = 16, 0.04    # healthy guests, whose reboot takes half a second, and seconds between two of them
BACK = 60.0         # seconds allowed for a domain to run again and for its audit record to appear
REBOOTS = ('rebooted', 'off-start-failed')    # FENCE_RESULT values that end a reboot; a slow start has off-proven first
KILLS = ('off-proven', *REBOOTS)
# All guests are rebooted at once and by one requester, more than 120 times in the last minute.
CONF = '''[Executor]
WorkersMax=64
[Limits]
FencesPerMinuteRequester=0
'''


def restart_executor():
    hosts.run('systemctl', 'restart', 'fence-virt-exec.service')


def kill(*programs):
    def blow():
        for pid in pids(set(programs)):
            with contextlib.suppress(ProcessLookupError):       # workers may end with their executor
                os.kill(pid, signal.SIGKILL)
    return blow


class Records:
    """Follows the audit records of each domain."""

    def __init__(self):
        self.results, self.last_message, self.lock = {}, {}, threading.Lock()
        self.journal = subprocess.Popen(['journalctl', '-f', '-n', 'all', '-t', 'fence-virt', '-o', 'json'], stdout=subprocess.PIPE)
        threading.Thread(target=self.follow, daemon=True).start()

    def follow(self):
        for line in self.journal.stdout:
            record = json.loads(line)
            with self.lock:
                self.results.setdefault(record.get('FENCE_TARGET'), []).append(record.get('FENCE_RESULT'))
                self.last_message[record.get('FENCE_TARGET')] = record.get('MESSAGE')

    def kills(self, name):
        with self.lock:
            return [result for result in self.results.get(name, []) if result in KILLS]

    def reboots(self, name):
        return [result for result in self.kills(name) if result in REBOOTS]


class Machine:
    """A domain, whose actual state is read independently of fence-virt."""

    def __init__(self, number, records):
        self.name, self.number, self.records = f'vm{number}', number, records
        self.n_asked, self.n_hit, self.lies = 0, 0, []

    def pid(self):
        """Of its QEMU; None when there is none that lives. A zombie lives while it has other threads."""
        try:
            with open(f'/run/libvirt/qemu/{self.name}.pid', encoding='ascii') as file:
                pid = int(file.read())
            with open(f'/proc/{pid}/stat', encoding='ascii') as file:
                fields = file.read().rsplit(')', 1)[1].split()
            state, n_threads = fields[0], int(fields[17])
            return pid if state not in 'ZX' or n_threads > 1 else None
        except (OSError, ValueError):
            return None

    def n_starts(self):
        with open(f'/var/log/libvirt/qemu/{self.name}.log', encoding='utf-8', errors='replace') as file:
            return sum(': starting up' in line for line in file)

    def n_starts_lost(self, since):
        """Counts the new QEMUs that libvirt before 11.3 has mistaken for the old one and killed; see "Dropped starts" in fenced-gate(8).
        A second kill of ours would look the same to fenced-gate, so none counts unless we have asked for exactly one."""
        journal = hosts.run('journalctl', '--since', f'@{since:.6f}', '-o', 'cat', '-t', 'fenced-change', '-t', 'fenced-gate',
                            '-t', 'fence-virt-hook').stdout
        kills = re.findall(f'Asked to (?:kill|signal) domain {hosts.uuid(self.number)}', journal)
        # Before its monitor is up, QEMU says nothing of the signal. After the start, only the hook sees it.
        attempt = f'Not starting the domain {self.name} yet|Cannot restart domain {hosts.uuid(self.number)}'
        lost = re.findall(f'(?:{attempt}).*(?:terminating on signal 15 from pid .*libvirtd|process exited while connecting to monitor)|'
                          f'Domain {self.name}: libvirt has killed its new QEMU', journal)
        return len(lost) if len(kills) == 1 else 0

    def hangs(self):
        """Whether libvirtd died just before spawning QEMU, which leaves the domain starting forever."""
        try:
            with open(f'/run/libvirt/qemu/{self.name}.xml', encoding='utf-8') as file:
                return "pid='0'" in file.read(1000)
        except FileNotFoundError:
            return False

    def restart_is_held(self):
        """Whether libvirt was too slow for the worker, which has left the restart to the start gate."""
        return os.path.exists(f'/run/fence-virt-hook/held/{hosts.uuid(self.number)}')

    def is_told_to_die(self, pid):
        """Whether SIGTERM is pending for the stopped process."""
        try:
            with open(f'/proc/{pid}/status', encoding='ascii') as file:
                pending = next(line for line in file if line.startswith('ShdPnd:'))
        except (OSError, StopIteration):
            return False
        return int(pending.split()[1], 16) >> (signal.SIGTERM - 1) & 1 == 1

    def ask(self, action):
        return subprocess.run(['fence_virt', '-T', '127.0.0.1', '-k', hosts.KEY, '-t', '60', '-o', action, '-H', self.name],
                              capture_output=True, check=False).returncode

    def is_spared(self, pid):
        """Whether no kill has started or will start. "on" is answered only after earlier operations have finished."""
        return self.pid() == pid and not self.is_told_to_die(pid) and self.ask('on') == 0 and self.pid() == pid

    def reboot(self, is_stuck, starts=1):
        """Requests a reboot and waits for all its effects. Returns the time of the reply."""
        before, reboots, n_starts = self.pid(), self.records.reboots(self.name), self.n_starts()
        since = time.time()
        if is_stuck:
            os.kill(before, signal.SIGSTOP)
        self.n_asked += 1
        status = self.ask('reboot')
        answered = time.monotonic()
        if status == 0 and self.pid() == before:
            self.lies.append('was told that it was rebooted, and was never off')
        while self.records.reboots(self.name) == reboots:
            if status != 0 and self.is_spared(before):
                return answered
            if time.monotonic() > answered + BACK:
                self.lies.append(f'died without a record (last message: {self.records.last_message.get(self.name)})')
                break
            time.sleep(0.05)
        # The hook repeats a start whose QEMU libvirt has killed by mistake.
        while (self.restart_is_held() or not (self.pid() or self.hangs())) and time.monotonic() < answered + BACK:
            time.sleep(0.05)
        if self.pid() in (before, None) and not (self.hangs() and self.records.reboots(self.name)[-1:] == ['off-start-failed']):
            self.lies.append(f'does not run again (last message: {self.records.last_message.get(self.name)})')
            hosts.run('virsh', '-q', 'start', self.name, check=False)
        elif (n_extra := self.n_starts() - n_starts - starts) > 0 and n_extra > self.n_starts_lost(since):
            self.lies.append('died twice')
        return answered


def at(when):
    time.sleep(max(0.0, when - time.monotonic()))


def in_threads(function, machines, step):
    """Runs function(machine, phase) for all machines concurrently; phases are `step` apart."""
    threads = [threading.Thread(target=function, args=(machine, i * step)) for i, machine in enumerate(machines)]
    for thread in threads:
        thread.start()
    return threads


def strike_stuck(machines, blow, n):
    """Runs round n, whose fault hits every machine in a different phase."""
    when = time.monotonic() + SPAN + PAUSE
    step = SPAN / len(machines)

    def guest(machine, phase):
        at(when - phase - n * step / ROUNDS)
        begin = time.monotonic()
        answered = machine.reboot(True)
        machine.n_hit += begin <= when <= answered

    threads = in_threads(guest, machines, step)
    at(when)
    blow()
    for thread in threads:
        thread.join()


def strike_healthy(machines, blow, starts):
    """Injects the fault as soon as the middle machine's QEMU has exited."""
    begin = time.monotonic()
    witness = os.pidfd_open(machines[len(machines) // 2].pid())

    def guest(machine, phase):
        at(begin + phase)
        machine.reboot(False, starts)

    threads = in_threads(guest, machines, STEP)
    select.select([witness], [], [], BACK)
    os.close(witness)
    blow()
    for thread in threads:
        thread.join()


def judge(what, machines):
    n, lies = 0, []
    for machine in machines:
        n += machine.n_asked
        lies += [f'{machine.name} {lie}' for lie in machine.lies]
        machine.n_asked, machine.lies = 0, []
    name = f'{what}: {n} reboots are true, finished, and recorded once'
    print(f'FAIL {name}: {len(lies)} times {"; ".join(lies)}' if lies else f'PASS {name}', flush=True)
    if lies:
        print(hosts.run('journalctl', '-n', '2000', '--no-pager', '-o', 'short-precise').stdout, file=sys.stderr)


def main():
    hosts.make_keys()
    with open('/etc/libvirt/libvirtd.conf', 'a', encoding='ascii') as file:
        file.write('max_workers = 100\n')       # it waits for as many QEMUs at once
    hosts.run('systemctl', 'start', 'libvirtd.socket')
    hosts.wait_until('libvirtd', lambda: hosts.run('virsh', '-q', 'list', check=False).returncode == 0, 60)
    records = Records()
    machines = [Machine(n, records) for n in range(1, GUESTS + 1)]
    for machine in machines:
        hosts.start_qemu(machine.name, machine.number)
    hosts.Ours('tcp', uri=[hosts.QEMU_URI], conf=CONF).start()

    for n in range(ROUNDS):
        strike_stuck(machines, restart_executor, n)
    judge('the executor is restarted at every moment of a reboot', machines)
    n_hit = sum(machine.n_hit for machine in machines)
    enough = GUESTS * ROUNDS * 3 // 4
    print(f'PASS at least {enough} were under way' if n_hit >= enough else f'FAIL at least {enough} were under way: {n_hit}')

    # libvirtd comes last: it may leave a domain that cannot be started, and it kills a half-started QEMU.
    for what, programs, starts in (('workers are', ['fenced-worker'], 1), ('the executor is', ['fenced-exec'], 1),
                                   ('the executor and its workers are', ['fenced-exec', 'fenced-worker'], 1),
                                   ('libvirtd is', ['libvirtd'], 2)):
        strike_healthy(machines[:HEALTHY], kill(*programs), starts)
        judge(f'{what} killed when a QEMU has died', machines)


if __name__ == '__main__':
    main()
