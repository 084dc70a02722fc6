# SPDX-License-Identifier: LGPL-2.1-or-later
"""Measures the cluster that tests/bench/cluster has set up.

    cluster.py LAB LOAD_PROGRAM off|answers|broker|idle|cost HOST... [--quick] [--json FILE] [--baseline FILE]

Appends its rows to the file of --json. The first measurement of cost writes the baseline, and later ones are compared with it."""

import argparse
import json
import os
import subprocess
import sys
import time
from statistics import median

import goals

KEY = '/etc/fence-virt/keys/default.key'
HERE, THERE = 'vm1', 'vm401'        # a domain of the first host, and one of the second
CPU_PROGRAM = os.path.join(os.path.dirname(os.path.abspath(__file__)), 'cpu.py')
UNITS = ('fence-virt-exec', 'fence-virt-cluster', 'libvirtd')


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

    def cpu(self, *units):
        """The CPU nanoseconds of these units on each host."""
        return [int(self.on(host, 'python3', CPU_PROGRAM, *units)) for host in self.hosts]

    def counters(self):
        """Bytes that all hosts have sent, and CPU nanoseconds of their fence-virt services and libvirtd."""
        sent = sum(int(self.on(host, 'cat', '/sys/class/net/eth0/statistics/tx_bytes')) for host in self.hosts)
        return sent, sum(self.cpu(*UNITS))

    def idle(self, seconds):
        """Bytes and CPU milliseconds per second and host, once earlier changes have been exchanged."""
        time.sleep(20)
        before, begin = self.counters(), time.monotonic()
        time.sleep(seconds)
        sent, cpu = ((new - old) / (time.monotonic() - begin) / len(self.hosts) for new, old in zip(self.counters(), before))
        return sent, cpu / 1e6


def row(name, value, unit, goal, met):
    """The same fields as a row of bench.py. Debian takes no part."""
    return {'row': name, 'unit': unit, 'debian': None, 'ours': value, 'ratio': None, **goals.plain(goal, met)}


def measure_off(cluster, quick):
    times = {HERE: [], THERE: []}
    for i in range(20 if quick else 100):  # libvirt waits for a QEMU in steps, so single times differ by many milliseconds
        for target, host in ((HERE, cluster.hosts[0]), (THERE, cluster.hosts[1]))[::1 if i % 2 else -1]:
            times[target].append(cluster.off(target, host))
    more = median(times[THERE]) - median(times[HERE])
    return [row('3 hosts: a QEMU machine off on another host, more than here', round(more, 1), 'ms', '<= 5 ms', more <= 5)]


def measure_answers(cluster, quick, link=''):
    ask = {'action': 'status', 'target': THERE, 'clients': 32}
    seconds = 20 if quick else 60
    cluster.load(**ask, seconds=60)  # fill the replay cache
    before = cluster.memory()
    answer = cluster.load(**ask, seconds=seconds)
    grown = max(after / old for after, old in zip(cluster.memory(), before))
    failed = answer['failed']
    hosts = len(cluster.hosts)
    return [row(f'{hosts} hosts{link}, {400 * hosts} domains: answers per second', f'{failed} failed' if failed else round(answer['rate']), '/s',
                '>= 200 /s', not failed and answer['rate'] >= 200),
            row(f'{hosts} hosts{link}: memory of the executors afterwards', round(grown, 2), 'x', '<= 1.05 x before', grown <= 1.05)]


def measure_broker(cluster, quick):
    return measure_answers(cluster, quick, ', a broker')


