# SPDX-License-Identifier: LGPL-2.1-or-later
"""Sets up a lab host on behalf of a shell script. The services that it starts keep running.

    stage.py domains N              vm1..vmN of the test driver, running, in the host's libvirtd
    stage.py ours KEY TRANSPORT...  the product with that key, and every holder of a key may do everything
    stage.py imported KEY TRANSPORT...   the same, with the files that "fence-virtctl import" writes
    stage.py debian KEY TRANSPORT PORT [URI]    Debian's fence_virtd, by default with domains of its own: the contract's"""

import os
import sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from harness import hosts  # noqa: E402


def start_imported(key, *transports):
    hosts.run('systemctl', 'stop', 'fence-virt.target')
    for transport in transports:
        where = 'address = "0.0.0.0";' if transport == 'tcp' else 'interface = "eth0";'
        hosts.run('rm', '-f', '/etc/fence-virt/fence-virt.conf.d/imported.conf', '/etc/fence-virt/keys/key.key')
        hosts.run('fence-virtctl', 'import', '-', '--apply', input=f'''
            fence_virtd {{ listener = "{transport}"; backend = "libvirt"; }}
            listeners {{ {transport} {{ key_file = "{key}"; {where} }} }}
            backends {{ libvirt {{ uri = "{hosts.URI}"; }} }}''')
    hosts.run('systemctl', 'daemon-reload')
    hosts.run('systemctl', 'restart', 'fence-virt-exec.service')
    for transport in transports:
        hosts.Ours(transport).listen()


def main():
    what, *arguments = sys.argv[1:]
    if what == 'domains':
        hosts.Domains().start([(f'vm{i}', i, True) for i in range(1, int(arguments[0]) + 1)])
    elif what == 'ours':
        key, first, *others = arguments
        hosts.Ours(first, key=key).start()
        for transport in others:
            hosts.Ours(transport, key=key).listen()
    elif what == 'imported':
        start_imported(*arguments)
    else:
        key, transport, port, *uri = arguments
        hosts.Debian(transport, uri=uri or None, key=key, port=int(port), interface='eth0').start()


if __name__ == '__main__':
    main()
