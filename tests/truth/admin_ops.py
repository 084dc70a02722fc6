# SPDX-License-Identifier: LGPL-2.1-or-later
"""Admin operations on a guest. Each takes the shared state, its own rng and the guest, and returns (exit status, output)."""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import host_faults
from observer import HEARTBEAT_TIMEOUT
from product import PRODUCT
from progress import REPLACED
from sites import wait_for

SNAPSHOT = 'before-update'
HANG = 45       # the most seconds for which a QEMU hangs: often longer than a request can wait
STALL_VCPU = os.path.join(os.path.dirname(os.path.abspath(__file__)), '..', 'harness', 'stall-vcpu.py')
PHASES = {      # libvirt's migration phases, and the host that records each: 0 source, 1 destination
    'begin3': 0, 'perform3': 0, 'perform3_done': 0, 'confirm3': 0, 'prepare': 1, 'finish3': 1,
}
MIGRATION_FAULTS = host_faults.kill_libvirtd, host_faults.hang_libvirtd, host_faults.fill_run, host_faults.cut_cable, host_faults.cut_power


def xml_path(guest):
    """The domain XML, present on each of the guest's homes."""
    return f'/root/{guest.name}.xml'


def save_path(guest):
    """The image for `virsh save`. Unlike a managed save image, libvirt does not track it."""
    return f'/root/{guest.name}.memory'


def homes_with(guest, path):
    """The guest's homes on which this file exists."""
    return [home for home in guest.homes if os.path.exists(home.path(path))]


# --- stopped guests -----------------------------------------------------------------------------------------------------
def define(host, guest):
    """Defines the guest from its XML, removing any definition left by change_uuid() or rename()."""
    status, output = host.virsh('define', xml_path(guest))
    if status and 'with uuid' in output:
        for name in guest.name, guest.alias:
            host.virsh('undefine', '--managed-save', '--snapshots-metadata', name)
        status, output = host.virsh('define', xml_path(guest))
        output += REPLACED
    return status, output


def start_on(host, guest):
    if guest.transient:
        return host.virsh('create', xml_path(guest))
    _, defined = define(host, guest)
    status, output = host.virsh('start', guest.name)
    return status, output + (REPLACED if REPLACED in defined else '')


def homes_with_image(guest):
    return [home for home in guest.homes if guest.name in home.saved_domains()]


def start(_, rng, guest):
    """Starts the guest, on a host that has its managed save image if there is one."""
    return start_on(rng.choice(homes_with_image(guest) or guest.homes), guest)


def start_elsewhere(_, rng, guest):
    """Boots the guest, although another host has its managed save image."""
    saved = homes_with_image(guest)
    return start_on(rng.choice([home for home in guest.homes if home not in saved] or guest.homes), guest)


def restore_on(host, guest):
    """Restores the image of save_to_file(), which is first moved to that host. Waits until the observer has seen the heartbeat stop."""
    path = save_path(guest)
    if host not in homes_with(guest, path):
        shutil.move(homes_with(guest, path)[0].path(path), host.path(path))
    time.sleep(HEARTBEAT_TIMEOUT)
    return host.virsh('restore', path)


def restore(_, rng, guest):
    """The administrator does not check whether the guest has been fenced since its save."""
    host = rng.choice(guest.homes if is_shared(guest) else homes_with(guest, save_path(guest)))
    result = restore_on(host, guest)
    host.remove(save_path(guest))
    return result


def change_uuid(state, rng, guest):
    """Keeps the name and disk, but makes it a different domain to libvirt."""
    old, guest.uuid = guest.uuid, str(uuid.UUID(int=rng.getrandbits(128), version=4))
    state.observer.names[guest.uuid] = guest.name
    for home in guest.homes:
        home.run('sed', '-i', f's/{old}/{guest.uuid}/', xml_path(guest))
        if not guest.transient:
            define(home, guest)
    return 0, guest.uuid


