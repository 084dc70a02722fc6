# SPDX-License-Identifier: LGPL-2.1-or-later
"""The guests of tests/truth/administration. A node is a network namespace with a real corosync, whose frames pass through the QEMU of its
domain; see tests/harness/nodes.sh."""

import os
import pathlib
import re
import subprocess
import uuid

from sites import RECOVERS, wait_for
from topology import LAB_TAG

SCRATCH = pathlib.Path(os.environ['SCRATCH'])
AGENT = os.environ['AGENT']
TOKEN_MSEC = 3000
TIMEOUT = 60    # seconds, of a request
OWN_FILES = 'for dir in /run /dev/shm /var/lib/corosync; do mount -t tmpfs tmpfs $dir; done; exec corosync -f -c "$0"'


def must(result):
    status, output = result
    if status:
        raise RuntimeError(output)
    return output


def run(*command, text=''):
    result = subprocess.run(command, input=text, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, timeout=2 * TIMEOUT)
    return result.returncode, result.stdout.strip()


def new_mac(rng):
    return '52:54:00:' + rng.randbytes(3).hex(':')


class Domain:
    """`host` runs it, and all `homes` define it."""

    def __init__(self, rng, name, host, mac=None):
        self.name, self.uuid, self.mac = name, str(uuid.UUID(bytes=rng.randbytes(16), version=4)), mac or new_mac(rng)
        self.host, self.homes = host, [host]

    def define(self, node):
        """Without a node, it has no network."""
        xml = (SCRATCH / ('with-card.xml' if node else 'without-card.xml')).read_text(encoding='ascii')
        xml = xml.replace('%NAME%.img', f'{self.uuid}.img')
        for field, value in {'NAME': self.name, 'UUID': self.uuid, 'MAC': self.mac, 'NODE': node.name if node else ''}.items():
            xml = xml.replace(f'%{field}%', value)
        image = re.search(r"source file='([^']*)'", xml)[1]
        for host in self.homes:
            host.write('/root/domain.xml', xml)
            must(host.run('sh', '-ec', 'truncate -s 1M "$0"; chmod 0666 "$0"; virsh -q define /root/domain.xml', image))

    def is_stopped(self):
        return self.host.virsh('domstate', self.uuid)[1] == 'shut off'

    def start(self):
        must(self.host.virsh('start', self.uuid))

    def stop(self):
        self.host.virsh('destroy', self.uuid)
        if not wait_for(self.is_stopped, RECOVERS, 0.1):
            raise TimeoutError(f'{self.name} does not stop')

    def rename(self, name):
        for host in self.homes:
            must(host.virsh('domrename', self.uuid, name))
        self.name = name

    def delete(self):
        self.stop()
        for host in self.homes:
            must(host.virsh('undefine', self.uuid))

    def migrate(self, host, keeps_definition):
        must(self.host.virsh('migrate', '--live', '--unsafe', '--persistent', *([] if keeps_definition else ['--undefinesource']), self.uuid,
                             f'qemu+tcp://{host.address}/system', f'tcp://{host.address}'))
        self.homes = [host, *([self.host] if keeps_definition else [])]
        self.host = host


class Node:
    """`domain` is the one that carries it, and `leftover` an earlier one."""

    def __init__(self, number):
        self.number, self.name, self.address = number, f'node{number}', f'10.99.0.1{number}'
        self.domain = self.leftover = self.corosync = self.booted_with = None
        self.namespace = 'nsenter', f'--net=/run/netns/{LAB_TAG}-{self.name}'

    def halt(self):
        if self.corosync:
            self.corosync.kill()
            self.corosync.wait()
        self.corosync = self.booted_with = None

    def boot(self, process, configuration):
        """Does what its guest would, unless it has done so in this QEMU and with this corosync.conf."""
        if self.booted_with == (process, configuration):
            return
        self.halt()
        must(run(*self.namespace, 'ip', '-batch', '-', text=f'link set lo up\naddr flush dev lan0\nlink set lan0 address {self.domain.mac}\n'
                                                            f'addr add {self.address}/24 dev lan0\n'))
        path = SCRATCH / f'{self.name}.conf'
        path.write_text(configuration, encoding='ascii')
        self.corosync = subprocess.Popen(['setpriv', '--pdeathsig', 'KILL', *self.namespace, 'unshare', '--mount', 'sh', '-ec', OWN_FILES, path],
                                         stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.booted_with = process, configuration

    def run(self, *command, text=''):
        return run('nsenter', '-t', str(self.corosync.pid), '-m', '-n', *command, text=text)

    def hears(self, nodes):
        """Whether its token circulates among all these."""
        members = self.run('corosync-cmapctl', 'runtime.members')[1]
        since = re.search(r'= (\d+)', self.run('corosync-cmapctl', '-m', 'stats', '-g', 'stats.srp.time_since_token_last_received')[1])
        return all(f'members.{node.number}.status (str) = joined' in members for node in nodes) and \
            since and int(since[1]) % 2 ** 32 < TOKEN_MSEC / 3

    def ask(self, host, action, target=None, parameters=()):
        """Calls the agent as Pacemaker does."""
        lines = 'node_names=1', f'ipaddr=10.99.0.{host.name[1:]}', f'key_file={SCRATCH}/key', f'timeout={TIMEOUT}', f'action={action}'
        return self.run(AGENT, text='\n'.join([*lines, *parameters, *([f'nodename={target.name}'] if target else []), '']))


def corosync_conf(nodes):
    listed = ''.join(f'node {{\nname: {node.name}\nnodeid: {node.number}\nring0_addr: {node.address}\n}}\n' for node in nodes)
    return f'totem {{\nversion: 2\ncluster_name: web\ntransport: udpu\ntoken: {TOKEN_MSEC}\n}}\nnodelist {{\n{listed}}}\n' \
        'system {\nsched_rr: no\n}\nquorum {\nprovider: corosync_votequorum\n}\n'
