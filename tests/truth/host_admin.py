# SPDX-License-Identifier: LGPL-2.1-or-later
"""What the administrator does to a whole host during its outage (outages.py). Each step takes the outage and an rng, and has the clients
ask about the guests while its effect lasts. The steps keep to the assumptions in fenced-gate(8). A reinstalled host gets groups that match
all its guests, and these are not altered before it rejoins. No guest has autostart. Reinstalling the package runs the maintainer scripts, and
takes away only the hooks."""

import contextlib
import glob
import os
import shutil
import uuid

import sites
import temporary_guests
from product import HOSTS, NAME, PACKAGE_SCRIPTS, SPARE
from topology import Host

SOCKET = f'fence-virt-{NAME}.socket'
ENABLED = SOCKET, 'fence-virt-listen@serial.socket'
DAEMON_HOOK = 'etc/libvirt/hooks/daemon.d/50-fence-virt'    # the maintainer scripts manage the link in qemu.d
# What a new installation lacks. It gets the keys from a backup.
MACHINE_STATE = '/var/lib/fence-virt/*', '/var/lib/fence-virt-*/*', '/var/lib/corosync/*', '/var/log/libvirt/qemu/*', \
    '/etc/libvirt/qemu/*.xml', '/var/lib/libvirt/qemu/save/*', '/var/lib/libvirt/qemu/snapshot/*', '/etc/systemd/system/*.wants/fence-virt*'


def must(host, script):
    """Runs commands without which the rest of the run would test nothing."""
    status, output = host.run('sh', '-ec', script, seconds=sites.RECOVERS)
    if status:
        raise RuntimeError(f'{script} ended with {status} on {host.name}: {output[-300:]!r}')


@contextlib.contextmanager
def closed(*hosts):
    """The administrators of the standing guests neither define nor start any on these hosts meanwhile."""
    for host in hosts:
        host.closed += 1
    try:
        yield
    finally:
        for host in hosts:
            host.closed -= 1


def change_default(outage, rng):
    """The host, or a peer, loses its groups. Default= then applies."""
    host, default = rng.choice(((outage.host, 'deny'), (outage.host, 'allow'), (rng.choice(outage.peers), 'allow')))
    outage.policies[host].change(default=default)
    outage.start_and_ask()
    outage.policies[host].change(default=None)


def ignore_peers(outage, rng):
    """The host counts fewer hosts than its peers do, by VotingOnly= or Hosts=. It may then consider itself a majority."""
    ignored = rng.choice((outage.peers, [rng.choice(outage.peers)]))
    with closed(*ignored), outage.state.lasting('disagreement'):
        outage.policies[outage.host].change(ignored={peer.name for peer in ignored})
        outage.start_and_ask(actions=('off', 'status'))
        outage.policies[outage.host].change(ignored=set())


def prepare_removal(outage):
    """Before the peers stop counting a host that is down, its guests are stopped: it leaves their set at once."""
    if outage.down:
        outage.each_guest(temporary_guests.power_off, only_on=outage.host)
        outage.end_down()


def ignore_host(outage, rng):
    """One peer, or all, no longer count the host."""
    peers = rng.choice((outage.peers, [rng.choice(outage.peers)]))
    with closed(outage.host), outage.state.lasting('disagreement'):
        prepare_removal(outage)
        for peer in peers:
            outage.policies[peer].change(ignored={outage.host.name})
        outage.ask()
        for peer in peers:
            outage.policies[peer].change(ignored=set())
    outage.start_and_ask()


def override_gate(outage, rng):
    by_unit = 'systemctl start fence-virt-seen.service; systemctl stop fence-virt-seen.service'
    if outage.withdraw():
        must(outage.host, rng.choice((by_unit, 'fence-virtctl gate open --force')))
        outage.start_and_ask()


def disable_socket(outage, rng):
    if outage.withdraw():
        must(outage.host, f'systemctl -q disable {rng.choice(("", "--now"))} {SOCKET}')
        outage.start_and_ask()
        must(outage.host, f'systemctl -q enable --now {SOCKET}')


