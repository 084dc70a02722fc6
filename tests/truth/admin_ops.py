# SPDX-License-Identifier: LGPL-2.1-or-later
"""What the administrator of a guest does to it. Each chore is given the scene, dice of its own and the guest, and returns the exit status
of the command and what it said."""

import contextlib
import os
import re
import signal
import threading
import time
import uuid

import host_faults
from observer import HEARTBEAT_TIMEOUT

SNAPSHOT = 'before-update'
PHASES = {      # of a migration, as libvirt writes them down: on the host that the guest leaves, and where it arrives
    'begin3': 0, 'perform3': 0, 'perform3_done': 0, 'confirm3': 0, 'prepare': 1, 'finish3': 1,
}
MIGRATION_FAULTS = host_faults.kill_libvirtd, host_faults.cut_cable, host_faults.cut_power


def xml_path(guest):
    """On each of its homes."""
    return f'/root/{guest.name}.xml'


def save_path(guest):
    """A file of the administrator's own, of which libvirt knows nothing."""
    return f'/root/{guest.name}.memory'


def homes_with(guest, path):
    """Homes that have this file."""
    return [home for home in guest.homes if os.path.exists(f'{home.directory}/root{path}')]


# --- a guest that is off ------------------------------------------------------------------------------------------------
def define(host, guest):
    """By its description, whatever is left there of change_uuid() or rename()."""
    status, output = host.virsh('define', xml_path(guest))
    if status:
        for name in guest.name, guest.alias:
            host.virsh('undefine', '--managed-save', '--snapshots-metadata', name)
        status, output = host.virsh('define', xml_path(guest))
    return status, output


def start_on(host, guest):
    if guest.transient:
        return host.virsh('create', xml_path(guest))
    define(host, guest)
    return host.virsh('start', guest.name)


def start(_, rng, guest):
    """Where its saved memory is, if there is any."""
    return start_on(rng.choice(homes_with(guest, f'/var/lib/libvirt/qemu/save/{guest.name}.save') or guest.homes), guest)


def restore(state, rng, guest):
    """Wakes up what save_to_file() has saved, even if the guest was fenced since: that is the administrator's own doing. He waits until the
    referee has seen that it was silent."""
    host = rng.choice(homes_with(guest, save_path(guest)))
    state.done.wait(HEARTBEAT_TIMEOUT)
    result = host.virsh('restore', save_path(guest))
    host.run('rm', '-f', save_path(guest))
    return result


def change_uuid(state, rng, guest):
    """The same name and disk, but another domain for libvirt."""
    old, guest.uuid = guest.uuid, str(uuid.UUID(int=rng.getrandbits(128), version=4))
    state.observer.names[guest.uuid] = guest.name
    for home in guest.homes:
        home.run('sed', '-i', f's/{old}/{guest.uuid}/', xml_path(guest))
        if not guest.transient:
            define(home, guest)
    return 0, guest.uuid


def rename(state, rng, guest):
    """It runs under another name for a while."""
    host = rng.choice(guest.homes)
    define(host, guest)
    result = host.virsh('domrename', guest.name, guest.alias)
    host.virsh('start', guest.alias)
    state.wait(rng, 6)
    host.virsh('destroy', guest.alias)
    host.virsh('domrename', guest.alias, guest.name)
    return result


# --- one that runs ------------------------------------------------------------------------------------------------------
def power_off(state, _, guest):
    return state.home(guest).virsh('destroy', guest.name)


def shutdown(state, rng, guest):
    """A guest that does not obey is switched off."""
    host = state.home(guest)
    host.virsh('shutdown', guest.name)
    state.wait(rng, 4)
    return host.virsh('destroy', '--graceful', guest.name)


def send(state, guest, signum):
    """To QEMU, as the machine sees it."""
    for process in state.observer.alive(guest):
        with contextlib.suppress(OSError):      # it has just ended
            signal.pidfd_send_signal(process.descriptor, signum)


def crash(state, _, guest):
    send(state, guest, signal.SIGKILL)
    return 0, ''


def freeze(state, rng, guest):
    """QEMU stops; only a signal that cannot be caught ends it then, which libvirt sends after ten seconds."""
    send(state, guest, signal.SIGSTOP)
    state.wait(rng, 12)
    send(state, guest, signal.SIGCONT)
    return 0, ''


def save(state, _, guest):
    return state.home(guest).virsh('managedsave', guest.name)


def save_to_file(state, _, guest):
    return state.home(guest).virsh('save', guest.name, save_path(guest))


def suspend(state, rng, guest):
    """Not one that is paused already, as after a migration that broke off: who resumed it might have two."""
    host = state.home(guest)
    domstate = host.virsh('domstate', guest.name)
    if domstate != (0, 'running'):
        return domstate
    host.virsh('suspend', guest.name)
    state.wait(rng, 6)
    return host.virsh('resume', guest.name)


def undefine(state, rng, guest):
    """A guest that runs lives on as a transient one."""
    host = state.home(guest)
    host.virsh('undefine', guest.name)
    state.wait(rng, 6)
    return host.virsh('define', xml_path(guest))


