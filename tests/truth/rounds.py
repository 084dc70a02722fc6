# SPDX-License-Identifier: LGPL-2.1-or-later
"""FOCUS=starts: one round follows the other. A round obstructs starts, shuts the site down with saved guests, migrates guests, or invites
a wrong start or kill. It ends with a calm (calm.py), and then the administrator starts what is off. In other runs, the next request or
admin operation soon hides a guest that has stayed off or has lost its memory."""

import contextlib
import itertools
import random
import re
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import admin_ops
import calm
import host_faults
import sites
from clients import send_request
from product import PRODUCT, ROUNDS
from progress import SPREADS
from site_hooks import LAST_PATH, PATHS, slowed, spare_others
from sites import RECOVERS, SERVICES, others, wait_for
from timeline import now

TIMEOUT = 20        # seconds, of a request that should succeed
SHORT_TIMEOUT = 6   # seconds, of one that may wait in vain for a host
IMPATIENT = 2       # seconds, of one that gives up on a stalled worker
LATE_STARTS = 6     # seconds after the last fault within which a start that should have been cancelled is made
HOOK_MARGIN = 5     # seconds that a refused virsh start may take
HOLDS_EXITS = 10    # seconds for which a hook holds libvirt up: enough for a reboot
HOLDS_SWITCHOVER = 4    # seconds for which a migration waits after a request: enough for a kill
HOLDS_LAUNCH = 6    # seconds for which a hook delays a QEMU that ours has admitted
EXECUTOR_FAULTS = host_faults.restart_executor, host_faults.kill_executor, host_faults.kill_all, host_faults.kill_workers


def together(rng, function, items):
    """Calls the function for all items at once, each with an rng of its own."""
    with ThreadPoolExecutor(max(1, len(items))) as pool:
        for job in [pool.submit(function, random.Random(rng.random()), item) for item in items]:
            job.result()


def are_connected(hosts):
    """Independent hosts have nothing to wait for."""
    return all(re.search(rf'^{peer.name} +\d+ +up', table, re.MULTILINE)
               for host in hosts if PRODUCT.links for table in [host.run('fence-virtctl', 'host')[1]] for peer in hosts if peer is not host)


def start_if_off(state, rng, guest):
    state.observer.catch_up()
    if not state.observer.alive(guest) and not state.start_is_pending(guest):
        state.do(admin_ops.start, guest, rng.getrandbits(32))


def start_guests(state, rng):
    """Returns when the hosts are connected, and every guest runs."""
    guests = [guest for guest in (*state.guests, state.unrelated) if guest]

    def all_run():
        together(rng, lambda rng, guest: start_if_off(state, rng, guest), guests)
        return wait_for(lambda: all(state.observer.beats(guest) for guest in guests), 3, 0.1)

    if not wait_for(lambda: are_connected(state.hosts), RECOVERS) or not wait_for(all_run, RECOVERS):
        off = ' '.join(guest.name for guest in guests if not state.observer.beats(guest))
        raise TimeoutError(f'the site does not recover; off: {off or "none"}; ' +
                           ' '.join(host.run('fence-virtctl', 'gate')[1].replace('\n', '; ') for host in state.hosts))
    time.sleep(2)       # until the peers know where the guests run


