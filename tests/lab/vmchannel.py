# SPDX-License-Identifier: LGPL-2.1-or-later
"""A fake host at the VM channel address. With "lies", null fails, every off succeeds and every status is "off", without any action. "runs"
differs in that every status is "on". With "works", off never completes, so the next request shows whether the guest cancelled it.

    vmchannel.py LOG lies|runs|works     LOG gets a line for each request: the action and its target"""

import socket
import sys
import threading

PORT = 1229
MAGIC = b'abba'
SIZE = 74
ACTIONS = ('null', 'off', 'reboot', 'on', 'status', 'monitor', 'list')
REPLIES = {'null': 1, 'status': 2}
ACTS = ('off', 'reboot', 'on')


def serve(peer, log, mode):
    data = b''
    while part := peer.recv(SIZE - len(data)):
        data += part
        if len(data) < SIZE:
            continue
        assert data.startswith(MAGIC)
        action, target = ACTIONS[data[4]], data[6:70].rstrip(b'\0').decode()
        print(action, target, file=log, flush=True)
        data = b''
        if mode != 'works' or action not in ACTS:
            peer.sendall(MAGIC + bytes([0 if (mode, action) == ('runs', 'status') else REPLIES.get(action, 0)]))


def main():
    with open(sys.argv[1], 'w', encoding='utf-8') as log, socket.create_server(('', PORT)) as listener:
        while True:
            peer, _ = listener.accept()
            print('connection', file=log, flush=True)
            threading.Thread(target=serve, args=(peer, log, sys.argv[2]), daemon=True).start()


main()
