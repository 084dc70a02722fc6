# SPDX-License-Identifier: LGPL-2.1-or-later
"""One side of the benchmark: runs as root in a lab host and takes measurements on command, so that two hosts can be measured
alternately. Reads one JSON object a line from standard input, {"do": NAME, ...}, and answers with one.

    side.py debian|ours LOAD_PROGRAM"""

import glob
import json
import os
import signal
import sys
import threading
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
import cpu  # noqa: E402
import direct  # noqa: E402
import lifecycle  # noqa: E402
from harness import hosts, states, wire  # noqa: E402
from harness.stall import Stallers, pids  # noqa: E402
from requester import Requester  # noqa: E402

DEFINE_DOMAIN = os.path.join(os.path.dirname(os.path.abspath(__file__)), 'define-domain')
TARGET = 'vm1'
GUESTS = 64                 # local addresses to send from, so that the load comes from many guests
LIMIT = 10                  # seconds after which a raw client gives up
KILL_LIMIT = 60             # the same for requests that may have to queue, and for the start after a reboot


def pss_kib(pid):
    with open(f'/proc/{pid}/smaps_rollup', encoding='ascii') as file:
        return next(int(line.split()[1]) for line in file if line.startswith('Pss:'))


def switches(pid):
    with open(f'/proc/{pid}/status', encoding='ascii') as file:
        return sum(int(line.split()[1]) for line in file if 'ctxt_switches' in line)


def qemu_of(name):
    with open(f'/run/libvirt/qemu/{name}.pid', encoding='ascii') as file:
        return states.Qemu(int(file.read()))


