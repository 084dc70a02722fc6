# SPDX-License-Identifier: LGPL-2.1-or-later
"""The guests that an outage (outages.py) creates, and what the administrator does with them. Each has a name and a UUID that no host has
seen before. A step takes the outage, an rng and the guest."""

import os
import signal
import time
import uuid

import admin_ops
from clients import choose, send_request
from sites import wait_for
from topology import Guest

LABELS_URI = 'https://fence-virt.org/xmlns/libvirt/1'
ACTIONS = {'off': 8, 'status': 4, 'reboot': 1, 'on': 1}
TIMEOUT = 8         # seconds, of a request
BOOTS = 15          # seconds that a guest may take until its first beat
SETTLES = 0.6       # seconds between a step and the request after it
P_BY_UUID = 0.15    # probability that a request names the UUID


def new_uuid():
    return str(uuid.uuid4())


class TemporaryGuest(Guest):
    """A copy of the unrelated guest, on shared storage. matched_by says how a group lists it: by name, uuid or label. `labelled` says that
    new definitions have the label, and is only set before the first one. On the hosts in altered_on, its name, UUID or label differs."""

    def __init__(self, state, rng):
        name, template = f'new{next(state.numbers)}', state.unrelated
        super().__init__(name, new_uuid(), template.image.replace(f'/{template.name}.', f'/{name}.'), state.hosts, 'persistent')
        self.matched_by = rng.choice(('name', 'uuid', 'label'))
        self.member = {'name': name, 'uuid': self.uuid, 'label': f'metadata:{name}'}[self.matched_by]
        self.labelled = rng.random() < 0.6
        self.defined_on, self.altered_on, self.renamed_on, self.saved_on, self.redefined = set(), set(), set(), set(), False
        self.xml = template.homes[0].read(admin_ops.xml_path(template)).replace(template.uuid, self.uuid).replace(template.name, name)
        with open(template.image, 'rb') as source, open(self.image, 'wb') as image:
            image.write(source.read(512))
            image.truncate(os.path.getsize(template.image))
        os.chmod(self.image, 0o666)
        state.observer.watch(self)

    def name_on(self, host):
        return self.alias if host in self.renamed_on else self.name


def virsh(outage, guest, name, host, *command):
    """Runs virsh on the host as the operation `name`. Returns whether it succeeded."""
    with outage.state.logged(name, guest, at=host.name) as entry:
        entry['status'], output = host.run('virsh', '-q', *command)
        entry['output'] = output.replace('\n', ' ')
        outage.state.observer.catch_up()
    return entry['status'] == 0


def running_on(outage, guest):
    return outage.state.home(guest) if outage.state.observer.alive(guest) else None


def note_membership(outage):
    for policy in outage.policies.values():
        policy.note()


def alter(outage, guest, *hosts):
    guest.altered_on.update(hosts)
    note_membership(outage)


def define(outage, guest, host, domain_uuid=None):
    if host in guest.defined_on:
        return
    metadata = f'<metadata><fence:labels xmlns:fence="{LABELS_URI}">{guest.name}</fence:labels></metadata>' if guest.labelled else ''
    host.write(admin_ops.xml_path(guest), guest.xml.replace('</uuid>', f'</uuid>{metadata}').replace(guest.uuid, domain_uuid or guest.uuid))
    if virsh(outage, guest, 'define', host, 'define', admin_ops.xml_path(guest)):
        guest.defined_on.add(host)
        note_membership(outage)


def may_be_started(state, guest):
    """Whether a request may still start the guest. Unlike a standing guest, a temporary one may be started on a host that is cut off at any
    time, so every "on" and "reboot" counts until its start has been seen."""
    return any(request['action'] in ('on', 'reboot') and request['status'] != 3 and
               not (request['status'] == 0 and any(process.end is None or process.end > request['end']
                                                   for process in state.observer.processes_of(guest) if process.begin > request['begin']))
               for request in state.recent_requests(guest))


def start(outage, guest, host, *options):
    """Attempts to start the guest, unless that could create a second instance. If it starts, waits for its heartbeat."""
    state = outage.state
    define(outage, guest, host)
    if may_be_started(state, guest) or state.start_is_pending(guest):
        return
    state.observer.catch_up()
    if not state.observer.alive(guest) and virsh(outage, guest, 'start', host, 'start', *options, guest.name_on(host)):
        guest.saved_on.discard(host)
        wait_for(lambda: state.observer.beats(guest) or not state.observer.alive(guest), BOOTS, interval=0.1)


def ask(outage, rng, guest, action=None):
    """A client asks one of the hosts that it can reach."""
    if not outage.state.done.wait(SETTLES):
        by_uuid = rng.random() < P_BY_UUID and not guest.redefined
        send_request(outage.state, guest, action or choose(rng, ACTIONS), TIMEOUT, rng.choice(outage.reachable()), by_uuid=by_uuid)


