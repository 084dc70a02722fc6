#!/usr/bin/env python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""Measures what ten times the input costs: CPU time and peak memory of `fenced-exec --check` and `fence-virtctl import`.

    scaling.py BUILD [--quick] [--json FILE]

The larger input is close to the documented limit. The runs alternate, and the medians include the start of the program. The exit
status is 1 if a ratio exceeds 12."""

import argparse
import json
import os
import pathlib
import random
import statistics
import subprocess
import sys
import tempfile

LIMIT = 12
DAEMON = 'fence_virtd { listener = "serial"; backend = "libvirt"; }\n'


def names(n):
    result = [f'guest-{i:06}' for i in range(n)]
    random.Random(n).shuffle(result)
    return result


def lines(key, words):
    return ''.join(f'{key}={" ".join(words[i:i + 1000])}\n' for i in range(0, len(words), 1000))


def check(directory, files):
    (directory / 'groups.d').mkdir()
    for name, text in files.items():
        (directory / name).write_text(text)
    return ['src/fenced-exec/fenced-exec', '--check', directory]


def groups(directory, n):
    return check(directory, {f'groups.d/{name}.conf': f'[Group]\nMembers={name}a {name}b\n' for name in names(n)})


def members(directory, n):
    return check(directory, {'groups.d/all.conf': '[Group]\n' + lines('Members', names(n))})


def never(directory, n):
    return check(directory, {'fence-virt.conf': '[Policy]\n' + lines('Never', names(n))})


def imported(directory, text):
    (directory / 'old').write_text(text)
    return ['src/ctl/fence-virtctl', 'import', f'--root={directory}', directory / 'old']


def import_groups(directory, n):
    return imported(directory, DAEMON + 'groups {\n' + ''.join(f'group {{ uuid = "{x}a"; uuid = "{x}b"; }}\n' for x in names(n)) + '}\n')


def import_members(directory, n):
    return imported(directory, DAEMON + 'groups { group {\n' + ''.join(f'uuid = "{x}";\n' for x in names(n)) + '} }\n')


def import_notes(directory, n):
    return imported(directory, DAEMON + ''.join(f'{x} = "1";\n' for x in names(n)))


def import_devices(directory, n):
    nodes = ''.join(f'<clusternode><fence><method><device name="{x}" domain="{x}"/></method></fence></clusternode>\n' for x in names(n))
    devices = ''.join(f'<fencedevice name="{x}" agent="fence_virt" timeout="5"/>\n' for x in names(n))
    return imported(directory, f'<cluster name="c"><clusternodes>{nodes}</clusternodes><fencedevices>{devices}</fencedevices></cluster>')


ROWS = [('groups', 400, groups), ('members', 6000, members), ('Never=', 6000, never), ('import: groups', 400, import_groups),
        ('import: members', 6000, import_members), ('import: unknown settings', 6000, import_notes),
        ('import: cluster.conf', 2000, import_devices)]


def run(build, command):
    done = subprocess.run([build / 'tests/bench/scaling-run', build / command[0], *command[1:]], capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f'scaling: {command[0]} failed: {done.stderr}')
    return [int(word) for word in done.stdout.split()]


def measure(build, rounds, n, prepare):
    """Returns the medians of (microseconds, KiB) for n and for 10 n."""
    with tempfile.TemporaryDirectory() as small, tempfile.TemporaryDirectory() as large:
        os.chmod(small, 0o755)
        os.chmod(large, 0o755)
        commands = prepare(pathlib.Path(small), n), prepare(pathlib.Path(large), 10 * n)
        samples = [[run(build, command) for command in commands] for _ in range(rounds)]
    return [[statistics.median(values) for values in zip(*size)] for size in zip(*samples)]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('build', type=pathlib.Path)
    parser.add_argument('--quick', action='store_true')
    parser.add_argument('--json')
    options = parser.parse_args()
    os.umask(0o022)
    results = []
    print(f'{"":26}{"N":>6}{"CPU ms at N, 10 N":>20}{"ratio":>7}{"MiB at N, 10 N":>17}{"ratio":>7}')
    for name, n, prepare in ROWS:
        (usec, kib), (usec10, kib10) = measure(options.build.resolve(), 3 if options.quick else 11, n, prepare)
        row = {'name': name, 'n': n, 'cpu_usec': [usec, usec10], 'peak_kib': [kib, kib10], 'cpu_ratio': usec10 / usec, 'memory_ratio': kib10 / kib}
        row['linear'] = max(row['cpu_ratio'], row['memory_ratio']) <= LIMIT
        results.append(row)
        print(f'{name:26}{n:6}{usec / 1000:12.1f}{usec10 / 1000:8.1f}{row["cpu_ratio"]:7.1f}{kib / 1024:10.1f}{kib10 / 1024:7.1f}'
              f'{row["memory_ratio"]:7.1f}{"" if row["linear"] else f"  above {LIMIT}"}', flush=True)
    text = ''.join(json.dumps(row) + '\n' for row in results)
    if options.json == '-':
        print(text, end='')
    elif options.json:
        pathlib.Path(options.json).write_text(text)
    return not all(row['linear'] for row in results)


sys.exit(main())