class Reboot:
    """A guest is rebooted, or switched off and on, while its start is obstructed. Requests go to the hosts in `reachable`."""

    def __init__(self, state, rng, guest, reachable, timeout=TIMEOUT):
        self.state, self.rng, self.guest, self.reachable, self.timeout = state, rng, guest, reachable, timeout
        self.host, self.begin = state.home(guest), now()

    def ask(self, action):
        send_request(self.state, self.guest, action, self.timeout, self.rng.choice((self.host, self.rng.choice(self.reachable))))

    def await_kill(self):
        return wait_for(lambda: self.state.observer.died(self.guest, self.host, self.begin), self.timeout, 0.01)

    def run(self, *meanwhile, actions=('reboot',)):
        with ThreadPoolExecutor() as pool:
            jobs = [pool.submit(function) for function in meanwhile]
            for action in actions:
                self.ask(action)
            for job in jobs:
                job.result()

    def ask_again(self, actions=(None, None, None, 'off', 'off', 'off', 'reboot', 'on')):
        """Another client may ask after the kill: at once, or when the restart has been held."""
        action, delay = self.rng.choice(actions), self.rng.uniform(0, self.rng.choice((1, 10)))
        if action and self.await_kill():
            time.sleep(delay)
            self.ask(action)

    def interrupt(self):
        """The executor of its host or of a peer fails, around the kill or during the restart."""
        fault, host = self.rng.choice(EXECUTOR_FAULTS), self.rng.choice((self.host, self.host, self.rng.choice(self.reachable)))
        if self.rng.random() < 0.2 or self.await_kill():
            time.sleep(self.rng.uniform(0, self.rng.choice((0.1, 0.5, 3))))
            self.state.do(fault, host, self.rng.getrandbits(32))

    def compete(self, seconds):
        """The administrator tries to start the guest on another host. The attempts end while the hook still sleeps, so a second instance
        can only be ours."""
        other = self.rng.choice([home for home in self.guest.homes if home is not self.host])
        if not wait_for(lambda: self.guest.name in self.host.in_slow_hook(), self.timeout, 0.05):
            return
        end = now() + seconds - HOOK_MARGIN
        while now() < end and self.guest.name in self.host.in_slow_hook() and not self.state.observer.alive(self.guest):
            with self.state.logged('start', self.guest, at=other.name) as entry:
                entry['status'], output = other.virsh(*('create', admin_ops.xml_path(self.guest)) if self.guest.transient else
                                                      ('start', self.guest.name))
                entry['output'] = output.replace('\n', ' ')
            self.state.observer.catch_up()
            time.sleep(1)


def slow_start(state, rng):
    """A hook of the site delays a start, while another client asks, the administrator starts the guest elsewhere, or an executor fails."""
    reboot = Reboot(state, rng, rng.choice(state.guests), state.hosts)
    with state.logged('slow_hooks', reboot.host, status=0) as entry, slowed(rng, reboot.host, ('prepare', 'prepare', 'start')) as setting:
        entry['output'] = ' '.join(map(str, setting))
        if PRODUCT.links and reboot.guest.shared and rng.random() < 0.3:
            reboot.run(lambda: reboot.compete(setting[-1]))
        elif not reboot.guest.transient and rng.random() < 0.2:
            reboot.run(reboot.ask_again, actions=('off', 'on'))
        else:
            reboot.run(lambda: reboot.ask_again(('off', 'off', 'off', 'off', 'reboot', 'on', None)), *[reboot.interrupt] * (rng.random() < 0.3))


def silent_peer(state, rng):
    """The guests of the other hosts are rebooted while one host is cut off."""
    silent = rng.choice(state.hosts)
    reachable = others(state, silent)

    def reboot_one(rng, guest):
        reboot = Reboot(state, rng, guest, reachable, SHORT_TIMEOUT * 2)
        reboot.run(reboot.ask_again, *[reboot.interrupt] * (rng.random() < 0.15))

    with state.logged('isolate_host', silent, status=0):
        silent.lab('cut')
        time.sleep(rng.uniform(0, 8))
        together(rng, reboot_one, [guest for guest in state.guests if state.home(guest) is not silent])
        silent.lab('heal')


def lost_executor(state, rng):
    """An executor fails in the middle of a reboot, of one guest after the other."""
    for guest in rng.sample(state.guests, 3):
        reboot = Reboot(state, rng, guest, state.hosts)
        reboot.run(reboot.interrupt, *[reboot.ask_again] * (rng.random() < 0.3))