def measure_idle(cluster, quick):
    """Undefines the stopped domains. The traffic includes corosync's own, which does not depend on them."""
    seconds = 30 if quick else 120
    many = cluster.idle(seconds)
    for host in cluster.hosts:
        cluster.on(host, 'sh', '-c', 'virsh -q list --inactive --name | sed -n "s/^./undefine &/p" | virsh -q')
    few = cluster.idle(seconds)
    rows = []
    for what, unit, goal, of_many, of_few in zip(('traffic', 'CPU'), ('B/s', 'ms/s'), (1.2, 1.5), many, few):
        name = f'{len(cluster.hosts)} idle hosts: {what} of each'
        rows += [row(f'{name}, 4 domains', round(of_few, 3), unit, '', None),
                 row(f'{name}, 400 domains', round(of_many, 3), unit, f'<= {goal} x 4 domains', of_many <= goal * of_few)]
    return rows


def status_cost(cluster, count, state, reply):
    """Measures the status of a domain of the second host. Only that host is asked about a running domain, but all about a stopped one."""
    units = (*UNITS, 'corosync', 'fence-virt-listen@tcp')
    target = cluster.on(cluster.hosts[1], 'virsh', '-q', 'list', '--name', *(['--inactive'] if state == 'stopped' else [])).split()[0]
    ask = {'action': 'status', 'target': target, 'expect': reply}
    cluster.load(**ask, count=20)
    before = cluster.cpu(*units)
    answer = cluster.load(**ask, count=count)
    cpu = [(new - old) / count / 1e6 for new, old in zip(cluster.cpu(*units), before)]
    assert not answer['failed'], f'{answer["failed"]} requests failed'
    return [(f'{state} domain, latency', answer['p50_us'] / 1000, 'ms'), (f'{state} domain, CPU of the busiest host', max(cpu), 'ms'),
            (f'{state} domain, CPU of all hosts', sum(cpu), 'ms')]


def measure_cost(cluster, quick, baseline_path):
    count, hosts = 300 if quick else 2000, len(cluster.hosts)
    costs = [*status_cost(cluster, count, 'running', 0), *status_cost(cluster, count, 'stopped', 2),
             ('memory of the largest executor', max(cluster.memory()), 'KiB')]
    if not os.path.exists(baseline_path):
        with open(baseline_path, 'w', encoding='utf-8') as file:
            json.dump({name: value / hosts for name, value, _ in costs}, file)
        return [row(f'{hosts} hosts: {name}', round(value, 2), unit, '', None) for name, value, unit in costs]
    with open(baseline_path, encoding='utf-8') as file:
        linear = {name: each * hosts for name, each in json.load(file).items()}
    return [row(f'{hosts} hosts: {name}', round(value, 2), unit, f'<= {linear[name]:.2f} (linear)', value <= linear[name])
            for name, value, unit in costs]


def publish(rows, path):
    """Prints the rows, and appends them to the file of --json. Returns the exit status."""
    print(f'{"":103}{goals.HEADING}')
    for r in rows:
        value = r['ours'] if isinstance(r['ours'], str) else f'{r["ours"]} {r["unit"]}'
        print(f'{r["row"]:58} {"-":>13} {value:>12} {"":>16}  {goals.columns(r)}')
    lines = ''.join(json.dumps(r) + '\n' for r in rows)
    if path == '-':
        print(lines, end='')
    elif path:
        with open(path, 'a', encoding='utf-8') as file:
            file.write(lines)
    return 1 if any(r['met'] is False for r in rows) else 0


def main():
    measures = {'off': measure_off, 'answers': measure_answers, 'broker': measure_broker, 'idle': measure_idle,
                'cost': lambda cluster, quick: measure_cost(cluster, quick, arguments.baseline)}
    parser = argparse.ArgumentParser()
    parser.add_argument('lab')
    parser.add_argument('load')
    parser.add_argument('measure', choices=measures)
    parser.add_argument('hosts', nargs='+')
    parser.add_argument('--quick', action='store_true')
    parser.add_argument('--json')
    parser.add_argument('--baseline')
    arguments = parser.parse_args()
    rows = measures[arguments.measure](Cluster(arguments.lab, arguments.load, arguments.hosts), arguments.quick)
    return publish(rows, arguments.json)


if __name__ == '__main__':
    os.environ.setdefault('LC_ALL', 'C.UTF-8')
    sys.exit(main())
