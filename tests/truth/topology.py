# SPDX-License-Identifier: LGPL-2.1-or-later
"""The hosts and guests that tests/truth/run has set up."""

import contextlib
import glob
import os
import signal
import struct
import subprocess
import threading
import time

from timeline import now

LAB_DIR = os.environ['LAB_DIR']
LAB_TAG = os.environ['LAB_TAG']
LAB = os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', '..', 'tools', 'lab')
ENVIRONMENT = ('HOME=/root', 'LANG=C.UTF-8', 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin')
COMMAND_TIMEOUT = 60    # seconds, for a command on a host
HOOK_MARKERS = '/run/slow-hook'     # see site_hooks.py
SAVE_DIR = '/var/lib/libvirt/qemu/save'
INTENT_LOG = '/run/fence-virt-exec/orders'
INTENT_HEAD = struct.Struct('12s260xI')     # the version and phase of an IntentRecord; see intent-log.h
INTENT_KILL = b'fence-virt 6', 1
ACQUIRING = 'define', 'undefine', 'create', 'start', 'restore', 'snapshot-revert'     # undefine precedes define


def send(pid, signum, program):
    """Signals the process if it still exists and has the given name. Returns whether it did."""
    with contextlib.suppress(OSError):
        descriptor = os.pidfd_open(pid)
        try:
            with open(f'/proc/{pid}/comm', encoding='utf-8') as file:
                if file.read().strip() == program:
                    signal.pidfd_send_signal(descriptor, signum)
                    return True
        finally:
            os.close(descriptor)
    return False


def boottime_offset(pid):
    with open(f'/proc/{pid}/timens_offsets', encoding='ascii') as file:
        return {clock: int(seconds) for clock, seconds, _ in map(str.split, file)}['boottime']


def names_in(directory, suffix):
    with contextlib.suppress(OSError):
        return [name.removesuffix(suffix) for name in os.listdir(directory) if name.endswith(suffix)]
    return []


class Host:
    """One host of tools/lab. While `closed` is not zero, virsh() neither defines nor starts a guest there. power_losses are timeline
    entries."""

    kind = 'host'

    def __init__(self, name):
        self.name, self.busy = name, threading.Lock()
        self.closed, self.power_losses = 0, []
        self.directory = f'{LAB_DIR}/{name}'
        with open(f'{self.directory}/addr', encoding='ascii') as file:
            self.address = file.read().split('/')[0]

    def path(self, path):
        """A file of the host outside /run and /tmp, as seen from outside. It is there while the host has no power, too."""
        return f'{self.directory}/root{path}'

    def read(self, path):
        with open(self.path(path), encoding='utf-8') as file:
            return file.read()

    def write(self, path, text):
        with open(self.path(f'{path}.new'), 'w', encoding='utf-8') as file:
            file.write(text)
        os.rename(file.name, self.path(path))

    def remove(self, path):
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.path(path))

    @contextlib.contextmanager
    def losing_power(self):
        entry = {'kind': 'power-loss', 'begin': now(), 'end': None, 'host': self.name}
        self.power_losses.append(entry)
        try:
            yield
        finally:
            entry['end'] = now()

    def leader(self):
        with open(f'{self.directory}/leader', encoding='ascii') as file:
            return file.read().strip()

    def has_power(self):
        """A zombie has no root."""
        with contextlib.suppress(OSError):
            return os.path.exists(f'/proc/{self.leader()}/root/run/systemd/container')
        return False

    def uptime(self):
        """Its CLOCK_BOOTTIME, also while it hangs. 0 without power."""
        with contextlib.suppress(OSError, KeyError):
            return time.clock_gettime(time.CLOCK_BOOTTIME) - boottime_offset('self') + boottime_offset(self.leader())
        return 0

    def names_in_run(self, directory, suffix=''):
        """The files of a directory below /run that have the suffix, without it."""
        with contextlib.suppress(OSError):
            return names_in(f'/proc/{self.leader()}/root{directory}', suffix)
        return []

    def in_slow_hook(self):
        """The names of the domains for which the site's hook is sleeping."""
        return self.names_in_run(HOOK_MARKERS, '.running')

    def saved_domains(self):
        """The names of the domains that have a managed save image."""
        return names_in(self.path(SAVE_DIR), '.save')

    def holds_start(self, guest):
        """What `fence-virtctl gate` lists, or will list when the host has booted."""
        return guest.uuid in self.names_in_run('/run/fence-virt-hook/held') or \
            os.path.exists(self.path(f'/var/lib/fence-virt-hook/held/{guest.uuid}'))

    def killing_since(self, uuid):
        """When a worker last noted that it is killing the domain, or 0 if none is. It does so right after its grant."""
        with contextlib.suppress(OSError, struct.error), open(f'/proc/{self.leader()}/root{INTENT_LOG}/{uuid}', 'rb') as file:
            if INTENT_HEAD.unpack(file.read(INTENT_HEAD.size)) == INTENT_KILL:
                return os.fstat(file.fileno()).st_mtime
        return 0

    def run(self, *command, seconds=COMMAND_TIMEOUT):
        """Runs a command on the host and returns (exit status, output); the status is 124 after a timeout. Like `lab exec`, but avoids the
        50 ms that a shell takes to start."""
        try:
            leader = self.leader()
        except OSError:
            return 255, f'{self.name} is down'
        argv = ['nsenter', '-t', leader, '-m', '-u', '-i', '-n', '-p', '-C', '-T', '-r', '-w', '--', 'env', '-i', *ENVIRONMENT,
                'timeout', '-k', '2', str(seconds), *command]
        with subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              errors='replace') as process:
            while True:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    output, _ = process.communicate(timeout=10)
                    return process.returncode, output.strip()
                # A host that shuts down stops its processes. nsenter then stops, too, and would keep the host from exiting.
                process.send_signal(signal.SIGCONT)

    def virsh(self, *command, seconds=COMMAND_TIMEOUT):
        if self.closed and command[0] in ACQUIRING:
            return 1, f'error: {self.name} takes no guests now'
        return self.run('virsh', '-q', *command, seconds=seconds)

    def lab(self, verb):
        """cut, heal, kill or boot."""
        with self.losing_power() if verb == 'kill' else contextlib.nullcontext():
            subprocess.run([LAB, verb, self.name], check=True, stdout=subprocess.DEVNULL, timeout=120)

    def set_forwarding(self, forwards):
        """Makes its port of the switch forward, or drop everything. The carrier stays as it is."""
        subprocess.run(['ip', '-n', f'{LAB_TAG}-sw', 'link', 'set', f'p-{self.name}', *(('master', 'br0') if forwards else ('nomaster',))],
                       check=True, timeout=COMMAND_TIMEOUT)

    def signal(self, signum, program):
        """Signals all of the host's processes with this name. Returns (exit status, output), like run()."""
        found = 0
        for path in glob.glob(f'{self.cgroup()}/**/cgroup.procs', recursive=True):
            with contextlib.suppress(OSError), open(path, encoding='ascii') as file:
                for pid in file.read().split():
                    found += send(int(pid), signum, program)
        return int(not found), f'{found} processes'

    def cgroup(self):
        """The host's cgroup path, as seen from outside."""
        top = '/sys/fs/cgroup/unified' if os.path.isdir('/sys/fs/cgroup/unified') else '/sys/fs/cgroup'
        return f'{top}/{LAB_TAG}/{self.name}'


