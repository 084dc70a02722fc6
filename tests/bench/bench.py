# SPDX-License-Identifier: LGPL-2.1-or-later
"""Runs the benchmarks and prints the result table. Drives side.py in two lab hosts, which tools/bench has booted: `ours`, and `debian` or
(--against) `theirs`. Measurements alternate between the two.

    bench.py TOP LOAD_PROGRAM [--quick] [--json FILE] [--against COMMIT] [--hung | --storage DISK...]"""

import argparse
import json
import os
import signal
import statistics
import subprocess
import sys
import time
from statistics import median

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
import compare  # noqa: E402
import goals  # noqa: E402
from harness.hosts import QEMU_URI, URI  # noqa: E402
from harness.stall import OTHER_URI  # noqa: E402

# Pairs of a goal that is missed and its limit, as ratios to fence_virtd. docs/performance.md has their profiles.
RAW_GOALS = {'tcp': (1, 1.7), 'multicast': (1, 2)}   # a listener, the executor, a worker and the journal do the work of one process
AGENT_GOAL = 0.75, 0.8  # the same, after the start of a process and of libcrypto
STEADY_GOAL = 1.5, 0.6  # one client waits for each reply, so the rate follows from the time of a raw status
LIST_GOAL = 0.05, 0.14  # libvirt's daemon and library take more than half of it
OFF_GOAL = 0.2, 0.25    # asked by a guest: QEMU takes most of it to exit
START_GOALS = {1: (0.35, 0.55), 8: (0.15, 0.3)}   # libvirt's start is nearly all of it, and eight of them share the processors

STUCK_GOAL = 1500       # ms; 0.15 times what fence_virtd takes for a hung guest
AWAY_GOAL = 7000        # ms, for a guest whose storage or libvirtd does not answer; the reply waits 5 s for libvirt's clean-up
GUEST_AWAY_GOAL = 2000  # ms, for the same if a guest asks
STUCK = {               # how harness/states.py produces each
    'a QEMU machine off in a stuck backup': ['backup_pull', 'stop_qemu'],
    'a QEMU machine off in a stuck snapshot': ['snapshot_internal'],
    'a QEMU machine off whose agent hangs in a snapshot': ['snapshot_quiesce'],
    'a QEMU machine off that deadlocks after SIGTERM': ['stalled_write'],
}