def reinstall_package(outage, rng):
    """Removes or purges the package, and installs it again. Of its files, only the hooks are taken away. While they are, nothing can
    keep a fenced guest from resuming, so guests only boot."""
    host, purge = outage.host, rng.random() < 0.5
    if not outage.withdraw():
        return
    with closed(host):
        with outage.state.unrelated.busy:   # libvirt fails a start if a hook disappears under it
            must(host, f'tar -C / -cf /root/package.tar etc/fence-virt {DAEMON_HOOK}; sh {PACKAGE_SCRIPTS}.prerm remove; rm /{DAEMON_HOOK}; '
                       f'sh {PACKAGE_SCRIPTS}.postrm {"purge" if purge else "remove"}')
        if rng.random() < 0.7:
            with outage.state.logged('restart_libvirtd', host, during='outage'):
                host.run('systemctl', 'restart', 'libvirtd.service')
                host.virsh('list')
        outage.each_guest(lambda _, rng, guest: rng.random() < 0.3 and temporary_guests.start(outage, guest, host, '--force-boot'))
        with outage.state.unrelated.busy:
            must(host, 'systemd-sysusers; tar -C / -xf /root/package.tar; systemd-tmpfiles --create fence-virt.conf; '
                       f'systemctl try-reload-or-restart dbus; sh {PACKAGE_SCRIPTS}.postinst configure {"" if purge else "0.9.0"}; '
                       f'systemctl -q enable --now {" ".join(ENABLED)}; systemctl start {" ".join(sites.OWN_SERVICES)}')


def reinstall_package_and_ask(outage, rng):
    reinstall_package(outage, rng)
    outage.start_and_ask()


def wipe(host):
    """Makes a host without power a new machine with the same name, address and node ID."""
    for pattern in MACHINE_STATE:
        for path in glob.glob(host.path(pattern)):
            if os.path.isdir(path) and not os.path.islink(path):
                shutil.rmtree(path)
            else:
                os.unlink(path)
    host.write('/etc/machine-id', f'{uuid.uuid4().hex}\n')


def boot_new_machine(host, before_enabling=lambda: None):
    host.lab('boot')
    host.virsh('list')
    before_enabling()
    must(host, f'systemctl -q enable --now {" ".join(ENABLED)}')


def reinstall_host(outage, _):
    """The host, which has no power, is installed anew while it is cut off. It gets its groups and its socket before any guest. All
    temporary guests are members there, because it cannot know what its predecessor declared."""
    state, host, policy = outage.state, outage.host, outage.policies[outage.host]
    with state.lasting('reinstallation', host=host.name), closed(host):
        for guest in outage.guests:
            for hosts in guest.defined_on, guest.renamed_on, guest.saved_on:
                hosts.discard(host)
            temporary_guests.alter(outage, guest, host)
        wipe(host)
        policy.change(default='deny', protected=set())
        boot_new_machine(host, lambda: policy.change(default=None, members=set(outage.guests)))
    host.run('systemctl', 'start', *sites.SERVICES)
    for guest in state.guests + [state.unrelated]:
        if host in guest.homes and not guest.transient:
            host.virsh('define', f'/root/{guest.name}.xml')
    for guest in outage.guests:
        temporary_guests.define(outage, guest, host)
        temporary_guests.set_label(outage, guest, host, '--config')


def reuse_node_id(outage, _):
    """The host is removed from corosync.conf, and a new machine with another name gets its node ID. Then that is undone. The new machine
    has no guests, so its answers and its maintenance must not count for the host."""
    state, host, spare = outage.state, outage.host, Host(SPARE)
    remaining = ''.join(HOSTS[:-1])
    host.lab('cut')
    with closed(host), state.lasting('disagreement'):
        prepare_removal(outage)
        sites.set_node_list(state, host, remaining)
        wipe(spare)
        sites.set_node_list(state, host, remaining + SPARE)
        boot_new_machine(spare)
        spare.run('systemctl', 'start', *sites.SERVICES)
        outage.wait_until_listed(spare, 'up')
        outage.ask()
        spare.run('systemctl', 'stop', 'corosync.service')
        spare.lab('kill')
        sites.set_node_list(state, host, remaining)
        outage.peers[0].run('fence-virtctl', 'host', SPARE, 'forget')    # fails unless it has stayed in the set
        sites.set_node_list(state, host, ''.join(HOSTS))
    outage.start_and_ask()


def possible(outage):
    """Maps the steps that are possible on a running host to their weights. The set of hosts changes only while the peers have no faults."""
    steps = {change_default: 4, override_gate: 1, disable_socket: 1, reinstall_package_and_ask: 2}
    if outage.exclusive:
        steps.update({ignore_peers: 4, ignore_host: 2})
    if outage.exclusive and SPARE and outage.host.name == HOSTS[-1]:
        steps[reuse_node_id] = 12
    return steps