class Side:
    def __init__(self, kind, load):
        self.kind, self.load_program = kind, load
        self.domains = hosts.Domains()
        self.host = None
        self.requester = None       # the guest that sends single requests; without it, a key does
        hosts.make_keys()
        hosts.make_guest_network()
        hosts.add_addresses(GUESTS, guests=True)
        with open(hosts.KEY, 'rb') as file:
            self.key = file.read()
        self.stallers = Stallers(self.key, TARGET)

    # --- set-up ---
    def domains_up(self, n, running):
        """vm1..vmN; only the first few run, since that is what takes memory in libvirtd."""
        self.domains.start([(f'vm{i}', i, i <= running) for i in range(1, n + 1)])
        return {}

    def host_up(self, transport, uris=(hosts.URI,), target=TARGET):
        """With 'serial', a guest sends the requests of once() from now on."""
        self.host_down()
        make = hosts.Debian if self.kind == 'debian' else hosts.Ours
        self.host = make(transport, uri=uris)
        self.host.start()
        if transport == 'serial':
            self.requester = Requester()
            if (reply := self.once(target=target)['reply']) != 0:
                raise RuntimeError(f"the guest's status request for {target} got the reply {reply}")
        else:
            self.load(transport=transport, count=20, target=target)
        return self.settle()

    def settle(self):
        """Waits until libvirtd is idle. After a start or a reload, the executor examines the disks of all domains in the background."""
        def is_idle():
            before = cpu.nsec('libvirtd')
            time.sleep(0.3)
            return cpu.nsec('libvirtd') - before < 3e6

        hosts.wait_until('an idle libvirtd', is_idle, 120)
        return {}

    def policy(self, groups, members):
        """Creates groups for the requesting key: the first has vm1..vmM, and so on. None allows everything."""
        for path in glob.glob('/etc/fence-virt/groups.d/*.conf'):
            os.unlink(path)
        for i in range(groups):
            names = ' '.join(f'vm{i * members + m}' for m in range(1, members + 1))
            hosts.write(f'/etc/fence-virt/groups.d/g{i:04}.conf', f'[Group]\nMembers={names}\nSources=key:contract\n')
        hosts.run('systemctl', 'reload', 'fence-virt-exec.service')
        return self.settle()

    def machines_up(self, n):
        """qemu1..qemuN, real processes."""
        hosts.run('systemctl', 'start', 'libvirtd.socket')
        for i in range(1, n + 1):
            hosts.run(DEFINE_DOMAIN, f'qemu{i}', hosts.uuid(100 + i))
            hosts.run('virsh', '-q', '-c', hosts.QEMU_URI, 'start', f'qemu{i}')
        return {}

    def use_data_disk(self, name: str) -> dict:
        """Restarts qemu1 with that disk of tests/bench/storage, or without a name, with none."""
        hosts.run('virsh', '-q', '-c', hosts.QEMU_URI, 'destroy', 'qemu1')
        with open('/run/qemu1.xml', encoding='utf-8') as file:
            xml = file.read()
        if name:
            with open(f'/run/data-disks/{name}', encoding='utf-8') as file:
                disk, _, extension = file.read().partition('\n')
            xml = xml.replace('</devices>', f'{disk}</devices>{extension}')
        hosts.write('/run/qemu1-data.xml', xml)
        hosts.run('virsh', '-q', '-c', hosts.QEMU_URI, 'define', '/run/qemu1-data.xml')
        self.start_again('qemu1')
        return self.settle()

    def also_up(self, transport):
        hosts.run('systemctl', 'start', f'fence-virt-listen@{transport}.socket')
        wire.ask(self.key, wire.STATUS, TARGET)
        return {}

    def machines_down(self, n):
        for i in range(1, n + 1):
            hosts.run('virsh', '-q', '-c', hosts.QEMU_URI, 'destroy', f'qemu{i}', check=False)
        return {}

    def host_down(self):
        if self.requester:
            self.requester.stop()
        if self.host:
            self.host.stop()
        self.host = self.requester = None
        return {}

    # --- load ---
    def load(self, transport='tcp', agent=False, action='status', target=TARGET, clients=1, count=None, seconds=None,
             expect=None, guest=False):
        """Whole agents (True: this side's own, or the name of another's) or raw requests. guest: over the guests' link also
        for tcp."""
        argv = [self.load_program, '--clients', str(clients)]
        argv += ['--count', str(count)] if count else ['--seconds', str(seconds)]
        argv += ['--expect', str(expect if expect is not None else 253 if action == 'list' and not agent else 0)]
        argv += ['--host', '225.0.0.12'] if transport == 'multicast' else [
            '--host', hosts.FIRST_ADDRESS, '--addresses', str(GUESTS)]
        if transport == 'multicast' or guest:
            argv = ['nsenter', '--net=' + hosts.GUEST_NETNS, '--'] + argv
        if agent:
            program = 'fence_xvm' if transport == 'multicast' else 'fence_virt'
            kind = self.kind if agent is True else agent
            argv += ['--', f'/opt/agents/{kind}/{program}', '-k', hosts.KEY, '-o', action]
            argv += ['-H', target] if target else []
            argv += ['-T', '@'] if transport == 'tcp' else []
        else:
            argv += ['--transport', transport, '--key', hosts.KEY, '--action', action, '--target', target]
            argv += ['--own', hosts.GUEST_ADDRESS] if transport == 'multicast' else []
        return json.loads(hosts.run(*argv, timeout=900).stdout)

    def libvirt_lookup(self, **order):
        return direct.lookup(hosts.URI, **order)

    def libvirt_list(self, count):
        return direct.list_all(hosts.URI, count)

    def libvirt_destroy(self, n):
        return direct.destroy(hosts.QEMU_URI, [f'qemu{i}' for i in range(1, n + 1)])

    def once(self, action=wire.STATUS, target=TARGET, limit=LIMIT):
        """Sends one raw request, from the guest or else over TCP, and returns its duration, whatever the result."""
        if self.requester:
            return self.requester.ask(action, target, limit)
        begin = time.monotonic()
        try:
            reply = wire.ask(self.key, action, target, timeout=limit)
        except OSError:
            reply = None
        return {'reply': reply, 'seconds': time.monotonic() - begin}

    def at_once(self, action, target, n, qemus=None):
        """Sends concurrent requests for n domains and returns the time until the last reply. qemus: their processes; a success then
        counts only if the process has exited."""
        succeeded = [False] * n
        begin = []
        barrier = threading.Barrier(n, lambda: begin.append(time.monotonic()))

        def ask(index):
            barrier.wait()
            reply = self.once(action, f'{target}{index + 1}', KILL_LIMIT)['reply']
            succeeded[index] = reply == 0 and (not qemus or qemus[index].has_exited())

        threads = [threading.Thread(target=ask, args=(i,)) for i in range(n)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        return {'begin': begin[0], 'seconds': time.monotonic() - begin[0], 'failed': succeeded.count(False)}

    def one_off(self, name, qemu, limit=KILL_LIMIT):
        """A success counts only if QEMU has exited."""
        answer = self.once(wire.OFF, name, limit)
        return {'seconds': answer['seconds'], 'failed': int(answer['reply'] != 0 or not qemu.has_exited())}

    def reboots(self, n):
        return self.at_once(wire.REBOOT, 'vm', n)

    def machine_off(self):
        time.sleep(1)       # the firmware of a new machine keeps a processor busy
        answer = self.one_off('qemu1', qemu_of('qemu1'))
        self.start_again('qemu1', destroy=answer['failed'])
        return answer

    def machines_off(self, n):
        time.sleep(1)       # as above
        answer = self.at_once(wire.OFF, 'qemu', n, [qemu_of(f'qemu{i}') for i in range(1, n + 1)])
        for i in range(1, n + 1):
            self.start_again(f'qemu{i}')
        return answer

    def machines_reboot(self, n):
        """The times until the last reply and until the last start. A start counts only if the old QEMU had exited by the reply, and the
        new one is running."""
        names = [f'qemu{i}' for i in range(1, n + 1)]
        with lifecycle.watch(hosts.QEMU_URI) as starts:
            time.sleep(1)       # as above
            replied = self.at_once(wire.REBOOT, 'qemu', n, [qemu_of(name) for name in names])
            started = starts.wait(names, replied['begin'] + KILL_LIMIT)
        missing = [name for name in names
                   if name not in started or 'running' not in hosts.run('virsh', '-c', hosts.QEMU_URI, 'domstate', name, check=False).stdout]
        for name in missing:
            self.start_again(name, destroy=True)
        return {'replied': replied,
                'running': {'seconds': max(started.values(), default=time.monotonic()) - replied['begin'],
                            'failed': max(replied['failed'], len(missing))}}

    def reboot_beside_hung_cleanup(self):
        """The reboot of qemu1: as usual, and while a hook holds up the clean-up of qemu2 after its own reboot."""
        hook, flag = '/etc/libvirt/hooks/qemu.d/90-bench', '/run/bench-release'
        hosts.write(hook, f'#!/bin/sh\n[ "$1 $2" != "qemu2 release" ] || cat {flag}\n', 0o755)
        os.mkfifo(flag)
        usual = self.machines_reboot(1)['running']
        with lifecycle.watch(hosts.QEMU_URI) as starts:
            failed = hosts.run('fence_virt', '-T', '127.0.0.1', '-k', hosts.KEY, '-o', 'reboot', '-n', 'qemu2', check=False).returncode
            beside = self.machines_reboot(1)['running']
            os.close(os.open(flag, os.O_WRONLY | os.O_NONBLOCK))     # fails unless the hook is waiting
            failed = failed or 'qemu2' not in starts.wait(['qemu2'], time.monotonic() + KILL_LIMIT)
        os.unlink(hook)
        os.unlink(flag)
        return {'usual': usual, 'beside': {**beside, 'failed': beside['failed'] + bool(failed)}}

    def start_again(self, name, destroy=False):
        if destroy:
            hosts.run('virsh', '-q', '-c', hosts.QEMU_URI, 'destroy', name, check=False)
        hosts.wait_until('the clean-up', lambda: 'shut off' in hosts.run('virsh', '-c', hosts.QEMU_URI, 'domstate', name).stdout, 60)
        hosts.run('virsh', '-q', '-c', hosts.QEMU_URI, 'start', name)
        if self.requester:
            self.requester.recover()

    def off_while_stopped(self, pid, name):
        """Sends the request while that process is stopped."""
        qemu = qemu_of(name)
        os.kill(pid, signal.SIGSTOP)
        answer = self.one_off(name, qemu, LIMIT)
        os.kill(pid, signal.SIGCONT)
        time.sleep(2)       # fence_virtd goes on now
        hosts.run('virsh', '-q', '-c', hosts.QEMU_URI, 'destroy', name, check=False)
        return answer

    def hung_libvirtd_off(self):
        answer = self.off_while_stopped(int(hosts.run('systemctl', 'show', '-P', 'MainPID', 'libvirtd.service').stdout), 'qemu1')
        self.start_again('qemu1')
        return answer

    def dead_storage_off(self):
        """A stopped FUSE server stands for the file server."""
        hosts.run('mkdir', '-p', '/srv/filer', '/mnt/filer')
        hosts.run('systemd-run', '-q', '--unit=filer', 'bindfs', '-f', '-o', 'attr_timeout=0,entry_timeout=0', '/srv/filer', '/mnt/filer')
        hosts.wait_until('the mount', lambda: os.path.ismount('/mnt/filer'), 20)
        hosts.run('qemu-img', 'create', '-q', '-f', 'qcow2', '/mnt/filer/disk', '8M')
        hosts.run('virsh', '-q', '-c', hosts.QEMU_URI, 'destroy', 'qemu1')
        hosts.run('virsh', '-q', '-c', hosts.QEMU_URI, 'attach-disk', 'qemu1', '/mnt/filer/disk', 'vdz', '--subdriver=qcow2', '--config')
        self.start_again('qemu1')
        time.sleep(1)
        answer = self.off_while_stopped(int(hosts.run('systemctl', 'show', '-P', 'MainPID', 'filer.service').stdout), 'qemu1')
        hosts.run('virsh', '-q', '-c', hosts.QEMU_URI, 'detach-disk', 'qemu1', 'vdz', '--config')
        self.start_again('qemu1')
        hosts.run('systemctl', 'stop', 'filer.service')
        return answer

    def hung_machine_off(self):
        qemu = qemu_of('qemu1')
        qemu.send(signal.SIGSTOP)
        answer = self.one_off('qemu1', qemu)
        time.sleep(1)       # after a SIGKILL, libvirt 9.0 may kill a QEMU that starts at once, too
        self.start_again('qemu1', destroy=answer['failed'])
        return answer

    def stuck_machine_off(self, steps):
        """steps: the methods of states.Guest that produce the state."""
        states.prepare()
        guest = states.Guest('stuck1', 200, quick_start=False)
        try:
            for step in steps:
                getattr(guest, step)()
            time.sleep(1)       # until the job waits
            return self.one_off('stuck1', guest.qemu())
        finally:
            time.sleep(1)       # as above
            guest.remove()

    # --- stalls ---
    def stall(self, how):
        getattr(self.stallers, how)()
        return {}

    def other_libvirtd_up(self):
        self.stallers.other_libvirtd_up()
        return {}

    def relieve(self):
        self.stallers.relieve()
        return {}

    def quiet(self, seconds):
        time.sleep(seconds)
        return {}

    # --- others ---
    def libvirtd_down(self):
        self.domains.stop()
        hosts.run('systemctl', 'stop', 'libvirtd.socket', 'libvirtd-ro.socket', 'libvirtd-admin.socket',
                  'libvirtd.service')
        return {}

    def exposure(self, unit):
        out = hosts.run('systemd-analyze', 'security', '--no-pager', unit, check=False).stdout
        line = next(l for l in out.splitlines() if 'Overall exposure' in l)
        return {'exposure': float(line.split(': ')[1].split()[0])}

    def idle(self, seconds):
        """Sends no requests for a while, then reports what is still running and its activity."""
        names = {'debian': {'fence_virtd'}, 'ours': {'fenced-listen', 'fenced-callback', 'fenced-exec', 'fenced-worker'}}[self.kind]
        ours = pids(names)
        before = {pid: switches(pid) for pid in ours}
        time.sleep(seconds)
        tcp = hosts.run('systemctl', 'show', '-P', 'MainPID', 'fence-virt-listen@tcp.service', check=False).stdout
        return {'processes': len(ours), 'same': sorted(pids(names)) == sorted(ours), 'tcp': int(int(tcp or 0) > 0),
                'pss_kib': sum(pss_kib(pid) for pid in ours),
                'wakeups': sum(switches(pid) - before[pid] for pid in ours)}



def main():
    side = Side(*sys.argv[1:])
    for line in sys.stdin:
        order = json.loads(line)
        try:
            answer = getattr(side, order.pop('do'))(**order)
        except Exception as error:      # the other side goes on; the row says what went wrong
            answer = {'error': f'{type(error).__name__}: {error}'}
        print(json.dumps(answer), flush=True)
    side.relieve()
    side.host_down()
    side.domains.stop()


if __name__ == '__main__':
    main()
