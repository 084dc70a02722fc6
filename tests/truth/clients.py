# SPDX-License-Identifier: LGPL-2.1-or-later
"""Network clients. They run on a separate host, hold the key, and request fencing as Pacemaker does: through an agent, seeing only its
exit status."""

import contextlib
import random
import threading
import time

from host_faults import delay_listeners, kill_all, restart_executor
from product import HAS_NODE_NAMES
from timeline import now
from topology import INTENT_LOG

ACTIONS = {'off': 6, 'reboot': 6, 'status': 3, 'on': 2}
TIMEOUTS = {20: 6, 8: 2, 2: 1}      # agent timeouts in seconds, with their weights
P_TCP = 0.7                           # probability of TCP rather than multicast
P_OTHER_HOST = 0.25                    # probability of asking a host that is not running the guest
P_KILL_ALL = 0.1                       # probability of killing executor and workers right after the guest dies
P_RESTART = 0.05                       # probability of restarting the executor at that moment instead
KILL_WINDOW = 10                           # seconds after a request within which that may happen
P_STALL = 0.15                         # probability that a request to kill a running guest times out while its worker is stalled
P_BY_NODE = 0.5                        # probability that a reboot comes on standard input with node_names=1, and may be answered before its start
MIGRATING_WEIGHT = 5                          # how much more often a migrating guest is the target
HUNG_WEIGHT = 5                               # the same for a guest whose QEMU hangs
MEAN_INTERVAL = 2                           # seconds between two requests of a client
DEBIAN_XVM = '/usr/sbin/fence_xvm'
P_LIST = 0.7                                # probability that a pair begins with a list rather than a status
P_SLOW_HOST = 0.6                           # probability that the target's host does not read its requests when a pair begins


def choose(rng, weights):
    return rng.choices(list(weights), list(weights.values()))[0]


def stall_worker(state, guest, seconds):
    """Holds the lock of the guest's intent file, if it has one. A worker then finds the guest, but cannot ask for its grant."""
    command = 'sh', '-c', f'exec 9<{INTENT_LOG}/{guest.uuid} && flock -n 9 && sleep {seconds}'
    threading.Thread(target=state.home(guest).run, args=command, daemon=True).start()
    time.sleep(0.1)


def call_by_node(agent, *parameters):
    """The command that calls the agent as Pacemaker calls a device with node_names=1. Each node has the name of its domain."""
    program, *address = agent
    return ['sh', '-c', 'printf "%s\\n" "$@" | "$0"', program, 'node_names=1', *(f'ipaddr={word}' for word in address[1:]), *parameters]


def run_agent(state, agent, guest, action, timeout, **fields):
    if 'by_node' in fields:
        command = call_by_node(agent, f'key_file={state.key}', f'timeout={timeout}', f'action={action}', f'nodename={guest.name}')
    else:
        command = [*agent, '-k', state.key, '-t', str(timeout), '-o', action, '-H', fields.get('uuid', guest.name)]
    request = state.timeline.add('request', now(), None, guest=guest.name, action=action, timeout=timeout, **fields)
    with state.pending(request):
        request['status'], output = state.client_host.run(*command, seconds=timeout + 20)
        if request['status'] not in (0, 2):
            request['output'] = output.partition('\n')[0]


def send_request(state, guest, action, timeout, host, stalled=False, by_uuid=False, by_node=None):
    """Sends a request with our agent: to the host by TCP, or by multicast if host is None. If by_node is None, chance decides."""
    if by_node is None:
        by_node = HAS_NODE_NAMES and action == 'reboot' and not by_uuid and state.by_node_rng.random() < P_BY_NODE
    agent = ['fence_virt', '-T', host.address] if host else ['fence_xvm']
    with contextlib.nullcontext() if host else state.callback_port:
        if stalled:
            stall_worker(state, guest, timeout + 1)
        run_agent(state, agent, guest, action, timeout, host=host.name if host else '*', **{'stalled': True} if stalled else {},
                  **{'uuid': guest.uuid} if by_uuid else {}, **{'by_node': True} if by_node else {})


