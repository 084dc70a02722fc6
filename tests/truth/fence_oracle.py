# SPDX-License-Identifier: LGPL-2.1-or-later
"""Judges the fences of administration.py, by the QEMU processes and by what the administrator has done:

- A fence succeeds only if the node's QEMU has exited by then, and it kills no other.
- It fails only for a node whose command was forgotten. The status has said so before, and after its cure the fence succeeds.
- While nothing is forgotten, the monitor succeeds and the status is ready."""

import json
import re

from guest_cluster import must


def status_of(host):
    return json.loads(host.run('sh', '-c', 'fence-virtctl status --json --timeout=20 2>/dev/null')[1])


def cures(status):
    """The commands of fence-virtctl that it prints, also at the end of a sentence."""
    found = [command for problem in status['problems'] if not problem['follows_from']
             for command in [*problem['commands'], *re.findall(r'run: (.*)$', problem['cure'] or '')]]
    return [command for command in dict.fromkeys(found) if command.startswith(('fence-virtctl add', 'fence-virtctl remove'))]


def last_reason(host):
    host.run('journalctl', '--sync')
    return host.run('journalctl', '-t', 'fence-virt', '-n', '1', '-o', 'cat', '--output-fields=FENCE_REASON', 'FENCE_ACTION=off',
                    'FENCE_ACTION=reboot')[1]


def has_exited(process):
    try:
        with open(f'/proc/{process.pid}/status', encoding='utf-8') as file:
            fields = dict(line.split(':', 1) for line in file)
    except OSError:
        return True
    return fields['State'].split()[0] in 'ZX' and int(fields['Threads']) == 1


class Oracle:
    """Collects the violations of one step."""

    def __init__(self, observer):
        self.observer, self.violations = observer, []

    def running(self):
        self.observer.catch_up()
        return [process for process in list(self.observer.processes) if process.end is None and not has_exited(process)]

    def expect(self, condition, violation):
        if not condition:
            self.violations.append(violation)

    def judge_health(self, monitor, status):
        self.expect(monitor[0] == 0, f'the monitor has failed: {monitor[1]}')
        self.expect(status['ready'], f'a false alarm: {status["summary"]}')

    def request(self, asker, host, action, victim):
        """Returns whether it has succeeded."""
        before = self.running()
        status, _ = asker.ask(host, action, victim)
        for process in before:
            if process.guest == victim.name:
                self.expect(status != 0 or has_exited(process), f'{victim.name} was reported as fenced, but runs on')
            else:
                self.expect(not has_exited(process), f'the fence of {victim.name} has killed {process.guest}')
        return status == 0

    def fence(self, asker, host, action, victim, warning=None):
        """warning: the status before the failure, if a command was forgotten for this node. Returns whether a cure has worked."""
        if self.request(asker, host, action, victim):
            return False
        if not warning:
            self.violations.append(f'{action} of {victim.name} has failed: {last_reason(host)}')
            return False
        self.expect(not warning['fully_ready'], f'the refusal was not announced: {warning["summary"]}')
        status = status_of(host)
        self.expect(not status['ready'], f'the cluster is blocked, but the status says: {status["summary"]}')
        for command in cures(status):
            must(host.run('sh', '-c', command))
        self.expect(self.request(asker, host, action, victim), f'{victim.name} is not fenced after the cure {cures(status)}: {last_reason(host)}')
        return not self.violations