def lost_operation(state, rng):
    """The executor and its workers die between the kill of a reboot and its only record."""
    for guest in rng.sample(state.guests, 2):
        reboot = Reboot(state, rng, guest, state.hosts)
        with ThreadPoolExecutor() as pool:
            request = pool.submit(send_request, state, guest, 'reboot', TIMEOUT, reboot.host, by_node=False)
            if reboot.await_kill():
                state.do(host_faults.kill_all, reboot.host, 0)
            request.result()


def late_exit(state, rng):
    """One thread of libvirt handles the exits of all domains. The hook of a crashed neighbour holds it up while a frozen guest is rebooted.
    libvirt before 11.3 then kills the new QEMU in place of the fenced one."""
    guest, neighbour = rng.choice([(guest, other) for guest, other in itertools.permutations(state.guests, 2)
                                   if (PRODUCT.links or not guest.shared) and other.shared and state.home(guest) in other.homes])
    host = state.home(guest)
    if state.home(neighbour) is not host:
        state.do(admin_ops.power_off, neighbour, 0)
        with state.logged('start', neighbour, at=host.name) as entry:
            entry['status'], entry['output'] = admin_ops.start_on(host, neighbour)
        state.observer.catch_up()
    with state.logged('slow_hooks', host, status=0, output='stopped'), slowed(rng, host, ('stopped',), (HOLDS_EXITS,)):
        state.do(admin_ops.crash, neighbour, 0)
        if not wait_for(lambda: neighbour.name in host.in_slow_hook(), TIMEOUT, 0.05):
            raise TimeoutError(f'libvirt calls no hook after the crash of {neighbour.name}')
        spare_others(host)
        admin_ops.send(state, guest, signal.SIGSTOP)
        send_request(state, guest, 'reboot', TIMEOUT, host)
    time.sleep(LATE_STARTS)     # the calm must not begin before that kill


def late_launch(state, rng):
    """An "off" arrives when our hook has admitted the restart of a reboot, and a later hook delays its QEMU."""
    guest = next(guest for guest in state.guests if not guest.shared)
    reboot = Reboot(state, rng, guest, [state.home(guest)])
    host = reboot.host

    def switch_off():
        if not wait_for(lambda: guest.name in host.in_slow_hook(), TIMEOUT, 0.05):
            raise TimeoutError(f'libvirt calls no hook for the restart of {guest.name}')
        reboot.ask('off')

    host.run('cp', PATHS[0], LAST_PATH)
    with state.logged('slow_hooks', host, status=0, output='start'), slowed(rng, host, ('start',), (HOLDS_LAUNCH,), (LAST_PATH,)):
        reboot.run(switch_off)
    host.remove(LAST_PATH)


def given_up(state, rng):
    """Clients give up on requests whose workers are stalled. A worker can be stalled only for a guest that has been fenced before."""
    together(rng, lambda _, guest: send_request(state, guest, 'reboot', TIMEOUT, state.home(guest)), state.guests)
    start_guests(state, rng)
    for guest in state.guests:
        send_request(state, guest, rng.choice(('off', 'reboot')), IMPATIENT, state.home(guest), stalled=True)


def double_reboot(state, rng):
    """Two clients reboot a guest at once. It is frozen, so that both requests arrive before the kill."""
    for guest in state.guests:
        host = state.home(guest)
        admin_ops.send(state, guest, signal.SIGSTOP)
        together(rng, lambda _, by_uuid: send_request(state, guest, 'reboot', TIMEOUT, host, by_uuid=by_uuid), (False, True))


def fence_in_switchover(state, rng, guest, side):
    """Asks the source (0) or the destination (1) when all memory has been sent. Returns False if virsh was stopped too late for that."""
    requests = []

    def ask(*hosts, done):
        with ThreadPoolExecutor() as pool, admin_ops.virsh_stopped(hosts[0], guest, done):
            if wait_for(lambda: admin_ops.phase(hosts[0], guest) != 'perform3', TIMEOUT, 0.05) and \
                    admin_ops.phase(hosts[0], guest) == 'perform3_done':
                requests.append(pool.submit(send_request, state, guest, 'off', TIMEOUT, hosts[side]))
                time.sleep(HOLDS_SWITCHOVER)

    with state.logged('migrate_slowly', guest) as entry:
        entry['status'], output = admin_ops.migrate(state, rng, guest, meanwhile=ask, bandwidths=(1,))
        entry['output'] = output.replace('\n', ' ')
    for request in requests:
        request.result()
    return bool(requests)