def fail_after_death(state, rng, guest, host, fault):
    """Injects the fault at the worst moment: after the guest has died, but before that is recorded or the guest is restarted."""
    begin = now()
    while now() < begin + KILL_WINDOW and not state.done.is_set():
        if state.observer.died(guest, host, begin):
            state.wait(rng, 0.3)
            state.do(fault, host, 0)
            return
        time.sleep(0.01)


def pick(state, rng, guests):
    """Picks a target. Prefers migrating guests, which are the hardest to locate, and hung ones, which are the hardest to kill."""
    return rng.choices(guests, [guest.weight * (MIGRATING_WEIGHT if len(state.observer.where(guest)) > 1 else 1) * (HUNG_WEIGHT if guest.hangs else 1)
                                for guest in guests])[0]


class Client(threading.Thread):
    """One client. The seed determines its requests and their timing."""

    def __init__(self, state, number, seed):
        super().__init__(name=f'client {number}', daemon=True)
        self.state, self.rng = state, random.Random(f'{seed} asker {number}')

    def run(self):
        while not self.state.done.wait(self.rng.expovariate(1 / MEAN_INTERVAL)):
            guest, action, timeout = pick(self.state, self.rng, self.state.guests), choose(self.rng, ACTIONS), choose(self.rng, TIMEOUTS)
            elsewhere, by_tcp = self.rng.random() < P_OTHER_HOST, self.rng.random() < P_TCP
            host = self.pick_host(guest, elsewhere)
            fault = choose(self.rng, {kill_all: P_KILL_ALL, restart_executor: P_RESTART, None: 1 - P_KILL_ALL - P_RESTART})
            if fault and action in ('off', 'reboot'):
                threading.Thread(target=fail_after_death, args=(self.state, random.Random(self.rng.random()), guest, host, fault),
                                 daemon=True).start()
            stalled = self.rng.random() < P_STALL and action in ('off', 'reboot') and self.state.observer.alive(guest)
            send_request(self.state, guest, action, min(TIMEOUTS) if stalled else timeout, host if by_tcp else None, stalled)

    def pick_host(self, guest, elsewhere):
        """Picks the host to send the request to."""
        here = self.state.observer.where(guest)
        return self.rng.choices([host for host in self.state.hosts if (host.name in here) != elsewhere] or self.state.hosts)[0]


class PairClient(threading.Thread):
    """Debian's agent by multicast. It fences right after a list, as Pacemaker does with a device that has no map, or after a status."""

    def __init__(self, state, seed):
        super().__init__(name='pair client', daemon=True)
        self.state, self.rng = state, random.Random(f'{seed} pairs')

    def run(self):
        state = self.state
        while not state.done.wait(self.rng.expovariate(1 / MEAN_INTERVAL)):
            guest = pick(state, self.rng, [guest for guest in state.guests if state.observer.alive(guest)] or state.guests)
            other = None if self.rng.random() < P_LIST else self.rng.choice(state.guests)
            action, is_slow, seed = self.rng.choice(('off', 'reboot')), self.rng.random() < P_SLOW_HOST, self.rng.getrandbits(32)
            with state.callback_port:
                fault = threading.Thread(target=state.do, args=(delay_listeners, state.home(guest), seed), daemon=True)
                if is_slow and not state.home(guest).busy.locked():
                    fault.start()
                    time.sleep(0.2)
                if other:
                    run_agent(state, [DEBIAN_XVM], other, 'status', 8, host='*', protocol='v1')
                else:
                    state.client_host.run(DEBIAN_XVM, '-k', state.key, '-t', '8', '-o', 'list')
                run_agent(state, [DEBIAN_XVM], guest, action, max(TIMEOUTS), host='*', protocol='v1')
            if fault.ident:
                fault.join()
