# SPDX-License-Identifier: LGPL-2.1-or-later
"""A real QEMU domain that sends requests over a serial port, in the form that both fence_virtd and this tree serve: QEMU listens on a
socket in hosts.CHANNELS. The requests have no key, so they succeed only if the host identifies the domain.

The guest is relay.S, controlled over another serial port. Runs as root inside a lab host."""

import os
import socket
import tempfile
import time

from harness import hosts, wire

NAME, NUMBER = 'requester', 300
DISK = f'{hosts.IMAGES}/{NAME}.img'
CONTROL = f'/run/{NAME}.sock'
PATIENCE = 30       # seconds, for steps that are not measured
XML = f"""<domain type='qemu'><name>{NAME}</name><uuid>{hosts.uuid(NUMBER)}</uuid><memory unit='MiB'>32</memory>
    <os><type arch='x86_64' machine='pc'>hvm</type></os>
    <devices><controller type='usb' model='none'/><memballoon model='none'/>
        <disk type='file'><driver type='raw'/><source file='{DISK}'/><target dev='hda' bus='ide'/></disk>
        <serial type='unix'><source mode='connect' path='{CONTROL}'/><target port='0'/></serial>
        <serial type='unix'><source mode='bind' path='{hosts.CHANNELS}/{NAME}.sock'/><target port='1'/></serial>
    </devices></domain>"""


def make_disk():
    with tempfile.NamedTemporaryFile() as code:
        hosts.run('as', '--32', '-o', code.name, os.path.join(os.path.dirname(__file__), 'relay.S'))
        hosts.run('ld', '-m', 'elf_i386', '--oformat', 'binary', '-e', '0x7c00', '-Ttext', '0x7c00', '-o', DISK, code.name)
    os.truncate(DISK, 1 << 20)


def is_served():
    """QEMU discards what the guest sends before the host has connected."""
    devices = hosts.run('virsh', '-q', '-c', hosts.QEMU_URI, 'qemu-monitor-command', NAME, '--hmp', 'info chardev').stdout
    return f'filename=unix:{hosts.CHANNELS}/' in devices        # until then "filename=disconnected:unix:"


class Requester:
    def __init__(self):
        self.control = None
        self.is_waiting = False     # the guest still waits for the reply to an earlier request
        make_disk()
        os.makedirs(hosts.CHANNELS, exist_ok=True)
        hosts.write(f'/run/domains/{NAME}.xml', XML)
        self.start()

    def start(self):
        with socket.create_server(CONTROL, family=socket.AF_UNIX) as listener:
            listener.settimeout(PATIENCE)
            os.chmod(CONTROL, 0o666)
            hosts.run('virsh', '-q', '-c', hosts.QEMU_URI, 'create', f'/run/domains/{NAME}.xml')
            self.control, _ = listener.accept()
        self.wait_for_prompt()
        hosts.wait_until('a listener on the channel', is_served, PATIENCE, 0.1)
        self.is_waiting = False

    def stop(self):
        hosts.run('virsh', '-q', '-c', hosts.QEMU_URI, 'destroy', NAME)
        self.control.close()
        os.unlink(CONTROL)      # not earlier: libvirt restores its owner

    def wait_for_prompt(self):
        self.control.settimeout(PATIENCE)
        if wire.read(self.control, 1) != b'.':
            raise RuntimeError(f'the domain {NAME} has closed its control port')

    def recover(self):
        """Restarts the guest after a request without a reply, so that a late reply cannot count for the next request. Needs libvirtd."""
        if self.is_waiting:
            self.stop()
            self.start()

    def ask(self, action, target, limit):
        """Returns the reply, or None, and the seconds from the command to send until the guest has returned the reply."""
        self.control.sendall(wire.frame(action, target))
        self.wait_for_prompt()
        self.control.settimeout(limit)
        begin = time.monotonic()
        self.control.sendall(b'.')
        try:
            data = wire.read(self.control, wire.FRAME_REPLY_SIZE)
        except TimeoutError:
            data = b''
        seconds = time.monotonic() - begin
        reply = wire.frame_reply(data)
        self.is_waiting = reply is None
        return {'reply': reply, 'seconds': seconds}
