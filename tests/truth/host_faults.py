# SPDX-License-Identifier: LGPL-2.1-or-later
"""Host faults. Each takes the shared state, its own rng and the host, and returns (exit status, output) once the fault has ended."""

import signal

from product import PRODUCT
from site_hooks import slowed
from sites import SERVICES


def restart_libvirtd(_state, _rng, host):
    return host.run('systemctl', 'restart', 'libvirtd.service')


def kill_libvirtd(_state, _rng, host):
    """Spares the guests in libvirtd's cgroup. systemd restarts libvirtd, and virsh waits for it."""
    host.signal(signal.SIGKILL, 'libvirtd')
    return host.virsh('list')


def restart_executor(_state, _rng, host):
    return host.run('systemctl', 'restart', *PRODUCT.restarted)


def kill_executor(_state, _rng, host):
    return host.signal(signal.SIGKILL, PRODUCT.executor)


def kill_workers(_state, rng, host):
    return host.signal(signal.SIGKILL, rng.choice(PRODUCT.workers))


def kill_listeners(_state, _rng, host):
    return host.signal(signal.SIGKILL, PRODUCT.listener)


def kill_all(_state, _rng, host):
    """Kills every process that knows of a running operation and could complete it."""
    return [host.signal(signal.SIGKILL, program) for program in (PRODUCT.executor, *PRODUCT.workers)][0]


def hang(state, rng, host, program, most=6):
    """Stops the program with SIGSTOP for a few seconds."""
    host.signal(signal.SIGSTOP, program)
    state.wait(rng, most)
    return host.signal(signal.SIGCONT, program)


def hang_libvirtd(state, rng, host):
    return hang(state, rng, host, 'libvirtd')


def fill_run(state, rng, host):
    """libvirt goes on without updating its status files."""
    host.run('sh', '-c', 'mount -o remount,size=$(($(df -k --output=used /run | tail -n 1) + 1024))k /run; cat /dev/zero >/run/filler')
    state.wait(rng, 8)
    return host.run('sh', '-c', 'rm -f /run/filler; mount -o remount,size=20% /run')


def hang_storage(state, rng, host):
    """Stops the file server of one guest. libvirt's clean-up of that guest then holds up all others."""
    host.signal(signal.SIGSTOP, 'bindfs')
    state.wait(rng, 15)
    return host.signal(signal.SIGCONT, 'bindfs')


def hang_executor(state, rng, host):
    return hang(state, rng, host, PRODUCT.executor)


def hang_workers(state, rng, host):
    return hang(state, rng, host, rng.choice(PRODUCT.workers))


def hang_listeners(state, rng, host):
    return hang(state, rng, host, PRODUCT.listener)


def delay_listeners(state, rng, host):
    """Ends before an agent repeats its datagram."""
    return hang(state, rng, host, PRODUCT.listener, most=2)


def kill_link(_state, rng, host):
    """Kills a process that relays messages between the hosts."""
    program = rng.choice(PRODUCT.links)
    host.signal(signal.SIGKILL, program)
    return host.run('systemctl', 'start', 'corosync.service')


def hang_link(state, rng, host):
    return hang(state, rng, host, rng.choice(PRODUCT.links))


def slow_hooks(state, rng, host):
    with slowed(rng, host) as setting:
        state.wait(rng, 15)
    return 0, ' '.join(map(str, setting))


def cut_cable(state, rng, host):
    host.lab('cut')
    state.wait(rng, 8)
    host.lab('heal')
    return 0, ''


def cut_power(state, rng, host):
    """Kills the host with all its guests. Their administrators may start them elsewhere meanwhile."""
    host.lab('kill')
    state.wait(rng, 5)
    host.lab('boot')
    return host.run('systemctl', 'start', *SERVICES)


FAULTS = {   # weight
    cut_power: 1,
    restart_libvirtd: 2,
    kill_libvirtd: 1,
    hang_libvirtd: 3,
    fill_run: 2,
    slow_hooks: 2,
    restart_executor: 2,
    kill_executor: 1,
    hang_executor: 1,
    kill_workers: 2,
    hang_workers: 1,
    kill_all: 1,
    kill_listeners: 1,
    delay_listeners: 1,
    hang_listeners: 1,
    cut_cable: 2,
    **({kill_link: 1, hang_link: 1} if PRODUCT.links else {}),
}