def rename(state, rng, guest):
    """Runs the guest under its alias for a few seconds."""
    host = rng.choice(guest.homes)
    define(host, guest)
    result = host.virsh('domrename', guest.name, guest.alias)
    host.virsh('start', guest.alias)
    state.wait(rng, 6)
    host.virsh('destroy', guest.alias)
    host.virsh('domrename', guest.alias, guest.name)
    return result


# --- running guests -----------------------------------------------------------------------------------------------------
def power_off(state, _, guest):
    return state.home(guest).virsh('destroy', guest.name)


def shutdown(state, rng, guest):
    """Requests a shutdown, then destroys the guest in case it ignores the request."""
    host = state.home(guest)
    host.virsh('shutdown', guest.name)
    state.wait(rng, 4)
    return host.virsh('destroy', '--graceful', guest.name)


def send_to(process, signum):
    """Signals a QEMU process from outside the host."""
    with contextlib.suppress(OSError):      # it has just ended
        if process.end is None:             # otherwise its descriptor is closed
            signal.pidfd_send_signal(process.descriptor, signum)


def send(state, guest, signum):
    for process in state.observer.alive(guest):
        send_to(process, signum)


def crash(state, _, guest):
    send(state, guest, signal.SIGKILL)
    return 0, ''


def save(state, _, guest):
    return state.home(guest).virsh('managedsave', guest.name)


def save_to_file(state, _, guest):
    return state.home(guest).virsh('save', guest.name, save_path(guest))


def suspend(state, rng, guest):
    """Skips a guest that is already paused, as after a failed migration: resuming it could create a duplicate instance."""
    host = state.home(guest)
    domstate = host.virsh('domstate', guest.name)
    if domstate != (0, 'running'):
        return domstate
    host.virsh('suspend', guest.name)
    state.wait(rng, 6)
    return host.virsh('resume', guest.name)


def undefine(state, rng, guest):
    """Makes the running guest transient for a few seconds."""
    host = state.home(guest)
    host.virsh('undefine', guest.name)
    state.wait(rng, 6)
    return host.virsh('define', xml_path(guest))


def take_snapshot(state, _, guest):
    """Takes a snapshot of disk and memory."""
    host = state.home(guest)
    host.virsh('snapshot-delete', guest.name, SNAPSHOT)
    return host.virsh('snapshot-create-as', guest.name, SNAPSHOT)


def revert(state, _, guest):
    """Reverts to the snapshot, which brings back old memory."""
    state.done.wait(HEARTBEAT_TIMEOUT)
    return state.home(guest).virsh('snapshot-revert', guest.name, SNAPSHOT)


# --- hung guests --------------------------------------------------------------------------------------------------------
@contextlib.contextmanager
def frozen(process):
    """Stops QEMU with SIGSTOP. Only SIGKILL terminates it then, which fenced-change sends after half a second, and libvirt after ten."""
    send_to(process, signal.SIGSTOP)
    yield
    send_to(process, signal.SIGCONT)


@contextlib.contextmanager
def deadlocked(process):
    """Stops a vCPU thread. QEMU answers its monitor and takes SIGTERM, but can neither pause the guest nor exit."""
    with subprocess.Popen([sys.executable, STALL_VCPU, str(process.pid)], stdout=subprocess.PIPE) as tracer:
        tracer.stdout.readline()        # nothing if QEMU has just ended
        yield
        tracer.kill()


HANGS = frozen, deadlocked


def hang(state, guest, how, seconds, host=None, meanwhile=None):
    """Makes the guest's QEMU, on one host or on all, hang until it is killed or the time has passed. Returns the result of `meanwhile`,
    which may take until then."""
    processes = [process for process in state.observer.alive(guest) if not host or process.host == host.name]
    with ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
        for process in processes:
            stack.enter_context(how(process))
        job = meanwhile and pool.submit(meanwhile)
        guest.hangs, end = True, time.monotonic() + seconds
        while any(process.end is None for process in processes) and time.monotonic() < end and not state.done.is_set():
            time.sleep(0.1)
        guest.hangs = False
    return job.result() if job else (0, '')


def freeze(state, rng, guest):
    return hang(state, guest, frozen, rng.uniform(0, HANG))


