#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""A stand-in for as much of Proxmox VE and of vCenter as fence_pve and fence_vmware_rest use. It listens on 127.0.0.1:8006.

    platforms.py DIRECTORY

A test changes these files at any time:

    DIRECTORY/login             the seconds that a login takes
    DIRECTORY/node-off          Proxmox has a second node, which is switched off
    DIRECTORY/NAME.vm           a machine, with the seconds that its stop takes. It runs at first
    DIRECTORY/NAME.locked       the platform does not execute its stop
    DIRECTORY/NAME.no-memory    nor its start

NAME.log gets a line for each "stop" and "start" that changes the machine, and "stopped" once it is off."""

import http.server
import json
import pathlib
import re
import ssl
import subprocess
import sys
import threading
import time
import urllib.parse

NO_ROUTE_SEC = 3    # until the kernel gives up on ARP

directory = pathlib.Path(sys.argv[1])
lock = threading.Lock()


def last_event(name):
    log = directory / f'{name}.log'
    return log.read_text().split()[-1] if log.exists() else 'start'


def note(name, event):
    with open(directory / f'{name}.log', 'a', encoding='utf-8') as log:
        print(event, file=log)


def states():
    """Whether each machine runs."""
    with lock:
        return {file.stem: last_event(file.stem) != 'stopped' for file in directory.glob('*.vm')}


def finish_stop(name):
    time.sleep(float((directory / f'{name}.vm').read_text()))
    with lock:
        note(name, 'stopped')


def switch(name, verb):
    """Returns the thread that ends a stop, or None."""
    with lock:
        if verb == 'start' and last_event(name) == 'stopped' and not (directory / f'{name}.no-memory').exists():
            note(name, verb)
        if verb != 'stop' or last_event(name) != 'start' or (directory / f'{name}.locked').exists():
            return None
        note(name, verb)
    thread = threading.Thread(target=finish_stop, args=(name,))
    thread.start()
    return thread


def log_in():
    time.sleep(float((directory / 'login').read_text()))


def proxmox(path):
    """Stops and starts are tasks, whose failure the reply does not show."""
    words = {name: 'running' if runs else 'stopped' for name, runs in states().items()}
    if path == 'access/ticket':
        log_in()
        return 200, {'data': {'ticket': 'ticket', 'CSRFPreventionToken': 'token'}}
    if path == 'nodes':
        return 200, {'data': [{'node': 'pve0'}] * (directory / 'node-off').exists() + [{'node': 'pve1'}]}
    if path.startswith('nodes/pve0/'):
        time.sleep(NO_ROUTE_SEC)
        return 595, {'data': None}
    if path == 'nodes/pve1/qemu':
        return 200, {'data': [{'vmid': name, 'name': name, 'status': word} for name, word in words.items()]}
    match = re.fullmatch(r'nodes/pve1/qemu/(.+)/status/(current|start|stop)', path)
    if not match or match[1] not in words:
        return 500, {'data': None}
    switch(*match.groups())
    return 200, {'data': {'status': words[match[1]]} if match[2] == 'current' else 'UPID:pve1:'}


def vcenter(method, path, query):
    """The reply to a stop comes when the machine is off."""
    if path == 'com/vmware/cis/session':
        if method == 'POST':
            log_in()
        return 200, {'value': 'session'}
    if path == 'vcenter/vm':
        return 200, {'value': [{'vm': name, 'name': name, 'power_state': 'POWERED_ON' if runs else 'POWERED_OFF'}
                               for name, runs in states().items() if query.get('filter.names', name) == name]}
    name, verb = re.fullmatch(r'vcenter/vm/(.+)/power/(start|stop)', path).groups()
    if thread := switch(name, verb):
        thread.join()
    if states()[name] != (verb == 'start'):
        return 503, {'value': {'messages': [{'default_message': 'The operation is not allowed in the current state.'}]}}
    return 200, {}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get('Content-Length') or 0))
        url = urllib.parse.urlsplit(self.path)
        if url.path.startswith('/rest/'):
            status, value = vcenter(self.command, url.path.removeprefix('/rest/'), dict(urllib.parse.parse_qsl(url.query)))
        else:
            status, value = proxmox(url.path.removeprefix('/api2/json/'))
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_DELETE = do_GET

    def log_message(self, *_):
        """The machines have logs of their own."""


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 64


subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=platform',
                '-keyout', directory / 'key.pem', '-out', directory / 'certificate.pem'], check=True, capture_output=True)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(directory / 'certificate.pem', directory / 'key.pem')
server = Server(('127.0.0.1', 8006), Handler)
server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
(directory / 'ready').touch()
server.serve_forever()
