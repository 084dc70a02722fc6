# SPDX-License-Identifier: LGPL-2.1-or-later
"""Tests the mock engine against its documentation. Prints PASS or FAIL for each VM status and each kind of misbehaviour.

    engine_test.py DIRECTORY PORT       of an engine that runs"""

import base64
import http.client
import os
import shlex
import socket
import ssl
import sys

DIRECTORY, PORT = sys.argv[1], int(sys.argv[2])
TRUST = ssl.create_default_context(cafile=os.path.join(DIRECTORY, 'ca.pem'))
VMS = '/ovirt-engine/api/vms'

# status -> what the reply to "stop" says, and the status after that: StopVmCommandBase of oVirt 4.5
STOPS = {
    **dict.fromkeys(('up', 'powering_up', 'powering_down', 'paused', 'migrating', 'wait_for_launch', 'reboot_in_progress',
                     'not_responding', 'suspended', 'down'), (200, 'down')),
    **{status: (409, status) for status in ('saving_state', 'restoring_state', 'image_locked', 'unknown', 'unassigned', '')},
}
# how -> what a client of GET /vms sees
SIGHTS = {
    'unauthorized': (401, b'<html>'),
    'error': (500, b'<fault>'),
    'html': (200, b'<html>'),
    'redirect': (302, b''),
    'fault': (200, b'<fault>'),
    'vms-c05941a4.xml': (200, b'<status>unknown</status>'),
    'large': (200, b'x' * 10_000_000),
    'half': http.client.IncompleteRead,
    'lost': http.client.RemoteDisconnected,
    'silent': TimeoutError,
}


def tell(*words):
    control.sendall(shlex.join(words).encode() + b'\n')
    said, _, value = answers.readline().rstrip('\n').partition(' ')
    if said != 'ok':
        raise SystemExit(f'{words}: {value}')
    return value


def ask(method, path, body=None, read=http.client.HTTPResponse.read, patience=60):
    connection = http.client.HTTPSConnection('localhost', PORT, timeout=patience, context=TRUST)
    try:
        user = base64.b64encode(b'fence@internal:secret').decode()
        connection.request(method, path, body, {'Authorization': f'Basic {user}'})
        reply = connection.getresponse()
        return reply.status, read(reply)
    finally:
        connection.close()


def check(name, right, got):
    print(f'PASS {name}' if right else f'FAIL {name}: {str(got)[:200]}')


def misbehaves(how, wanted):
    tell('misbehave', how, f'GET {VMS}$')
    try:
        status, body = ask('GET', VMS, patience=1 if wanted is TimeoutError else 60)
        check(f'engine misbehaves: {how}', isinstance(wanted, tuple) and status == wanted[0] and wanted[1] in body, (status, body))
    except (OSError, http.client.HTTPException) as error:
        check(f'engine misbehaves: {how}', isinstance(wanted, type) and isinstance(error, wanted), repr(error))
    tell('behave')


control = socket.socket(socket.AF_UNIX)
control.connect(os.path.join(DIRECTORY, 'control'))
answers = control.makefile()
ID = tell('add', 'subject')
for before, (code, after) in STOPS.items():
    tell('set', ID, f'status={before}')
    seen = ask('POST', f'{VMS}/{ID}/stop', '<action/>')[0], tell('status', ID)
    check(f'engine stops a VM that is {before or "broken"}: {code}', seen == (code, after), seen)
for misbehaviour, sight in SIGHTS.items():
    misbehaves(misbehaviour, sight)

tell('misbehave', 'slow')
code, first = ask('GET', VMS, read=http.client.HTTPResponse.read1)
check('engine misbehaves: slow', code == 200 and len(first) < 100, first)
tell('behave')

tell('set', ID, 'status=up', 'takes=never')
seen = ask('POST', f'{VMS}/{ID}/stop', '<action/>')[0], tell('status', ID), tell('settle'), tell('status', ID)
check('engine answers before the VM is down', seen == (200, 'powering_down', '', 'down'), seen)
tell('set', ID, 'status=up', 'tasks=yes')
seen = ask('POST', f'{VMS}/{ID}/stop', '<action/>')[0], tell('status', ID)
check('engine answers 202 when an operation starts tasks', seen == (202, 'powering_down'), seen)
tell('set', ID, 'status=up', 'takes=0.2')
seen = ask('POST', f'{VMS}/{ID}/stop', '<action><async>false</async></action>')[0], tell('status', ID)
check('engine waits for tasks when the client wants that', seen == (200, 'down'), seen)
tell('set', ID, 'may=no')
check('engine refuses to stop a VM without permission', ask('POST', f'{VMS}/{ID}/stop', '<action/>')[0] == 403, '')
tell('certificate', 'none')
try:
    check('engine never begins TLS', False, ask('GET', VMS, patience=1))
except TimeoutError:
    check('engine never begins TLS', True, '')
tell('certificate', 'good')
tell('remove', ID)