class Side:
    def __init__(self, top, name, load):
        self.name = name
        self.process = subprocess.Popen(
            [f'{top}/tools/lab', 'exec', name, 'python3', f'{top}/tests/bench/side.py',
             'debian' if name == 'debian' else 'ours', load],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def begin(self, do, **order):
        self.process.stdin.write(json.dumps({'do': do, **order}) + '\n')
        self.process.stdin.flush()

    def end(self, what):
        line = self.process.stdout.readline()
        answer = json.loads(line) if line else {'error': 'ended'}
        if 'error' in answer:
            raise RuntimeError(f'{self.name}: {what}: {answer["error"]}')
        return answer

    def __call__(self, do, **order):
        self.begin(do, **order)
        return self.end(do)

    def close(self):
        self.process.stdin.close()
        self.process.wait()


def show(value, unit):
    if value is None:
        return '-'
    if isinstance(value, str):
        return value
    digits = 0 if abs(value) >= 100 or value == int(value) else 1 if abs(value) >= 10 else 2
    return f'{value:.{digits}f}' + (f' {unit}' if unit else '')


def msec(answers):
    return [r['p50_us'] / 1000 for r in answers]


def failures(answers):
    return sum(r['failed'] for r in answers)


class Bench:
    """`ours` is the host with this tree, `theirs` the one with Debian's fence_virtd or with another commit (against)."""

    def __init__(self, top, load, quick, against):
        self.quick, self.against = quick, against
        self.theirs, self.ours = self.sides = [Side(top, name, load) for name in ('theirs' if against else 'debian', 'ours')]
        self.products = self.sides if against else [self.ours]      # the hosts that run our product
        self.rows = []
        self.begin = time.monotonic()

    def n(self, full, quick):
        return quick if self.quick else full

    def rounds(self, full, quick):
        """Comparing two trees needs several rounds, even with --quick."""
        return max(self.n(full, quick), compare.ROUNDS_MIN if self.against else 1)

    def together(self, sides, do, **order):
        """Runs on all sides concurrently; for steps that are not measured."""
        for side in sides:
            side.begin(do, **order)
        return [side.end(do) for side in sides]

    def both(self, do, **order):
        return self.together(self.sides, do, **order)

    def turns(self, rounds, do, pause=0, **order):
        """Alternates between the sides, and also which one goes first. Returns two lists of results."""
        answers = {side: [] for side in self.sides}
        for i in range(rounds):
            for side in self.sides if i % 2 == 0 else self.sides[::-1]:
                time.sleep(pause)
                answers[side].append(side(do, **order))
        return answers.values()

    def row(self, name, unit, theirs, ours, goal='', met=None, n='', ratio=None, failed=0, their_failure='', judged=None):
        """theirs, ours: one measurement of each round. failed: how many requests to this tree failed. their_failure: what to show if
        the other side failed. judged: of goals.judge(), in place of goal and met. These and ratio are shown in the comparison with Debian only."""
        t, o = (median(values) if values else None for values in (theirs, ours))
        t, o = their_failure or t, f'{failed} failed' if failed else o
        if self.against or ratio is None:
            ratio = o / t if t and all(isinstance(v, (int, float)) for v in (t, o)) else None
        if self.against:
            result = {'spreads': [None if their_failure else compare.spread(theirs), None if failed else compare.spread(ours)],
                      'verdict': o if failed else '' if their_failure else compare.verdict(theirs, ours, unit)}
        else:
            result = judged or goals.plain(goal, met)
            result = goals.failed(result) if failed else result
        self.rows.append({'row': name, 'unit': unit, self.theirs.name: t, 'ours': o, 'ratio': ratio, 'n': n, **result})
        print(f'bench: {time.monotonic() - self.begin:4.0f} s  {name}', file=sys.stderr)

    def timed(self, name, theirs, ours, ratio=None, limit=None):
        """A row from the answers {'seconds', 'failed'} of each round. The goal is a ratio to Debian with its limit, a limit in ms, or none."""
        d, o = ([r['seconds'] * 1000 for r in side] for side in (theirs, ours))
        judged = goals.NONE
        if ratio:
            judged = goals.judge(float('inf') if failures(theirs) else median(o) / median(d), 'x', *ratio)
        elif limit:
            judged = goals.judge(median(o), 'ms', limit)
        self.row(name, 'ms', d, o, n=len(ours), failed=failures(ours), judged=judged,
                 their_failure=f'{failures(theirs)} failed' if failures(theirs) else '')

    # --- rows ---
    def latency(self, name, goal, rounds, count, pause=0, **load):
        theirs, ours = self.turns(rounds, 'load', pause, count=count, **load)
        d, o = msec(theirs), msec(ours)
        self.row(name, 'ms', d, o, n=f'{rounds} x {count}', failed=failures(ours), judged=goal and goals.judge(median(o) / median(d), 'x', *goal))

    def cost(self, name, goal, baseline, rounds, count, measure):
        """Measures the overhead of a feature: alternates measure(side, PART) without and with it."""
        answers = {(side, part): [] for side in self.products for part in (False, True)}
        for i in range(rounds):
            for turn in list(answers) if i % 2 == 0 else list(answers)[::-1]:
                answers[turn].append(measure(*turn))
        without, ours = answers[self.ours, False], answers[self.ours, True]
        ratio = median(msec(ours)) / median(msec(without))
        self.row(name, 'ms', msec(answers.get((self.theirs, True), [])), msec(ours), f'<= {goal} x {baseline}', ratio <= goal,
                 f'{rounds} x {count}', f'{ratio:.2f} x {baseline}', failures(without + ours))

    def fx2(self, name, rounds, count, pause=0, **load):
        """Our agent, and the same without FX2, with one key."""
        def measure(side, fx2):
            time.sleep(pause)
            return side('load', count=count, agent='ours' if fx2 else 'v1', **load)

        self.cost(name, 1.1, 'v1', rounds, count, measure)

    def policy(self, name, rounds, count, n_domains, **load):
        """The same query with no groups, and with 1000 groups that all contain the requester."""
        def measure(side, groups):
            side('policy', groups=1000 if groups else 0, members=50)
            side('load', count=20, **load)
            return side('load', count=count, **load)

        self.cost(f'{name}: 1000 groups of 50, {n_domains} domains', 1.05, 'none', rounds, count, measure)

    def agents(self):
        rounds, count = self.rounds(3, 2), self.n(10, 5)
        theirs, ours = self.turns(rounds, 'load', agent=True, clients=64, count=count)
        n = f'{rounds} x {64 * count}'
        failed = failures(ours)
        self.row('64 agents at once, tcp: failures', '', [failures(theirs)], [failed], '0', True, n, '', failed)
        d, o = ([r['rate'] for r in side] for side in (theirs, ours))
        self.row('64 agents at once, tcp: answers per second', '/s', d, o, '>= 2 x', median(o) >= 2 * median(d), n, failed=failed)
        d, o = ([r['p99_us'] / 1000 for r in side] for side in (theirs, ours))
        self.row('64 agents at once, tcp: p99', 'ms', d, o, '<= 0.2 x', median(o) <= 0.2 * median(d), n, failed=failed)

    def hang(self, what, how, sides=None, pause=0, count=50, **load):
        """One good request while something else hangs, and the same request while nothing does, alternately. Debian is
        asked once: its answer takes seconds, if it comes."""
        rounds = self.rounds(3, 3)
        unloaded, loaded = ({side: [] for side in self.sides} for _ in range(2))
        for i in range(rounds):
            for side in sides or self.sides:
                is_debian = side not in self.products
                if is_debian and i > 0:
                    continue
                unloaded[side].append(side('load', count=count, **load))
                side('stall', how=how)
                loaded[side].append(side('load', count=1 if is_debian else count, **load))
                side('relieve')
                time.sleep(pause)
        theirs, ours = (msec(loaded[side]) for side in self.sides)
        if not self.against and theirs and theirs[0] >= 10000:
            theirs = ['none in 10 s']
        ratio = median(ours) / median(msec(unloaded[self.ours]))
        self.row(f'a good request while {what}', 'ms', theirs, ours, '<= 2 x unloaded', ratio <= 2, f'{rounds} x {count}',
                 f'{ratio:.2f} x unloaded', failures(loaded[self.ours]))

    def at_once(self, one_name, eight_name, do, rounds, ratios):
        """A single request, and eight concurrent ones. ratios: their goals, as ratios to Debian."""
        one, eight = ([], []), ([], [])
        for _ in range(rounds):
            for answers, n in ((one, 1), (eight, 8)):
                for all_of_side, new in zip(answers, self.turns(1, do, n=n)):
                    all_of_side += new
        self.timed(one_name, *one, ratio=ratios[:1])
        self.timed(eight_name, *eight, ratio=ratios[1:])

    def libvirt_at_once(self, rounds):
        answers = [self.ours('libvirt_destroy', n=n) for _ in range(rounds) for n in (1, 8)]
        one, eight = ([r['seconds'] * 1000 for r in answers[i::2]] for i in (0, 1))
        self.row("libvirt's own destroy of 8 QEMU machines at once", 'ms', [], eight, n=rounds,
                 ratio=f'{median(eight) / median(one):.1f} x one', failed=failures(answers))

    def qemu_reboots(self):
        for n, name in (1, 'one QEMU machine rebooted'), (8, '8 QEMU machines rebooted at once'):
            theirs, ours = self.turns(self.rounds(5, 3), 'machines_reboot', n=n)
            for part, until in ('replied', 'reply'), ('running', 'running again'):
                self.timed(f'{name}: {until}', [r[part] for r in theirs], [r[part] for r in ours], ratio=START_GOALS[n] if part == 'running' else None)
        if not self.against:
            answers = [self.ours('reboot_beside_hung_cleanup') for _ in range(self.rounds(5, 3))]
            usual, beside = ([r[part]['seconds'] * 1000 for r in answers] for part in ('usual', 'beside'))
            times = median(beside) / median(usual)
            self.row('the same for one, while the clean-up of another hangs', 'ms', [], beside, '<= 2 x usual', times <= 2, len(answers),
                     f'{times:.1f} x usual', failures([r[part] for r in answers for part in ('usual', 'beside')]))

    def hung_qemu(self):
        rounds = self.rounds(3, 1)
        self.timed('a stopped (SIGSTOP) QEMU machine off', *self.turns(rounds, 'hung_machine_off'), ratio=(0.1,))
        for name, steps in STUCK.items():
            self.timed(name, *self.turns(rounds, 'stuck_machine_off', steps=steps), limit=STUCK_GOAL)
        for name, do in ('on dead storage', 'dead_storage_off'), ('while libvirtd hangs', 'hung_libvirtd_off'):
            self.timed(f'a QEMU machine off {name}', *self.turns(rounds, do), limit=AWAY_GOAL)

    def asked_by_guest(self):
        """The other rows with QEMU are asked by a key alone."""
        self.both('host_up', transport='serial', uris=[QEMU_URI], target='qemu1')
        self.timed('a guest asks: one QEMU machine off', *self.turns(self.rounds(7, 5), 'machine_off'), ratio=OFF_GOAL)
        rounds = self.rounds(3, 1)
        self.timed('a guest asks: a stopped (SIGSTOP) QEMU machine off', *self.turns(rounds, 'hung_machine_off'), ratio=(0.1,))
        self.timed('a guest asks: a QEMU machine off on dead storage', *self.turns(rounds, 'dead_storage_off'), limit=GUEST_AWAY_GOAL)
        self.timed('a guest asks: a QEMU machine off while libvirtd hangs', *self.turns(rounds, 'hung_libvirtd_off'), limit=GUEST_AWAY_GOAL)
        self.both('host_down')

    def statuses(self):
        """Measures the status of a running and of a stopped domain, and libvirt's share of it. Only a stopped domain has its disks checked."""
        rounds, count = self.rounds(5, 3), self.n(2000, 500)
        results = {}
        for state, target, reply in (('running', 'vm1', 0), ('stopped', 'vm9', 2)):
            answers = results[state] = {part: [] for part in (*self.products, 'libvirt')}
            for _ in range(rounds):
                for side in self.products:
                    answers[side].append(side('load', count=count, target=target, expect=reply))
                answers['libvirt'].append(self.ours('libvirt_lookup', target=target, count=count, with_xml=state == 'stopped'))
        return results

    def many_domains(self, n, few):
        for state, many in self.statuses().items():
            ours_few, libvirt_few, ours_many, libvirt_many = (
                median(msec(answers[part])) for answers in (few[state], many) for part in (self.ours, 'libvirt'))
            ratio = (ours_many - max(0, libvirt_many - libvirt_few)) / ours_few
            self.row(f'raw status of a {state} domain among {n}', 'ms', msec(many.get(self.theirs, [])), msec(many[self.ours]),
                     '<= 1.5 x among 9', ratio <= 1.5, len(many[self.ours]), f'{ratio:.2f} x among 9',
                     failures(many[self.ours] + few[state][self.ours]))
            if not self.against:
                self.row(f"libvirt's own lookup of a {state} domain among {n}", 'ms', [], [libvirt_many],
                         ratio=f'{libvirt_many / libvirt_few:.2f} x among 9')

    def steady(self):
        seconds, rounds = self.n(60, 16), self.rounds(2, 1)
        quarter = seconds // 4
        theirs, ours = self.turns(rounds, 'load', seconds=seconds)
        first, last = ([[statistics.mean(r['per_second'][part]) for r in side] for side in (theirs, ours)]
                       for part in (slice(quarter), slice(-quarter, None)))
        d, o = ([end / begin for begin, end in zip(*side)] for side in zip(first, last))
        n = f'{rounds} x {seconds} s'
        self.row('steady load: last quarter / first quarter', '', d, o, '>= 0.9', median(o) >= 0.9, n, '', failures(ours))
        self.row('steady load: answers per second at the end', '/s', *last, n=n, failed=failures(ours),
                 judged=goals.judge(median(last[1]) / median(last[0]), 'x', *STEADY_GOAL, '>='))

    def down(self):
        self.both('libvirtd_down')
        rounds = self.rounds(1, 1)
        theirs, ours = self.turns(rounds, 'once')
        d, o = ([r['seconds'] for r in side] for side in (theirs, ours))
        if not self.against and theirs[0]['reply'] != 1:
            d = ['none in 10 s']
        self.row('libvirtd down: a clear failure after', 's', d, o, '<= 1 s', median(o) <= 1, rounds, '',
                 sum(r['reply'] != 1 for r in ours))

    def exposure(self):
        for unit, goal in (('fence-virt-listen@tcp.service', 1.0), ('fence-virt-listen@multicast.service', 1.0),
                           ('fence-virt-exec.service', 1.5)):
            d = self.theirs('exposure', unit=unit if self.against else 'fence_virtd.service')['exposure']
            o = self.ours('exposure', unit=unit)['exposure']
            self.row(f'exposure of {unit}', '', [d], [o], f'<= {goal}', o <= goal, ratio='')

    def idle(self):
        """Both transports enabled here, one fence_virtd there; waits long enough for idle processes to exit."""
        quiet = 70
        self.both('host_up', transport='multicast')
        self.together(self.products, 'also_up', transport='tcp')
        self.both('quiet', seconds=quiet)
        seconds = self.n(20, 10)
        d, o = self.both('idle', seconds=seconds)
        pings = 1 + seconds // 15   # the executor reports to systemd's watchdog, at most twice in its WatchdogSec=30s
        n = f'after {quiet} s'
        self.row('idle: processes', '', [d['processes']], [o['processes']], n=n, ratio='')
        self.row('idle: processes for tcp', '', [d['tcp'] if self.against else 1], [o['tcp']], '0', o['tcp'] == 0, n, ratio='')
        self.row('idle: memory (PSS)', 'KiB', [d['pss_kib']], [o['pss_kib']], n=n)
        self.row('idle: wakeups', '', [d['wakeups']], [o['wakeups']], f'<= {pings}', o['wakeups'] <= pings and o['same'], n, ratio='')

    def kills(self):
        self.both('machines_up', n=8)
        self.both('host_up', transport='tcp', uris=[QEMU_URI], target='qemu1')
        self.at_once('one QEMU machine off', '8 QEMU machines off at once', 'machines_off', self.rounds(7, 5), (1.15, 0.3))
        if not self.against:
            self.libvirt_at_once(self.rounds(5, 3))
        self.qemu_reboots()
        self.hung_qemu()
        self.asked_by_guest()
        self.both('machines_down', n=8)

    def storage(self, disks: list[str]) -> None:
        """An off of a machine with local disks, and with each of the data disks that tests/bench/storage has made."""
        self.both('machines_up', n=1)
        for requester, transport in ('a key', 'tcp'), ('a guest', 'serial'):
            self.both('host_up', transport=transport, uris=[QEMU_URI], target='qemu1')
            for disk in '', *disks:
                self.both('use_data_disk', name=disk)
                theirs, ours = self.turns(self.rounds(11, 5), 'machine_off')
                self.timed(f'{requester} asks: off on {disk or "local disks"}', theirs, ours)
                if not failures(theirs + ours):
                    self.rows[-1]['verdict'] = compare.verdict_with_allowance(self.rows[-1]['theirs'], self.rows[-1]['ours'])
        self.both('host_down')
        self.both('machines_down', n=1)

    def run(self):
        rounds = self.rounds(5, 3)
        self.exposure()
        self.both('domains_up', n=9, running=8)

        self.both('host_up', transport='tcp')
        # The speed of a shared machine drifts within a second, which short turns even out. A spread needs long ones.
        turns = 1 if self.against else 10
        self.latency('agent and host, status, tcp', AGENT_GOAL, rounds * turns, self.n(200, 100) // turns, agent=True)
        self.fx2('FX2: agent and host, status, tcp', rounds, self.n(200, 50))
        self.latency('raw status, tcp', RAW_GOALS['tcp'], rounds * turns, self.n(2000, 500) // turns)
        self.latency('raw request without a lookup, tcp', None, rounds * turns, self.n(2000, 500) // turns, action='null', expect=1)
        few = self.statuses()
        if not self.against:
            self.row("libvirt's own lookup of a running domain among 9", 'ms', [], msec(few['running']['libvirt']))
        self.agents()
        self.hang('200 peers are silent, tcp', 'silent')
        self.hang('a worker is stopped', 'worker', sides=self.products)
        self.at_once('one reboot', '8 reboots at once', 'reboots', self.rounds(5, 3), (0.05, 0.05))
        self.steady()

        # Our listener limits callbacks to one address to 50 a second, with a burst of 100; agents retransmit after two seconds.
        self.both('host_up', transport='multicast')
        burst = {'transport': 'multicast', 'count': 80, 'pause': 3}
        short = {'transport': 'multicast', 'count': 80 // turns, 'pause': 3 / turns}
        self.latency('agent and host, status, multicast', AGENT_GOAL, rounds * turns, agent=True, **short)
        self.fx2('FX2: agent and host, status, multicast', rounds, **burst)
        self.latency('raw status, multicast', RAW_GOALS['multicast'], rounds * turns, **short)
        time.sleep(3)
        self.hang('a guest does not answer the call back', 'callback', transport='multicast', count=20, pause=6)

        self.kills()

        self.both('other_libvirtd_up')
        self.both('host_up', transport='tcp', uris=[URI, OTHER_URI])
        self.hang("another hypervisor's libvirtd is stopped", 'other_libvirtd')

        self.idle()

        self.both('domains_up', n=5000, running=8)
        self.both('host_up', transport='tcp')
        self.latency('list of 5000', LIST_GOAL, self.rounds(3, 2), self.n(10, 5), action='list', target='')
        if not self.against:
            self.row("libvirt's own list of 5000", 'ms', [], msec([self.ours('libvirt_list', count=self.n(10, 5))]))
        self.hang('a list of 5000 is not read', 'unread', guest=True)

        n = 10000
        self.together(self.products, 'domains_up', n=n, running=8)
        self.many_domains(n, few)
        self.policy('raw status, tcp', rounds, self.n(2000, 500), n, target=f'vm{n}', expect=2)
        self.policy('list', rounds, self.n(10, 5), n, action='list', target='')
        self.together(self.products, 'policy', groups=0, members=0)
        self.down()

    def table(self):
        if self.against:
            print(f'{"":58} {self.against:>13} {"spread":>10} {"this tree":>13} {"spread":>10} {"ratio":>8}  verdict')
        else:
            print(f'{"":58} {"Debian":>13} {"this tree":>12} {"ratio":>16}  {goals.HEADING}')
        for r in self.rows:
            theirs, ours, *spreads = (show(v, r['unit']) for v in (r[self.theirs.name], r['ours'], *r.get('spreads', ())))
            ratio = r['ratio'] if isinstance(r['ratio'], str) else '' if r['ratio'] is None else f'{r["ratio"]:.2f} x'
            if self.against:
                print(f'{r["row"]:58} {theirs:>13} {spreads[0]:>10} {ours:>13} {spreads[1]:>10} {ratio:>8}  {r["verdict"]}')
            else:
                print(f'{r["row"]:58} {theirs:>13} {ours:>12} {ratio:>16}  {goals.columns(r)}')

    def conclude(self):
        """The exit status."""
        if self.against:
            bad = [r for r in self.rows if r['verdict'] not in ('', 'same', 'faster', 'allowed')]
            print(f'bench: {len(bad)} of {len(self.rows)} rows slower than {self.against}, or failed')
            return 1 if bad else 0
        return goals.conclude(self.rows)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('top')
    parser.add_argument('load')
    parser.add_argument('--quick', action='store_true')
    parser.add_argument('--json')
    parser.add_argument('--against')
    parser.add_argument('--hung', action='store_true')
    parser.add_argument('--storage', nargs='+')
    arguments = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)       # still print the results so far
    bench = Bench(arguments.top, arguments.load, arguments.quick, arguments.against)
    try:
        if arguments.hung:
            bench.kills()
        elif arguments.storage:
            bench.storage(arguments.storage)
        else:
            bench.run()
    except KeyboardInterrupt:
        return 1
    finally:
        bench.theirs.close()
        bench.ours.close()
        bench.table()
    if arguments.json:
        lines = ''.join(json.dumps(row) + '\n' for row in bench.rows)
        if arguments.json == '-':
            print(lines, end='')
        else:
            with open(arguments.json, 'a', encoding='utf-8') as file:
                file.write(lines)
    return bench.conclude()


if __name__ == '__main__':
    os.environ.setdefault('LC_ALL', 'C.UTF-8')
    sys.exit(main())