def switchover(state, rng):
    """Guests are fenced while both hosts of their migration wait for virsh, which then continues."""
    for side, guest in itertools.product((0, 1), [guest for guest in state.guests if guest.shared]):
        start_guests(state, rng)
        if not any(fence_in_switchover(state, rng, guest, side) for _ in range(3)):
            raise TimeoutError(f'no migration of {guest.name} waits at its switchover')


def wrong_host(state, rng):
    """Clients ask a host about guests that are defined there, but run on another."""
    def ask(rng, guest):
        for action in 'status', 'on', rng.choice(('off', 'reboot')):
            host = rng.choice([home for home in guest.homes if home is not state.home(guest)])
            send_request(state, guest, action, SHORT_TIMEOUT, host)
            time.sleep(2)       # so that a second instance would boot

    together(rng, ask, [guest for guest in state.guests if guest.shared])


def fenced_memory(state, rng):
    """Guests are saved to a file and fenced. The administrator then tries to restore each, first on another host."""
    def one_guest(rng, guest):
        hosts = sorted(guest.homes, key=lambda home: home is state.home(guest))
        state.do(admin_ops.save_to_file, guest, 0)
        time.sleep(SPREADS)
        send_request(state, guest, 'off', SHORT_TIMEOUT, rng.choice(hosts))
        for host in hosts:
            with state.logged('restore', guest, at=host.name) as entry:
                entry['status'], output = admin_ops.restore_on(host, guest)
                entry['output'] = output.replace('\n', ' ')
            if entry['status'] == 0:
                break
        host.remove(admin_ops.save_path(guest))

    together(rng, one_guest, [guest for guest in state.guests if not guest.transient])


def fenced_image(state, rng):
    """Guests are fenced while they have a managed save image. The administrator then starts them."""
    def one_guest(rng, guest):
        host = state.home(guest)
        state.do(admin_ops.save, guest, 0)
        send_request(state, guest, 'off', SHORT_TIMEOUT, host)
        start_if_off(state, rng, guest)

    together(rng, one_guest, [guest for guest in state.guests if not guest.transient])


def save_by_service(state, rng, guests):
    """libvirt-guests saves the guests, and tries to start them at the next boot."""
    def save(_, host):
        host.write('/etc/default/libvirt-guests', 'ON_BOOT=start\nON_SHUTDOWN=suspend\n')
        host.run('sh', '-c', 'systemctl -q enable libvirtd.socket libvirtd-tcp.socket libvirt-guests; '
                             'systemctl start libvirt-guests; systemctl stop libvirt-guests')

    with contextlib.ExitStack() as stack:
        saves = [(guest, stack.enter_context(state.logged('save', guest))) for guest in guests]
        together(rng, save, state.hosts)
        for guest, entry in saves:
            entry['status'] = int(not admin_ops.homes_with_image(guest))