def remove(outage, guest):
    """Cancels its held starts, and stops and undefines the guest. A host that has no power keeps its definition."""
    state = outage.state
    with state.logged('power_off', guest):
        for host in guest.homes:
            if host.holds_start(guest):
                host.run('fence-virtctl', 'gate', 'cancel', guest.uuid)
        for host in guest.homes:
            if host in guest.defined_on or host.name in state.observer.where(guest):
                host.run('virsh', '-q', f'undefine --managed-save {guest.name_on(host)}; destroy {guest.name_on(host)}')
        admin_ops.send(state, guest, signal.SIGKILL)
        state.observer.catch_up()


# --- steps --------------------------------------------------------------------------------------------------------------
def some_hosts(outage, rng):
    return rng.choice((outage.state.hosts, outage.state.hosts, outage.peers, [outage.host], [rng.choice(outage.peers)]))


def add_to_group(outage, rng, guest):
    for host in some_hosts(outage, rng):
        outage.policies[host].set_listed('members', guest, True)


def remove_from_group(outage, rng, guest):
    for host in rng.choice(([outage.host], some_hosts(outage, rng))):
        outage.policies[host].set_listed('members', guest, False)


def toggle_never(outage, rng, guest):
    policy = outage.policies[rng.choice((outage.host, outage.host, rng.choice(outage.peers)))]
    policy.set_listed('protected', guest, guest not in policy.protected)


def define_on_peers(outage, _, guest):
    for host in outage.peers:
        define(outage, guest, host)


def power_off(outage, _, guest):
    if host := running_on(outage, guest):
        virsh(outage, guest, 'power_off', host, 'destroy', guest.name_on(host))


def save(outage, _, guest):
    if (host := running_on(outage, guest)) and virsh(outage, guest, 'save', host, 'managedsave', guest.name_on(host)):
        guest.saved_on.add(host)


def move_to_peer(outage, rng, guest):
    """Boots the guest on a peer. If it was running on the host, it may leave a managed save image there."""
    if running_on(outage, guest) is outage.host:
        rng.choice((save, save, power_off))(outage, rng, guest)
    start(outage, guest, rng.choice(outage.peers))


def migrate(outage, rng, guest):
    if running_on(outage, guest):
        outage.state.do(admin_ops.migrate, guest, rng.getrandbits(32))
        outage.state.observer.catch_up()


def rename(outage, _, guest):
    """Renames the guest on the host. The peers keep the name, so that it still refers to this domain."""
    host = outage.host
    define(outage, guest, host)
    alter(outage, guest, host)
    if virsh(outage, guest, 'rename', host, 'domrename', guest.name, guest.alias):
        guest.renamed_on.add(host)


def redefine(outage, _, guest):
    """Defines the name with another UUID on the host."""
    host, domain_uuid = outage.host, new_uuid()
    if host not in guest.defined_on or virsh(outage, guest, 'undefine', host, 'undefine', '--managed-save', guest.name):
        guest.defined_on.discard(host)
        guest.saved_on.discard(host)
        guest.redefined = True
        outage.state.observer.names[domain_uuid] = guest.name
        alter(outage, guest, host)
        define(outage, guest, host, domain_uuid)


def set_label(outage, guest, host, *options):
    virsh(outage, guest, 'label', host, 'metadata', guest.name_on(host), LABELS_URI, '--key', 'fence', '--set', f'<labels>{guest.name}</labels>',
          *options)


def label(outage, rng, guest):
    """Labels the definitions on some hosts. A running instance gets the label, too."""
    for host in some_hosts(outage, rng):
        if host in guest.defined_on:
            set_label(outage, guest, host, '--config', *['--live'] if running_on(outage, guest) is host else [])


def label_live(outage, _, guest):
    if host := running_on(outage, guest):
        set_label(outage, guest, host, '--live')


def unlabel(outage, _, guest):
    host = outage.host
    define(outage, guest, host)
    alter(outage, guest, host)
    virsh(outage, guest, 'unlabel', host, 'metadata', guest.name_on(host), LABELS_URI, '--remove', '--config')


def wait(*_):
    time.sleep(SETTLES)


def possible(outage, guest):
    """Maps the steps that make sense now to their weights. None of them makes the guest a different domain: it gets another name or
    another UUID, not both, and another UUID only if it is a member by name."""
    here, powered = running_on(outage, guest), outage.has_power
    is_member = all(guest in outage.policies[peer].members for peer in outage.peers)
    on_peers, by_label = guest.defined_on >= set(outage.peers), guest.matched_by == 'label'
    editable = powered and here is not outage.host and outage.host not in guest.altered_on
    steps = {
        wait: (2, True),
        add_to_group: (1 if is_member else 12, True),
        remove_from_group: (2, is_member),
        toggle_never: (2, True),
        define_on_peers: (6, not on_peers),
        power_off: (2, here),
        save: (2, here),
        move_to_peer: (8 if outage.host in guest.saved_on else 1, here in (None, outage.host)),
        rename: (4, editable and on_peers and outage.host not in guest.saved_on),
        redefine: (3, editable and guest.matched_by == 'name'),
        label: (6, by_label and not guest.labelled),
        label_live: (6, by_label and not guest.labelled and here),
        unlabel: (4, by_label and guest.labelled and editable),
    }
    return {step: weight for step, (weight, applies) in steps.items() if applies}
