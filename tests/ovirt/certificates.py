# SPDX-License-Identifier: LGPL-2.1-or-later
"""Generates the mock engine's valid and invalid certificates with openssl, in a directory:

    ca.pem            the CA that clients trust
    KIND.pem          certificate and key of each KIND below"""

import os
import ssl
import subprocess

NAMES = 'DNS:localhost,DNS:engine.test,IP:127.0.0.1,IP:::1'
VALID = ('-days', '30')
# kind -> who signs, for which period, for which names
KINDS = {
    'good': ('ca', VALID, NAMES),
    'expired': ('ca', ('-startdate', '200101000000Z', '-enddate', '200201000000Z'), NAMES),
    'foreign-name': ('ca', VALID, 'DNS:elsewhere.test'),
    'foreign-ca': ('stranger', VALID, NAMES),
}
NEW_KEY = ('-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes')
# Before OpenSSL 3.4, only "openssl ca" takes dates, and later versions refuse a negative number of days.
CA_CONFIG = '''[ca]
default_ca = signer
[signer]
database = issued
new_certs_dir = .
rand_serial = yes
default_md = sha256
policy = subject
[subject]
organizationName = supplied
commonName = supplied
'''


def openssl(directory, *arguments):
    done = subprocess.run(('openssl',) + arguments, cwd=directory, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          check=False)
    if done.returncode:
        raise SystemExit(f'openssl {arguments[0]}: {done.stderr}')


def make(directory):
    for name in ('ca', 'stranger'):
        openssl(directory, 'req', '-x509', *NEW_KEY, '-keyout', f'{name}.key', '-out', f'{name}.pem', '-days', '30',
                '-subj', f'/O=fence-virt tests/CN={name}')
    for kind, (signer, period, names) in KINDS.items():
        for name, text in (('names', f'subjectAltName={names}\n'), ('ca.conf', CA_CONFIG), ('issued', '')):
            with open(os.path.join(directory, name), 'w', encoding='ascii') as file:
                file.write(text)
        openssl(directory, 'req', *NEW_KEY, '-keyout', 'key', '-out', 'request', '-subj', '/O=fence-virt tests/CN=engine')
        openssl(directory, 'ca', '-batch', '-notext', '-config', 'ca.conf', '-in', 'request', '-cert', f'{signer}.pem',
                '-keyfile', f'{signer}.key', *period, '-extfile', 'names', '-out', 'certificate')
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
