# SPDX-License-Identifier: LGPL-2.1-or-later
"""Runs the mock oVirt engine of tests/ovirt on loopback, and sends it commands."""

import pathlib
import subprocess
import sys


class Engine:
    def __init__(self, directory):
        self.process = subprocess.Popen([pathlib.Path(__file__).parents[1] / 'ovirt/engine.py', directory], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True, bufsize=1)
        self.url = f'https://localhost:{self.process.stdout.readline().split()[1]}'

    def tell(self, line):
        self.process.stdin.write(line + '\n')
        said, _, answer = self.process.stdout.readline().strip().partition(' ')
        if said != 'ok':
            sys.exit(f'{line}: {answer}')
        return answer

    def stops(self, uuid):
        return int(self.tell(f'count POST.*{uuid}/stop'))