def deadlock(state, rng, guest):
    return hang(state, guest, deadlocked, rng.uniform(0, HANG))


def stuck_backup(state, rng, guest):
    """QEMU hangs during a backup in pull mode, which lasts until it is aborted."""
    host, path = state.home(guest), f'/tmp/{guest.name}.backup'
    xml = f"<domainbackup mode='pull'><server transport='unix' socket='{path}.socket'/>" \
          f"<disks><disk name='vda' type='file'><scratch file='{path}'/></disk></disks></domainbackup>"
    host.run('sh', '-c', 'rm -f "$0"*; echo "$1" >"$0.xml"', path, xml)
    status, output = host.virsh('backup-begin', guest.name, f'{path}.xml')
    if not status:
        hang(state, guest, rng.choice(HANGS), rng.uniform(0, HANG))
        host.virsh('domjobabort', guest.name)
    return status, output


def stuck_job(state, rng, guest, *command):
    """Runs a job that waits for a hung QEMU."""
    host = state.home(guest)
    return hang(state, guest, rng.choice(HANGS), rng.uniform(0, HANG), meanwhile=lambda: host.virsh(*command))


def stuck_snapshot(state, rng, guest):
    state.home(guest).virsh('snapshot-delete', guest.name, SNAPSHOT)
    return stuck_job(state, rng, guest, 'snapshot-create-as', guest.name, SNAPSHOT)


def stuck_save(state, rng, guest):
    return stuck_job(state, rng, guest, 'managedsave', guest.name)


# --- migration ----------------------------------------------------------------------------------------------------------
def migrate(state, rng, guest, *options, seconds=60, meanwhile=None, bandwidths=(1, 2, 100)):
    """Migrates the guest to another of its homes. `meanwhile` runs concurrently with both hosts and `done`, an event that is set when the
    migration ends. Skips a guest left paused by a failed migration, as suspend() does: libvirt could resume it and create a duplicate
    instance."""
    host = state.home(guest)
    if host.virsh('domstate', guest.name) == (0, 'paused'):
        return 1, 'paused'
    other = rng.choice([home for home in guest.homes if home is not host])
    if other.closed:
        return 1, f'{other.name} takes no guests now'
    done = threading.Event()
    helper = threading.Thread(target=meanwhile, args=(host, other), kwargs={'done': done})
    if meanwhile:
        helper.start()
    result = host.virsh('migrate', '--live', '--unsafe', '--bandwidth', str(rng.choice(bandwidths)), *options, guest.name,
                        f'qemu+tcp://{other.address}/system', f'tcp://{other.address}', seconds=seconds)
    done.set()
    if meanwhile:
        helper.join()
    if result[0] == 124 and '--p2p' in options:     # it goes on without virsh, and must not outlast this operation
        host.virsh('domjobabort', guest.name)
        wait_for(lambda: not phase(host, guest), seconds)
    return result


def migrate_by_libvirtd(state, rng, guest):
    """A peer-to-peer migration, which continues without the client."""
    return migrate(state, rng, guest, '--p2p')


def migrate_and_cancel(state, rng, guest):
    seconds = rng.uniform(0, 3)

    def cancel(host, _, done):
        done.wait(seconds)
        host.virsh('domjobabort', guest.name)
    return migrate(state, rng, guest, meanwhile=cancel)


def migrate_and_lose_client(state, rng, guest):
    """Kills virsh at a random point of the migration."""
    return migrate(state, rng, guest, seconds=round(rng.uniform(0.1, 3), 2))


def phase(host, guest):
    """The phase of the guest's migration on this host, or None."""
    try:
        with open(f'/proc/{host.leader()}/root/run/libvirt/qemu/{guest.name}.xml', encoding='utf-8') as file:
            found = re.search(r"<job [^>]*phase='(\w+)'", file.read())
    except OSError:
        return None
    return found and found[1]


def reaches(host, guest, moment, done):
    """Waits for a phase of the migration. Returns False if the migration ends first."""
    while phase(host, guest) != moment:
        if done.is_set():
            return False
        time.sleep(0.002)
    return True


