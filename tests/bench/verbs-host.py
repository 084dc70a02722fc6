# SPDX-License-Identifier: LGPL-2.1-or-later
"""Runs on a host of tests/bench/verbs. Of the members FIRST to LAST, the host number INDEX of HOSTS has its share.

define plain|other FIRST LAST INDEX HOSTS   writes their definitions for the next start of libvirtd, and all their groups
fill FIRST LAST INDEX HOSTS                 writes 100 audit records for each, of which one is a fence
mount N                                     adds that many mounts
measure SITE SIZE SELECTION ROUNDS          prints a row of JSON for each command"""

import ctypes
import json
import os
import pwd
import select
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from typing import NamedTuple

MESSAGE_ID_DONE = '66d7d859dbe0d4bdf932c108238ad001'
IMAGES = Path('/var/lib/libvirt/images')
HOOKS = Path('/etc/libvirt/hooks')
LOG_SIZE = 2 * 1024 * 1024  # where virtlogd rotates
IN_CLOSE_NOWRITE, IN_OPEN = 0x10, 0x20
OLD_CONFIGURATION = '''fence_virtd { listener = "serial"; backend = "libvirt"; }
listeners { serial { path = "/run/fence"; } }
groups { group { uuid = "web1"; uuid = "web2"; } }
'''

# The site


def uuid(number: int) -> str:
    return f'5b1f0c52-7a44-4d0e-9c11-{number:012}'


def image(name: str) -> Path:
    (IMAGES / name).touch()
    return IMAGES / name


def plain_definition(number: int) -> str:
    """libvirtd loads a definition only if it names its emulator and machine."""
    return f'''<domain type='qemu'>
  <name>vm{number}</name><uuid>{uuid(number)}</uuid><memory unit='MiB'>32</memory><os><type arch='x86_64' machine='pc'>hvm</type></os>
  <devices><emulator>/usr/bin/qemu-system-x86_64</emulator>
    <disk type='file' device='disk'><driver name='qemu' type='raw'/><source file='{image(f'vm{number}.img')}'/><target dev='vda' bus='virtio'/></disk>
  </devices>
</domain>
'''


def other_definition(number: int) -> str:
    """virt-install's web4 with a label, a backing file, a disk behind a link, a shareable one on a server, and a medium."""
    name = f'vm{number}'
    (IMAGES / f'{name}.link').symlink_to(image(f'{name}.data'))
    disks = f'''<disk type='file' device='disk'><driver name='qemu' type='qcow2'/><source file='{image(f'{name}.qcow2')}'/>
      <backingStore type='file'><format type='raw'/><source file='{image('template')}'/></backingStore><target dev='vdb' bus='virtio'/></disk>
    <disk type='file' device='disk'><source file='{IMAGES / name}.link'/><target dev='vdc' bus='virtio'/></disk>
    <disk type='network' device='disk'><source protocol='nbd' name='data'><host name='127.0.0.1'/></source><target dev='vdd' bus='virtio'/>
      <shareable/></disk>
    <disk type='file' device='cdrom'><source file='{image('installer.iso')}'/><target dev='sda' bus='sata'/></disk>'''
    label = f'<fence:labels xmlns:fence="https://fence-virt.org/xmlns/libvirt/1">g{(number - 1) // 10}</fence:labels>'
    xml = Path('/run/web4.xml').read_text()
    image(f'{name}.img')
    return (xml.replace(xml.partition('<uuid>')[2][:36], uuid(number)).replace('web4', name)
            .replace('</metadata>', label + '</metadata>').replace('</devices>', disks + '</devices>'))


