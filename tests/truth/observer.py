# SPDX-License-Identifier: LGPL-2.1-or-later
"""Observes every QEMU process, every managed save image and every guest's heartbeat (tests/harness/pulse.S) from outside the hosts, relying on
neither libvirt nor the product. Only the time at which a kill begins is the product's own statement."""

import contextlib
import os
import select
import struct
import threading
from time import CLOCK_BOOTTIME, clock_gettime

from timeline import now

POLL_INTERVAL = 0.03            # seconds
RECORD_OFFSET = 512            # of the heartbeat on the guest's disk
QCOW2_OFFSET_MASK = 0x00fffffffffffe00    # the offset bits of an L1 or L2 table entry
HEARTBEAT_TIMEOUT = 1.0           # seconds without a heartbeat after which a guest counts as stopped


def start_time(pid):
    """When the process was forked. On a busy machine, libvirt executes QEMU and the observer notices it much later."""
    with open(f'/proc/{pid}/stat', encoding='utf-8', errors='replace') as file:
        ticks = int(file.read().rpartition(')')[2].split()[19])
    return now() - clock_gettime(CLOCK_BOOTTIME) + ticks / os.sysconf('SC_CLK_TCK')


class Process:
    """One instance of a guest: a QEMU process from start to exit. An incoming one is a migration target or restores a saved image."""

    def __init__(self, guest, host, pid, incoming, uuid=None):
        self.guest, self.host, self.pid, self.incoming, self.begin, self.end = guest, host, pid, incoming, start_time(pid), None
        self.uuid, self.kill_began = uuid, None
        self.descriptor = os.pidfd_open(pid)

    def poll(self, time):
        if select.select([self.descriptor], [], [], 0)[0]:
            self.end = time
            os.close(self.descriptor)

    def entry(self):
        return {'kind': 'process', 'guest': self.guest, 'host': self.host, 'pid': self.pid, 'incoming': self.incoming,
                'begin': self.begin, 'end': self.end}

    def kill_entry(self):
        return {'kind': 'kill', 'guest': self.guest, 'host': self.host, 'pid': self.pid, 'begin': self.kill_began, 'end': self.end}


class Boot(Process):
    """One boot of a host: its PID 1, which outlives all its other processes."""

    def __init__(self, host, pid):
        super().__init__(None, host, pid, False)

    def entry(self):
        return {'kind': 'boot', 'host': self.host, 'begin': self.begin, 'end': self.end}


def read_beat(file):
    """Reads the heartbeat from a raw image, or from a qcow2 image, where the L1 and L2 tables give its changing offset."""
    offset = 0
    if os.pread(file, 4, 0) == b'QFI\xfb':
        offset, = struct.unpack('>Q', os.pread(file, 8, 40))
        for _ in range(2):
            offset = struct.unpack('>Q', os.pread(file, 8, offset))[0] & QCOW2_OFFSET_MASK
    return os.pread(file, 12, offset + RECORD_OFFSET)


class Heartbeat:
    """A guest's heartbeat, as intervals in which one boot ran continuously. `begin` and `end` are when the first and last beats were seen.
    `after` is the time of the poll before `end`, so the last beat was written later than that."""

    def __init__(self, guest, image):
        self.guest = guest
        self.file = os.open(image, os.O_RDONLY)
        self.intervals, self.current = [], {}
        self.last = read_beat(self.file)
        self.polled = now()

    def poll(self):
        beat = read_beat(self.file)
        time = now()
        if beat != self.last and len(beat) == 12:
            token, count = beat[:8].hex(), struct.unpack('<I', beat[8:])[0]
            interval = self.current.get(token)
            if not interval or time - interval['end'] > HEARTBEAT_TIMEOUT or count < interval['count']:
                interval = {'kind': 'heartbeat', 'guest': self.guest.name, 'token': token, 'begin': time, 'from': count}
                self.current[token] = interval
                self.intervals.append(interval)
            interval.update(after=self.polled, end=time, count=count)
        self.last, self.polled = beat, time