def take_snapshot(state, _, guest):
    """Of its disk and memory."""
    host = state.home(guest)
    host.virsh('snapshot-delete', guest.name, SNAPSHOT)
    return host.virsh('snapshot-create-as', guest.name, SNAPSHOT)


def revert(state, _, guest):
    """Wakes up the memory of then, as restore()."""
    state.done.wait(HEARTBEAT_TIMEOUT)
    return state.home(guest).virsh('snapshot-revert', guest.name, SNAPSHOT)


# --- one that moves -----------------------------------------------------------------------------------------------------
def migrate(state, rng, guest, *options, seconds=60, meanwhile=None):
    """To another of its homes. `meanwhile` is given both hosts, and `over`, an event for the end of the migration. A guest that is paused
    after a migration that broke off stays where it is, as with suspend(): libvirt could wake it up, and there might be two."""
    host = state.home(guest)
    if host.virsh('domstate', guest.name) == (0, 'paused'):
        return 1, 'paused'
    other = rng.choice([home for home in guest.homes if home is not host])
    done = threading.Event()
    helper = threading.Thread(target=meanwhile, args=(host, other), kwargs={'done': done})
    if meanwhile:
        helper.start()
    result = host.virsh('migrate', '--live', '--unsafe', '--bandwidth', str(rng.choice((1, 2, 100))), *options, guest.name,
                        f'qemu+tcp://{other.address}/system', f'tcp://{other.address}', seconds=seconds)
    done.set()
    if meanwhile:
        helper.join()
    return result


def migrate_by_libvirtd(state, rng, guest):
    """It then needs no client."""
    return migrate(state, rng, guest, '--p2p')


def migrate_and_cancel(state, rng, guest):
    seconds = rng.uniform(0, 3)

    def cancel(host, _, done):
        done.wait(seconds)
        host.virsh('domjobabort', guest.name)
    return migrate(state, rng, guest, meanwhile=cancel)


def migrate_and_lose_client(state, rng, guest):
    """virsh ends at any moment."""
    return migrate(state, rng, guest, seconds=round(rng.uniform(0.1, 3), 2))


def phase(host, guest):
    """Of its migration, on that host."""
    try:
        with open(f'/proc/{host.leader()}/root/run/libvirt/qemu/{guest.name}.xml', encoding='utf-8') as file:
            found = re.search(r"<job [^>]*phase='(\w+)'", file.read())
    except OSError:
        return None
    return found and found[1]


def migrate_slowly(state, rng, guest):
    """virsh hangs for a while. When all memory was sent, the guest waits for it on both sides, and runs on where it arrives."""
    long = rng.uniform(0, 8)

    def hang(host, _, done):
        while phase(host, guest) != 'perform3' and not done.is_set():
            time.sleep(0.002)
        host.run('pkill', '-STOP', '-f', f'^virsh .* migrate .* {guest.name} ')
        done.wait(long)
        host.run('pkill', '-CONT', '-f', f'^virsh .* migrate .* {guest.name} ')
    return migrate(state, rng, guest, meanwhile=hang)


def migrate_and_fail(state, rng, guest):
    """One of both hosts has an accident as soon as the migration has come to a certain phase."""
    moment, side, fault, seed = rng.choice(list(PHASES)), rng.randrange(2), rng.choice(MIGRATION_FAULTS), rng.getrandbits(32)

    def inject(*hosts, done):
        while phase(hosts[PHASES[moment]], guest) != moment:
            if done.is_set():
                return
            time.sleep(0.002)
        state.do(fault, hosts[side], seed, during=guest.name)
    status, output = migrate(state, rng, guest, *rng.choice(((), ('--p2p',))), meanwhile=inject)
    return status, f'{moment}: {output}'


def always(_):
    return True


def is_shared(guest):
    return guest.shared and not guest.copied


def is_persistent(guest):
    return not guest.transient


def has_snapshots(guest):
    return guest.snapshots


def has_save_file(guest):
    return bool(homes_with(guest, save_path(guest)))


RUNNING = {     # weight, and which guests it can be done to
    power_off: (2, always),
    shutdown: (1, always),
    crash: (1, always),
    freeze: (1, always),
    migrate: (4, is_shared),
    migrate_by_libvirtd: (2, is_shared),
    migrate_and_cancel: (2, is_shared),
    migrate_and_lose_client: (2, is_shared),
    migrate_slowly: (4, is_shared),
    migrate_and_fail: (4, is_shared),
    save: (3, is_persistent),
    save_to_file: (1, always),
    suspend: (1, always),
    undefine: (1, is_persistent),
    take_snapshot: (4, has_snapshots),
    revert: (4, has_snapshots),
}
OFF = {
    start: (12, always),
    restore: (8, has_save_file),
    change_uuid: (1, always),
    rename: (1, is_persistent),
    revert: (2, has_snapshots),
}


def possible(state, guest):
    """What an administrator in his right mind can do now, and the weights. He never starts a second copy."""
    if state.observer.alive(guest):
        table = RUNNING
    elif guest.shared and state.may_be_started(guest):
        return {}
    else:
        table = OFF
    return {op: weight for op, (weight, when) in table.items() if when(guest)}