def cold_start(state, rng):
    """All hosts shut down with saved guests, and one boots late. libvirt-guests starts the guests. Or the administrator and clients try to,
    and a client may fence one."""
    late, by_service = rng.choice(state.hosts), rng.random() < 0.5
    early, saved = others(state, late), [guest for guest in [*state.guests, state.unrelated] if not guest.transient]

    def boot(_, host):
        host.lab('boot')
        host.run('systemctl', 'start', *SERVICES)

    def use(rng, guest):
        action = rng.choice(('start', 'on', 'on', 'status', 'off', None))
        if action == 'start' and late not in admin_ops.homes_with_image(guest):
            start_if_off(state, rng, guest)
        elif action not in ('start', None):
            send_request(state, guest, action, SHORT_TIMEOUT, rng.choice(early))

    for guest in state.guests:
        if guest.transient:
            state.do(admin_ops.power_off, guest, 0)
    if by_service:
        save_by_service(state, rng, saved)
    else:
        together(rng, lambda _, guest: state.do(admin_ops.save, guest, 0), saved)
    with contextlib.ExitStack() as stack:
        for host in state.hosts:
            stack.enter_context(state.logged('maintain_host', host, status=0, output='late' if host is late else ''))
        together(rng, lambda _, host: sites.shut_down(host), state.hosts)
        for host in rng.sample(early, len(early)):
            boot(rng, host)
        wait_for(lambda: are_connected(early), sites.NOTICED)
        time.sleep(rng.uniform(5, 12))
        if not by_service:
            together(rng, use, [guest for guest in saved if not guest.is_unrelated])
        boot(rng, late)
        wait_for(lambda: are_connected(state.hosts), RECOVERS)
    if by_service:
        if not wait_for(lambda: all(state.observer.alive(guest) for guest in saved), RECOVERS):
            raise TimeoutError('a guest that libvirt-guests has saved does not start after the boot')
        for host in state.hosts:
            host.write('/etc/default/libvirt-guests', 'ON_BOOT=ignore\nON_SHUTDOWN=suspend\n')
            host.run('systemctl', '-q', 'disable', 'libvirt-guests')


def migration_outside(state, rng):
    """Two guests migrate to the host outside the cluster, and clients ask about them. Then each migrates back, or is stopped there."""
    outsider = state.outsider

    def migrate(guest, source, target):
        return source.virsh('migrate', '--live', '--unsafe', guest.name, f'qemu+tcp://{target.address}/system', f'tcp://{target.address}')

    def one_guest(rng, guest):
        with state.logged('migrate_outside', guest) as entry:
            entry['status'], entry['output'] = migrate(guest, state.home(guest), outsider)
            for action in rng.sample(('off', 'reboot', 'status', 'on'), 3):
                time.sleep(rng.uniform(0, 2))
                send_request(state, guest, action, SHORT_TIMEOUT, rng.choice(state.hosts))
            if rng.random() < 0.5 or migrate(guest, outsider, rng.choice(guest.homes))[0]:
                outsider.virsh('destroy', guest.name)

    together(rng, one_guest, rng.sample([guest for guest in state.guests if guest.shared], 2))


if PRODUCT.links:
    SEQUENCE = slow_start, silent_peer, cold_start, late_exit, fenced_memory, lost_executor, slow_start, migration_outside, wrong_host, \
        silent_peer, fenced_image, lost_operation, slow_start, switchover, double_reboot, given_up
else:
    SEQUENCE = late_exit, wrong_host, fenced_memory, lost_operation, fenced_image, slow_start, lost_executor, switchover, double_reboot, \
        given_up, late_launch


class Rounds(threading.Thread):
    """The seed says where in SEQUENCE the run begins. Ends the run after the last round, which is always finished."""

    def __init__(self, state):
        super().__init__(name='rounds', daemon=True)
        self.state, self.rng = state, random.Random(f'{state.seed} rounds')

    def rounds(self):
        if ROUNDS:
            known = {function.__name__: function for function in SEQUENCE}
            return [known[name] for name in ROUNDS]
        cycle = itertools.islice(itertools.cycle(SEQUENCE), (int(self.state.seed) - 1) % len(SEQUENCE), None)
        return itertools.takewhile(lambda _: not self.state.done.is_set(), cycle)

    def run(self):
        try:
            for function in self.rounds():
                rng = random.Random(self.rng.random())
                start_guests(self.state, random.Random(rng.random()))
                with self.state.lasting('round', name=function.__name__):
                    function(self.state, rng)
                    wait_for(lambda: are_connected(self.state.hosts), RECOVERS)
                    calm.wait(self.state)
                    time.sleep(LATE_STARTS)
        finally:
            self.state.done.set()
