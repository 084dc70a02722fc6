# SPDX-License-Identifier: LGPL-2.1-or-later
"""Faults and operations that depend on the site (SITE in tests/truth/run): lost hosts that are confirmed or fenced, boots in a partition,
maintenance, and changes of the node list. The functions have the interface of host_faults.py."""

import contextlib
import os
import random
import subprocess
import threading
import time

from product import DEVICE, HOSTS, NAME, PRODUCT
from timeline import now

SERVICES = 'libvirtd-tcp.socket', 'libvirtd.socket', *PRODUCT.started
OWN_SERVICES = [unit for unit in SERVICES if unit.startswith('fence-virt')]
NOTICED = 25    # seconds within which the other hosts notice a loss
RECOVERS = 90   # seconds within which every other fault ends


def others(state, host):
    return [other for other in state.hosts if other is not host]


def wait_for(condition, seconds, interval=0.5):
    end = now() + seconds
    while not (result := condition()) and now() < end:
        time.sleep(interval)
    return result


def fence_target(host):
    """The node that tests/harness/fence_power is waiting to have powered off."""
    with contextlib.suppress(OSError), open(f'/proc/{host.leader()}/root/run/power-request', encoding='ascii') as file:
        return file.read().strip()
    return None


def complete_fence(state, host):
    requesters = [other for other in others(state, host) if fence_target(other) == host.name]
    for requester in requesters:
        requester.run('mv', '/run/power-request', '/run/power-done')
    return 'fenced' if requesters else None


def confirm(rng, state, host):
    status, output = rng.choice(others(state, host)).run('fence-virtctl', 'host', host.name, 'confirm-off')
    return None if status else output


def obtain_evidence(state, rng, host):
    """Has Pacemaker fence the host, which has no power, or confirms it down. Returns the output, or None if that takes too long."""
    return wait_for(lambda: complete_fence(state, host) if DEVICE == 'power' else confirm(rng, state, host), NOTICED)


def must_stay_off(output):
    return 'ten minutes' in output


def withdraw(state, host):
    """Returns whether all other hosts have withdrawn "down"."""
    return all([wait_for(lambda at=other: not at.run('fence-virtctl', 'host', host.name, 'unknown')[0], RECOVERS)
                for other in others(state, host)])


def stay_down(state, rng, host):
    entry = state.timeline.add('down', now(), None, host=host.name)
    state.done.wait(rng.uniform(5, 20))
    entry['end'] = now()


def boot(state, rng, host):
    partitioned = rng.random() < 0.5
    if partitioned:
        host.lab('cut')
    host.lab('boot')
    result = host.run('systemctl', 'start', *SERVICES)
    if partitioned:
        state.done.wait(rng.uniform(5, 20))
        host.lab('heal')
    return result


def lose_host(state, rng, host):
    """Powers off the host, which Pacemaker then fences or the operator confirms down. A confirmation that expires is withdrawn before the
    host is powered on."""
    host.lab('kill')
    output = obtain_evidence(state, rng, host)
    if output:
        stay_down(state, rng, host)
    if output and must_stay_off(output):
        withdraw(state, host)
    return boot(state, rng, host)


def fence_host(state, rng, host):
    if not any(fence_target(other) == host.name for other in others(state, host)):
        return 1, 'no longer requested'
    return lose_host(state, rng, host)


def isolate_host(state, rng, host):
    """Partitions the host for long enough that Pacemaker considers it lost."""
    host.lab('cut')
    state.done.wait(rng.uniform(10, 25))
    host.lab('heal')
    return 0, ''


def stop_guests(host, guests):
    host.run('sh', '-c', 'virsh -q list --name | grep -xF "$0" | xargs -rn1 virsh -q destroy',
             '\n'.join(name for guest in guests for name in (guest.name, guest.alias)))


def shut_down(host):
    leader = host.leader()
    with host.losing_power():
        host.run('systemctl', '--no-block', 'poweroff')
        wait_for(lambda: not os.path.exists(f'/proc/{leader}/root/run'), NOTICED)
        with contextlib.suppress(subprocess.CalledProcessError):    # it has powered off
            host.lab('kill')


def maintain_host(state, rng, host):
    """Stops the host's standing guests (an administrator may restart one), then the cluster stack or the whole host."""
    stop_guests(host, state.guests)
    if NAME == 'amqp':
        shut_down(host)
        state.wait(rng, 15)
        return boot(state, rng, host)
    host.run('systemctl', 'stop', 'corosync.service')
    state.wait(rng, 15)
    return host.run('systemctl', 'start', *SERVICES)


def set_node_list(state, host, names):
    """tests/truth/run has prepared the files."""
    if NAME == 'amqp':
        command = f'cp /root/nodes-{names} /etc/fence-virt/fence-virt.conf.d/hosts.conf && systemctl reload fence-virt-exec'
    else:
        command = f'cp /root/nodes-{names} /etc/corosync/corosync.conf && {{ timeout 5 corosync-cfgtool -R; true; }}'
    for other in others(state, host):
        if not wait_for(lambda at=other: not at.run('sh', '-c', command)[0], RECOVERS):
            raise TimeoutError(f'cannot change the node list on {other.name}')


def remove_host(state, rng, host):
    """Removes the host from the node list while its guests are running, then adds it again. Not during an outage, which would define new
    guests there."""
    if not state.host_set.acquire(blocking=False):
        return 1, 'an outage is in progress'
    try:
        host.run('systemctl', 'stop', 'fence-virt-amqp.socket' if NAME == 'amqp' else 'corosync.service')
        set_node_list(state, host, ''.join(HOSTS[:-1]))
        state.done.wait(rng.uniform(5, 20))
        set_node_list(state, host, ''.join(HOSTS))
        return host.run('systemctl', 'start', *SERVICES)
    finally:
        state.host_set.release()


def faults(host):
    """Maps the faults that this site allows on the host to their weights."""
    if not PRODUCT.links:
        return {}
    removable = len(HOSTS) > 2 and host.name == HOSTS[-1] and not DEVICE
    return {lose_host: 3, isolate_host: 2, maintain_host: 2, **({remove_host: 5} if removable else {})}


class Fencer(threading.Thread):
    """Acts as Pacemaker's power switch. Also restarts the cluster stack on a host that stopped it after the null device reported it
    fenced."""

    def __init__(self, state):
        super().__init__(name='fencer', daemon=True)
        self.state, self.rng = state, random.Random(f'{state.seed} fencer')

    def run(self):
        while DEVICE and not self.state.done.wait(1):
            for host in self.state.hosts:
                if host.busy.locked():
                    continue
                if any(fence_target(other) == host.name for other in others(self.state, host)):
                    self.state.do(fence_host, host, self.rng.getrandbits(32))
                elif host.signal(0, 'pacemakerd')[0]:
                    self.state.do(restart_cluster, host, 0)


def restart_cluster(_state, _rng, host):
    return host.run('systemctl', 'start', *SERVICES)


ALL = lose_host, fence_host, isolate_host, maintain_host, remove_host, restart_cluster