def write_long_log(name: str) -> None:
    """Repeats the log of web1, which runs, with a shutdown after each start."""
    instance = (Path('/var/log/libvirt/qemu/web1.log').read_text().replace('web1', name) +
                time.strftime('%F %T.000+0000: shutting down, reason=shutdown\n', time.gmtime()))
    Path(f'/var/log/libvirt/qemu/{name}.log').write_text(instance * (LOG_SIZE // len(instance) - 100))


def define(kind: str, first: int, last: int, index: int, hosts: int) -> None:
    for number in range(first + index, last + 1, hosts):
        Path(f'/etc/libvirt/qemu/vm{number}.xml').write_text(plain_definition(number) if kind == 'plain' else other_definition(number))
        if kind == 'other':
            write_long_log(f'vm{number}')
    if kind == 'other':
        write_long_log('web4')
    for group in range(first // 10, last // 10):
        members = ' '.join(f'vm{10 * group + i}' for i in range(1, 11)) if kind == 'plain' else f'metadata:g{group}'
        Path(f'/etc/fence-virt/groups.d/g{group}.conf').write_text(f'[Group]\nMembers={members}\nSources=key:default\n')


def fill(first: int, last: int, index: int, hosts: int) -> None:
    members = range(first + index, last + 1, hosts)
    os.setuid(pwd.getpwnam('fence-virt').pw_uid)
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as journal:
        journal.connect('/run/systemd/journal/socket')
        for i in range(100 * len(members)):
            is_fence = i % 100 == 0
            target = members[i // 100 if is_fence else i % len(members)]
            fields = {'MESSAGE': f'request {i}', 'MESSAGE_ID': MESSAGE_ID_DONE, 'SYSLOG_IDENTIFIER': 'fence-virt',
                      'FENCE_REQUEST_ID': os.urandom(16).hex(), 'FENCE_SOURCE_UUID': uuid(members[(i + 1) % len(members)]),
                      'FENCE_TARGET': f'vm{target}', 'FENCE_TARGET_UUID': uuid(target), 'FENCE_ACTION': 'off' if is_fence else 'status',
                      'FENCE_DECISION': 'allow', 'FENCE_RESULT': 'off-proven' if is_fence else 'status-on'}
            journal.send(''.join(f'{name}={value}\n' for name, value in fields.items()).encode())


def mount(n: int) -> None:
    libc = ctypes.CDLL(None, use_errno=True)
    for i in range(n):
        os.makedirs(f'/srv/mounts/{i}')
        if libc.mount(b'tmpfs', f'/srv/mounts/{i}'.encode(), b'tmpfs', 0, None) < 0:
            sys.exit(f'cannot mount: {os.strerror(ctypes.get_errno())}')

# The commands


@dataclass(frozen=True)
class Row:
    """`lines` are the arguments of fence-virtctl, for each of its calls. Without them, `name` has those of the only one."""
    name: str
    lines: tuple[str, ...] = ()
    hosts: int = 0  # only on a site with this many


STATUS = Row('status')
# A page's refresh also loads the history if there is a new record; see cockpit/main.js. A single host refuses --all-hosts.
COCKPIT = [Row('Cockpit: a refresh', ('status --json',)),
           Row('Cockpit: a refresh with the history', ('status --json', '!history --json --all-hosts --', 'history --json --'), 1),
           Row('Cockpit: a refresh with the history', ('status --json', 'history --json --all-hosts --'), 3)]
# With the other inputs, a status takes nearly as long as it waits by default.
SLOW_STATUS = Row('status', ('status --timeout=30',))
EXAMINATIONS = [Row('metrics'), Row('doctor'), Row('test web'), Row('explain web1 off web2')]
READS = [STATUS, *EXAMINATIONS, *COCKPIT, Row('verdict'), Row('history'), Row('history web1'), Row('history --all-hosts', hosts=3), Row('check'),
         Row('key list'), Row('gate'), Row('host', hosts=3), Row('host --json', hosts=3), Row('import', ('import /run/fence_virt.conf',)),
         Row('reattach'), Row('help')]
# In this order, a round leaves the site as it was.
CHANGES = [Row('add web spare', hosts=1), Row('remove web spare', hosts=1),
           Row('add web spare --all-hosts', hosts=3), Row('remove web spare --all-hosts', hosts=3),
           Row('key new bench'), Row('key rotate bench'), Row('key rotate bench --finish --force'), Row('key remove bench --force'),
           Row('pause 1h', hosts=3), Row('pause --end', hosts=3), Row('connect, again', ('connect kvm1 kvm2 kvm3',), 3)]
MAINTENANCE = [Row('maintenance'), Row('maintenance --end')]
SELECTIONS = {'verbs': (READS, CHANGES), 'status': ([STATUS], []), 'inputs': ([SLOW_STATUS, *EXAMINATIONS], []),
              'maintenance': ([], MAINTENANCE)}


class Result(NamedTuple):
    msec: float
    kib: int  # the peak memory
    error: str


def run(argv: list[str], status: int = 0) -> Result:
    """Through time(1), because a child of this script would inherit the interpreter's peak memory."""
    with open('/run/bench-output', 'w+') as output:
        began = time.monotonic()
        done = subprocess.run(['/usr/bin/time', '-q', '-f%M', '-o/run/bench-memory', *argv], stdout=output, stderr=output, check=False)
        msec = (time.monotonic() - began) * 1000
        output.seek(0)
        error = '' if done.returncode == status else f'exit status {done.returncode}: {output.read(200)!r}'
    return Result(msec, int(Path('/run/bench-memory').read_text()), error)


def combine(results: Sequence[Result], of_times: Callable[[list[float]], float]) -> Result:
    return Result(of_times([r.msec for r in results]), max(r.kib for r in results), max(r.error for r in results))


def run_row(row: Row) -> Result:
    """A line that begins with "!" must fail."""
    return combine([run(['fence-virtctl', *line.removeprefix('!').split()], int(line[0] == '!')) for line in row.lines or (row.name,)], sum)


def time_hook() -> tuple[float, float]:
    """The milliseconds of `virsh start`, and those of them that go to the hook. libvirt keeps qemu.d open while it runs the scripts of an
    event. Comparing starts with and without the hook would show mostly their spread."""
    libc = ctypes.CDLL(None)
    inotify = libc.inotify_init()
    watch = libc.inotify_add_watch(inotify, bytes(HOOKS / 'qemu.d'), IN_OPEN | IN_CLOSE_NOWRITE)
    libc.inotify_add_watch(inotify, bytes(HOOKS), IN_OPEN | IN_CLOSE_NOWRITE)  # its events keep the kernel from merging the others
    began = last = time.monotonic()
    in_hook, n_open = 0.0, 0
    with subprocess.Popen(['virsh', '-q', 'start', 'web4'], stdout=subprocess.DEVNULL) as virsh:
        pidfd = os.pidfd_open(virsh.pid)
        while inotify in select.select([inotify, pidfd], [], [])[0]:
            now = time.monotonic()
            in_hook, last = in_hook + (now - last if n_open > 0 else 0), now
            events = os.read(inotify, 65536)
            while events:
                descriptor, mask, _, size = struct.unpack_from('iIII', events)
                if descriptor == watch and size == 0:
                    n_open = max(0, n_open + (1 if mask & IN_OPEN else -1))
                events = events[16 + size:]
    total = time.monotonic() - began
    os.close(inotify)
    os.close(pidfd)
    if virsh.returncode != 0 or in_hook == 0:
        sys.exit('web4 has not started, or without the hook')
    subprocess.run(['virsh', 'destroy', 'web4'], stdout=subprocess.DEVNULL, check=True)
    return total * 1000, in_hook * 1000


def services_memory() -> int:
    """The sum of the peaks of the executor and of its largest worker, in KiB."""
    peaks = {'fenced-exec': 0, 'fenced-worker': 0}
    for pid in subprocess.run(['pgrep', '-x', '|'.join(peaks)], capture_output=True, text=True, check=True).stdout.split():
        try:
            status = dict(line.split(':\t', 1) for line in Path(f'/proc/{pid}/status').read_text().splitlines() if ':\t' in line)
            peaks[status['Name']] = max(peaks[status['Name']], int(status['VmHWM'].split()[0]))
        except (OSError, KeyError):  # an idle worker has exited
            pass
    return sum(peaks.values())


def check_members(size: int, hosts: int) -> str:
    """A status that gives up on some members would be fast for the wrong reason. Only the first host's records are in its journal."""
    document = json.loads(subprocess.run(['fence-virtctl', '--json'], stdout=subprocess.PIPE, check=False).stdout)
    members = [m for group in document['groups'] for m in group['members'] if m['name'].startswith('vm') and m['fenceable']]
    n_known = sum(1 for m in members if m['last_asked'] and m['last_fenced'])
    is_complete = len(members) == size and n_known >= size // hosts
    return '' if is_complete else f'of {size} members, {len(members)} are fenceable, and {n_known} have a history'


def measure(site: str, size: int, selection: str, rounds: int) -> None:
    hosts = 3 if site == 'three hosts' else 1
    reads, changes = ([row for row in rows if row.hosts in (0, hosts)] for rows in SELECTIONS[selection])

    def put(name: str, kind: str, msec: float, **more: object) -> None:
        print(json.dumps({'site': site, 'size': size, 'command': name, 'kind': kind, 'ours': msec, **more}))

    def put_rows(rows: list[Row], kind: str, results: list[list[Result]], **more: float) -> None:
        for row, own in zip(rows, zip(*results)):
            msec, kib, error = combine(own, median)
            put(row.name, kind, msec, kib=kib, n=len(own), error=error or (check_members(size, hosts) if row == STATUS else ''), **more)

    if reads:
        Path('/run/fence_virt.conf').write_text(OLD_CONFIGURATION)
        results = [(run(['virsh', 'list', '--all']).msec, [run_row(row) for row in reads]) for _ in range(rounds)]
        put_rows(reads, 'read', [own for _, own in results], virsh=median(msec for msec, _ in results))
        put('executor and worker', 'memory', 0, kib=services_memory())
    if reads and selection != 'status':
        total, in_hook = (median(values) for values in zip(*(time_hook() for _ in range(rounds))))
        put('the hook in virsh start', 'hook', in_hook, virsh=total, n=rounds)
    put_rows(changes, 'change', [[run_row(row) for row in changes] for _ in range(max(1, rounds // 3))])


VERBS: dict[str, Callable[..., None]] = {'define': define, 'fill': fill, 'mount': mount, 'measure': measure}
VERBS[sys.argv[1]](*(int(word) if word.isdigit() else word for word in sys.argv[2:]))
