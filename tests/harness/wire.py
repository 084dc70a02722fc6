# SPDX-License-Identifier: LGPL-2.1-or-later
"""A client for the wire protocol, used to play an attacker, a stalled peer or a well-behaved guest. Independent of the product's codec
on purpose. Supports only the default of Debian's agents: SHA-256."""

import hashlib
import os
import socket
import struct

PORT = 1229
NULL, OFF, REBOOT, ON, STATUS, MONITOR, LIST = range(7)
FRAME_MAGIC, FRAME_REPLY_SIZE = b'abba', 5
IP_TRANSPARENT = 19     # from linux/in.h


def response(key, challenge):
    return hashlib.sha256(key + challenge).digest().ljust(64, b'\0')


def unsigned(action, target, callback=None, seqno=None):
    """The first 112 bytes. callback: (address, port) for multicast."""
    address, port, family = b'', 0, 0
    if callback:
        address, port, family = socket.inet_aton(callback[0]), callback[1], socket.AF_INET
    return struct.pack('<BBBB64s28sH6s4sI', action, 2, len(address), 0, target.encode(), address, port, os.urandom(6),
                       seqno or os.urandom(4), family)


def packet(key, action, target='', callback=None, seqno=None):
    head = unsigned(action, target, callback, seqno)
    return head + hashlib.sha256(key + head + bytes(64)).digest().ljust(64, b'\0')


def frame(action, target=''):
    """A request over a serial port or channel."""
    return struct.pack('<4sBB64s4s', FRAME_MAGIC, action, 0, target.encode(), os.urandom(4))


def frame_reply(data):
    """The reply byte, or None if data is not a reply."""
    return data[-1] if data[:-1] == FRAME_MAGIC else None


def read(peer, size):
    """Exactly size bytes; fewer when the peer hangs up."""
    data = b''
    while len(data) < size:
        try:
            part = peer.recv(size - len(data))
        except ConnectionError:
            break
        if not part:
            break
        data += part
    return data


def connect(address='127.0.0.1', port=PORT, timeout=10.0):
    return socket.create_connection((address, port), timeout=timeout)


def handshake(peer, key):
    """From the guest's challenge to the guest's proof. False when the host hung up, ValueError when it fails authentication."""
    challenge = os.urandom(64)
    peer.sendall(challenge)
    answer = read(peer, 128)
    if len(answer) < 128:
        return False
    if answer[:64] != response(key, challenge):
        raise ValueError('the host does not have the key')
    peer.sendall(response(key, answer[64:]))
    return True


def ask(key, action, target='', address='127.0.0.1', port=PORT, timeout=10.0, source=None):
    """One request over tcp. The reply byte, or None when the host hung up without one."""
    with socket.create_connection((address, port), timeout=timeout, source_address=source) as peer:
        peer.sendall(packet(key, action, target))
        if not handshake(peer, key):
            return None
        reply = read(peer, 1)
        return reply[0] if reply else None


def send_datagram(data, source, group='225.0.0.12', port=PORT, interface='eth0'):
    """Sends from an arbitrary source address, to imitate a dead or spoofing guest."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        udp.setsockopt(socket.IPPROTO_IP, IP_TRANSPARENT, 1)
        udp.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, struct.pack('=iii', 0, 0, socket.if_nametoindex(interface)))
        udp.bind((source, 0))
        udp.sendto(data, (group, port))