@contextlib.contextmanager
def virsh_stopped(host, guest, done):
    """Stops the virsh of a migration while memory is being sent. Once all has been sent, the guest waits for virsh on both hosts."""
    pattern = f'^virsh .* migrate .* {guest.name} '
    reaches(host, guest, 'perform3', done)
    host.run('pkill', '-STOP', '-f', pattern)
    try:
        yield
    finally:
        host.run('pkill', '-CONT', '-f', pattern)


def migrate_slowly(state, rng, guest):
    """Stops virsh for a few seconds. The guest then resumes on the destination."""
    long = rng.uniform(0, 8)

    def hang(host, _, done):
        with virsh_stopped(host, guest, done):
            done.wait(long)
    return migrate(state, rng, guest, meanwhile=hang)


def migrate_and_fail(state, rng, guest):
    """Injects a fault into the source or the destination when the migration reaches a random phase, unless that host has one already."""
    moment, side, fault, seed = rng.choice(list(PHASES)), rng.randrange(2), rng.choice(MIGRATION_FAULTS), rng.getrandbits(32)

    def inject(*hosts, done):
        if reaches(hosts[PHASES[moment]], guest, moment, done) and not hosts[side].busy.locked():
            state.do(fault, hosts[side], seed, during=guest.name)
    status, output = migrate(state, rng, guest, *rng.choice(((), ('--p2p',))), meanwhile=inject)
    return status, f'{moment}: {output}'


def migrate_and_hang(state, rng, guest):
    """The QEMU of the source or the destination hangs when the migration reaches a random phase."""
    moment, side, how, seconds = rng.choice(list(PHASES)), rng.randrange(2), rng.choice(HANGS), rng.uniform(0, HANG)

    def inject(*hosts, done):
        if reaches(hosts[PHASES[moment]], guest, moment, done):
            hang(state, guest, how, seconds, hosts[side])
    status, output = migrate(state, rng, guest, *rng.choice(((), ('--p2p',))), meanwhile=inject)
    return status, f'{moment}, {("source", "destination")[side]} {how.__name__}: {output}'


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


def has_image_among_peers(guest):
    return bool(PRODUCT.links and guest.shared and homes_with_image(guest))


RUNNING = {     # weight, and the guests to which it applies
    power_off: (2, always),
    shutdown: (1, always),
    crash: (1, always),
    freeze: (1, always),
    deadlock: (2, always),
    stuck_backup: (2, always),
    stuck_save: (2, is_persistent),
    stuck_snapshot: (4, has_snapshots),
    migrate: (4, is_shared),
    migrate_by_libvirtd: (2, is_shared),
    migrate_and_cancel: (2, is_shared),
    migrate_and_lose_client: (2, is_shared),
    migrate_slowly: (4, is_shared),
    migrate_and_fail: (4, is_shared),
    migrate_and_hang: (4, is_shared),
    save: (3, is_persistent),
    save_to_file: (1, always),
    suspend: (1, always),
    undefine: (1, is_persistent),
    take_snapshot: (4, has_snapshots),
    revert: (4, has_snapshots),
}
OFF = {
    start: (12, always),
    start_elsewhere: (8, has_image_among_peers),
    restore: (8, has_save_file),
    change_uuid: (1, always),
    rename: (1, is_persistent),
    revert: (2, has_snapshots),
}


def possible(state, guest):
    """Maps the operations that a careful administrator could run now to their weights. None creates a duplicate instance."""
    if guest.is_unrelated:
        return {save: 2, power_off: 1} if state.observer.alive(guest) else {start: 1}
    if state.observer.alive(guest):
        table = RUNNING
    elif state.start_is_pending(guest) or (guest.shared and state.may_be_started(guest)):
        return {}
    elif PRODUCT.links and state.may_be_started(guest):     # its restart may yet be held, under the present name and UUID
        table = {op: row for op, row in OFF.items() if op not in (change_uuid, rename)}
    else:
        table = OFF
    return {op: weight for op, (weight, when) in table.items() if when(guest)}