class Guest:
    """A domain that writes a heartbeat. homes are the hosts that may run it; several homes share its disk. It sometimes runs under its
    alias. weight is the relative frequency of operations on it, and is low for in-guest clients (guest_clients.py), which need time to
    boot."""

    kind = 'guest'

    def __init__(self, name, uuid, image, homes, form):
        self.name, self.uuid, self.image, self.homes, self.alias = name, uuid, image, homes, f'{name}-renamed'
        self.shared, self.transient, self.snapshots = len(homes) > 1, form == 'transient', form == 'snapshots'
        self.is_client, self.weight = form == 'client', 0.08 if form == 'client' else 1
        self.copied, self.is_unrelated, self.hangs = form == 'copied', form == 'unrelated', False
        self.is_filed = form == 'filed'
        self.busy = threading.RLock()

    @classmethod
    def parse(cls, text, hosts):
        """Parses NAME=UUID=IMAGE=HOST,HOST=FORM. FORM is persistent, transient, snapshots (persistent, on a qcow2 disk), client, copied
        (each home has a local disk, and IMAGE is a comma-separated list of them), filed (persistent, on a file server), unrelated
        (persistent, and in no group), or for the domains of a node (mistakes.py) original, clone and copy."""
        name, uuid, image, homes, form = text.split('=')
        return cls(name, uuid, image, [hosts[home] for home in homes.split(',')], form)
