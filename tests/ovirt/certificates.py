# SPDX-License-Identifier: LGPL-2.1-or-later
"""Generates the mock engine's valid and invalid certificates with openssl, in a directory:

    ca.pem            the CA that clients trust
    KIND.pem          certificate and key of each KIND below"""

import os
import ssl
import subprocess

NAMES = 'DNS:localhost,DNS:engine.test,IP:127.0.0.1,IP:::1'
# kind -> who signs, for how many days, for which names
KINDS = {
    'good': ('ca', 30, NAMES),
    'expired': ('ca', -1, NAMES),
    'foreign-name': ('ca', 30, 'DNS:elsewhere.test'),
    'foreign-ca': ('stranger', 30, NAMES),
}
NEW_KEY = ('-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes')


def openssl(directory, *arguments):
    done = subprocess.run(('openssl',) + arguments, cwd=directory, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          check=False)
    if done.returncode:
        raise SystemExit(f'openssl {arguments[0]}: {done.stderr}')


def make(directory):
    for name in ('ca', 'stranger'):
        openssl(directory, 'req', '-x509', *NEW_KEY, '-keyout', f'{name}.key', '-out', f'{name}.pem', '-days', '30',
                '-subj', f'/O=fence-virt tests/CN={name}')
    for kind, (signer, days, names) in KINDS.items():
        with open(os.path.join(directory, 'names'), 'w', encoding='ascii') as file:
            file.write(f'subjectAltName={names}\n')
        openssl(directory, 'req', *NEW_KEY, '-keyout', 'key', '-out', 'request', '-subj', '/O=fence-virt tests/CN=engine')
        openssl(directory, 'x509', '-req', '-in', 'request', '-CA', f'{signer}.pem', '-CAkey', f'{signer}.key',
                '-CAcreateserial', '-days', str(days), '-extfile', 'names', '-out', 'certificate')
        with open(os.path.join(directory, kind + '.pem'), 'wb') as whole:
            for part in ('certificate', 'key'):
                with open(os.path.join(directory, part), 'rb') as file:
                    whole.write(file.read())


def contexts(directory):
    """kind -> what a server needs to present it"""
    made = {}
    for kind in KINDS:
        made[kind] = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        made[kind].load_cert_chain(os.path.join(directory, kind + '.pem'))
    return made
