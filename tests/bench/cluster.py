# SPDX-License-Identifier: LGPL-2.1-or-later
"""Measures the cluster that tests/bench/cluster has set up.

    cluster.py LAB LOAD_PROGRAM --quick|'' off|answers|broker HOST..."""

import json
import os
import subprocess
import sys
from statistics import median

KEY = '/etc/fence-virt/keys/default.key'
HERE, THERE = 'vm1', 'vm401'        # a domain of the first host, and one of the second


class Cluster:
    def __init__(self, lab, load, hosts):
        self.lab, self.load_program, self.hosts = lab, load, hosts

    def on(self, host, *argv):
        return subprocess.run([self.lab, 'exec', host, *argv], check=True, stdout=subprocess.PIPE, text=True).stdout

    def load(self, **options):
        options = {'transport': 'tcp', 'host': '127.0.0.1', 'key': KEY, 'expect': 0, 'clients': 1, **options}
        return json.loads(self.on(self.hosts[0], self.load_program, *(part for name, value in options.items() for part in (f'--{name}', str(value)))))

    def off(self, target, host):
        """Returns the duration in milliseconds."""
        answer = self.load(action='off', target=target, count=1)
        assert not answer['failed'], f'{target} is not off'
        self.on(host, 'virsh', '-q', 'start', target)
        return answer['p50_us'] / 1000

    def memory(self):
        """The executor's memory on each host, in KiB, excluding the replay cache file, which has a fixed size but is not full yet."""
        script = 'grep ^Pss_Anon: /proc/$(systemctl show -P MainPID fence-virt-exec)/smaps_rollup'
        return [int(self.on(host, 'sh', '-c', script).split()[1]) for host in self.hosts]


def show(name, value, goal, met):
    print(f'{name:58} {"-":>13} {value:>12} {"":>16}  {goal:21} {"met" if met else "MISSED"}')
    return met


def measure_off(cluster, quick):
    times = {HERE: [], THERE: []}
    for i in range(20 if quick else 100):  # libvirt waits for a QEMU in steps, so single times differ by many milliseconds
        for target, host in ((HERE, cluster.hosts[0]), (THERE, cluster.hosts[1]))[::1 if i % 2 else -1]:
            times[target].append(cluster.off(target, host))
    more = median(times[THERE]) - median(times[HERE])
    return show('3 hosts: a QEMU machine off on another host, more than here', f'{more:.1f} ms', '<= 5 ms', more <= 5)


def measure_answers(cluster, quick, link=''):
    ask = {'action': 'status', 'target': THERE, 'clients': 32}
    seconds = 20 if quick else 60
    cluster.load(**ask, seconds=60)  # fill the replay cache
    before = cluster.memory()
    answer = cluster.load(**ask, seconds=seconds)
    grown = max(after / old for after, old in zip(cluster.memory(), before))
    failed = answer['failed']
    hosts = len(cluster.hosts)
    return all([
        show(f'{hosts} hosts{link}, {400 * hosts} domains: answers per second', f'{failed} failed' if failed else f'{answer["rate"]:.0f} /s', '>= 200 /s',
             not failed and answer['rate'] >= 200),
        show('the same: memory of the executors afterwards', f'{grown:.2f} x', '<= 1.05 x before', grown <= 1.05)])


def measure_broker(cluster, quick):
    return measure_answers(cluster, quick, ', a broker')


def main():
    lab, load, quick, row, *hosts = sys.argv[1:]
    measure = {'off': measure_off, 'answers': measure_answers, 'broker': measure_broker}[row]
    return 0 if measure(Cluster(lab, load, hosts), quick) else 1


if __name__ == '__main__':
    os.environ.setdefault('LC_ALL', 'C.UTF-8')
    sys.exit(main())