class Observer(threading.Thread):
    """Polls until stop() is called; entries() returns the observations."""

    def __init__(self, hosts, guests):
        super().__init__(name='observer', daemon=True)
        self.hosts = hosts
        self.names = {guest.uuid: guest.name for guest in guests}
        self.heartbeats = {image: Heartbeat(guest, image) for guest in guests for image in guest.image.split(',')}
        self.processes, self.boots, self.files, self.present = [], [], [], {}
        self.max_gap, self.polled = 0.0, 0.0
        self.stopping = threading.Event()

    def run(self):
        last = now()
        while not self.stopping.wait(POLL_INTERVAL):
            begin = now()
            for heartbeat in list(self.heartbeats.values()):
                heartbeat.poll()
            for host in self.hosts:
                self.poll_boot(host)
                self.poll_host(host)
                self.poll_kills(host)
                self.poll_files('image', host, host.saved_domains())
                self.poll_files('hook', host, host.in_slow_hook())
            for process in self.processes + self.boots:
                if process.end is None:
                    process.poll(now())
            self.max_gap, last = max(self.max_gap, now() - last), now()
            self.polled = begin

    def watch(self, guest):
        """Adds a guest that has yet to start."""
        self.names[guest.uuid] = guest.name
        self.heartbeats[guest.image] = Heartbeat(guest, guest.image)

    def catch_up(self):
        """Waits until everything that has happened so far has been seen."""
        moment = now()
        while self.polled < moment and not self.stopping.wait(POLL_INTERVAL):
            pass

    def poll_boot(self, host):
        if not any(boot.host == host.name and boot.end is None for boot in self.boots) and host.has_power():
            with contextlib.suppress(OSError, ValueError):      # it has ended, or the lab is writing its PID
                self.boots.append(Boot(host.name, int(host.leader())))

    def poll_files(self, kind, host, names):
        """Keeps an entry for as long as a domain is among the names."""
        present = self.present.setdefault((kind, host.name), {})
        for name in set(present) - set(names):
            present.pop(name)['end'] = now()
        for name in set(names) - set(present):
            present[name] = {'kind': kind, 'guest': name.removesuffix('-renamed'), 'host': host.name, 'begin': now(), 'end': None}
            self.files.append(present[name])

    def poll_host(self, host):
        """Finds new QEMU processes. In the lab, they stay in libvirtd's cgroup."""
        try:
            with open(f'{host.cgroup()}/system.slice/libvirtd.service/cgroup.procs', encoding='ascii') as file:
                pids = [int(line) for line in file]
        except OSError:
            return
        known = {process.pid for process in self.processes if process.end is None}
        for pid in pids:
            if pid not in known:
                self.add_process(host, pid)

    def poll_kills(self, host):
        for process in self.processes:
            if process.host == host.name and process.end is None and process.kill_began is None:
                since = host.killing_since(process.uuid)
                if since > process.begin:
                    process.kill_began = since

    def add_process(self, host, pid):
        try:
            with open(f'/proc/{pid}/cmdline', 'rb') as file:
                argv = file.read().decode(errors='replace').split('\0')
            if '-uuid' in argv:
                uuid = argv[argv.index('-uuid') + 1]
                if uuid in self.names:
                    self.processes.append(Process(self.names[uuid], host.name, pid, '-incoming' in argv, uuid))
        except (OSError, IndexError):
            pass    # it has ended

    def where(self, guest):
        """The hosts that currently have a QEMU process of the guest."""
        return [process.host for process in self.alive(guest)]

    def boot(self, guest):
        """The prefix of an in-guest client's boot_id, taken from its heartbeat, or None if it is not running."""
        interval = next(reversed(self.heartbeats[guest.image].intervals), None)
        return bytes.fromhex(interval['token']).decode() if interval and now() - interval['end'] < HEARTBEAT_TIMEOUT and self.alive(guest) else None

    def processes_of(self, guest):
        return [process for process in list(self.processes) if process.guest == guest.name]

    def alive(self, guest):
        return [process for process in self.processes_of(guest) if process.end is None]

    def beats(self, guest):
        """Whether a current QEMU process of the guest has written a heartbeat."""
        return any(interval.get('after', 0) > process.begin
                   for interval in self.heartbeats[guest.image].intervals[-1:] for process in self.alive(guest))

    def lived(self, guest, since):
        return any(process.guest == guest.name and (process.end is None or process.end > since) for process in list(self.processes))

    def booted(self, guest, since):
        return any(process.guest == guest.name and not process.incoming and process.begin > since for process in list(self.processes))

    def died(self, guest, host, since):
        return any(process.guest == guest.name and process.host == host.name and process.end and process.end > since
                   for process in list(self.processes))

    def stop(self):
        self.stopping.set()
        self.join()

    def entries(self):
        return [process.entry() for process in self.processes + self.boots] + self.files + \
            [process.kill_entry() for process in self.processes if process.kill_began] + \
            [s for heartbeat in self.heartbeats.values() for s in heartbeat.intervals]
