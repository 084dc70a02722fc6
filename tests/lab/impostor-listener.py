# SPDX-License-Identifier: LGPL-2.1-or-later
"""A compromised listener, run as a listener's user. Attempts one attack and prints the result as a JSON object. Reads packets signed by
guests from standard input, one per line in hexadecimal, since a listener can keep whatever passes through it.

    impostor-listener.py ATTACK [ARGUMENT...]
"""

import json
import os
import resource
import socket
import struct
import sys
import tempfile
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from harness.dbus import AUTH, Bus, Dropped, INTERFACE, SIGNAL, message, origin  # noqa: E402
from harness import wire  # noqa: E402

REFUSED = 'org.fencevirt1.Error.Refused'
BUSY = 'org.fencevirt1.Error.Busy'
FRAME = b'abba' + bytes([wire.OFF, 0]) + b'vm1'.ljust(64, b'\0') + b'seqn'
packets = []
guests = {}


def packet(multicast=False):
    """Returns an unused packet. In multicast packets the third byte is the address length."""
    at = next(i for i in reversed(range(len(packets))) if (packets[i][4:6] != '00') == multicast)
    return bytes.fromhex(packets.pop(at))


def tcp():
    """Returns the listener's end of a TCP connection. The guest's end is kept in `guests`."""
    with socket.create_server(('127.0.0.1', 0)) as server:
        guest = socket.create_connection(server.getsockname())
        host = server.accept()[0]
    guests[host.fileno()] = guest
    return host


def say(bus, request, fd, claim):
    """Opens a session for a request. If a guest is at the other end of fd, it sends the request first."""
    if ('transport', 's', 'multicast') in claim:
        return bus.open(fd, claim, datagram=request)
    if fd in guests:
        with socket.socket(fileno=os.dup(fd)) as host:
            host.setblocking(False)
            try:
                while host.recv(4096):      # discard leftovers of earlier attempts
                    pass
            except BlockingIOError:
                pass
        guests[fd].sendall(request)
    return bus.open(fd, claim)


def commit(bus, session, proof, host):
    """Sends the proof as the guest, then asks the executor to verify it."""
    guests[host.fileno()].sendall(proof)
    return bus.call('Commit', 't h', session, 0, fds=[host.fileno()])


def is_error(answer):
    return isinstance(answer, str)


def survives(bus):
    """Whether the connection is still open, probed with an Abort of a nonexistent session."""
    try:
        return bus.call('Abort', 't', 1) == b''
    except (Dropped, TimeoutError):
        return False


def outcome(do):
    try:
        return do()
    except Dropped:
        return 'dropped'
    except TimeoutError:
        return 'no answer'


def next_bus():
    """Reconnects with retries: a process may have two connections, and the executor may not have seen the last close yet."""
    for _ in range(100):
        try:
            return Bus()
        except Dropped:
            time.sleep(0.02)
    raise Dropped()


# --- sessions ---------------------------------------------------------------------------------------------------------
def sessions():
    """Foreign, used and guessed sessions, and out-of-order calls, which close the connection."""
    first, second, guest = Bus(), Bus(), tcp()
    challenge, proof = b'\xff' * 64, b'\x11' * 64
    found = {}

    theirs = say(first, packet(), guest.fileno(), origin('tcp'))
    found['opened'] = not is_error(theirs)
    found['foreign Prove'] = is_error(second.call('Prove', 't ay', theirs, challenge))
    found['foreign Commit'] = is_error(commit(second, theirs, b'', guest))
    second.call('Abort', 't', theirs)
    found['untouched by a foreign Abort'] = not is_error(first.call('Prove', 't ay', theirs, challenge))
    outcome(lambda: first.call('Prove', 't ay', theirs, challenge))
    found['second Prove'] = not survives(first)
    first.close()
    first = next_bus()
    found['it is gone with that'] = is_error(first.call('Prove', 't ay', theirs, challenge))
    mine = say(first, packet(), guest.fileno(), origin('tcp'))
    outcome(lambda: commit(first, mine, b'', guest))
    found['Commit without Prove'] = not survives(first)
    first.close()
    first = next_bus()

    for name, said in {'no proof': b'', 'wrong proof': proof}.items():
        mine = say(first, packet(), guest.fileno(), origin('tcp'))
        first.call('Prove', 't ay', mine, challenge)
        found[name] = commit(first, mine, said, guest) == REFUSED
    found['reused after Commit'] = is_error(commit(first, mine, proof, guest))
    mine = say(first, packet(), guest.fileno(), origin('tcp'))
    found['Prove with 63 bytes'] = is_error(first.call('Prove', 't ay', mine, challenge[:63]))
    found['guessed'] = all(is_error(first.call('Prove', 't ay', guess, challenge))
                           for guess in (0, 1, mine + 1, mine ^ 1, 2 ** 64 - 1, theirs))
    first.close()
    found['gone with its connection'] = is_error(second.call('Prove', 't ay', mine, challenge))
    used = packet()
    say(second, used, guest.fileno(), origin('tcp'))
    found['a packet twice'] = say(second, used, guest.fileno(), origin('tcp')) == REFUSED
    return found


def origins():
    """False claims about the origin of a request."""
    guest, udp = tcp(), socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    tricks = {
        'no transport': ([], guest),
        'an unknown one': (origin('fax'), guest),
        'an empty one': (origin(''), guest),
        'a long one': (origin('tcp' * 500), guest),
        'no string': ([('transport', 'u', 1)], guest),
        'multicast on a connection': (origin('multicast', b'\x0a\x4f\0\2'), guest),
        'tcp on a datagram socket': (origin('tcp'), udp),
        'vsock on tcp': (origin('vsock'), guest),
        'serial on tcp': (origin('serial'), guest),
        'multicast without a source': (origin('multicast'), udp),
        'a source of 3 bytes': (origin('multicast', b'\x0a\x4f\0'), udp),
        'a source of 17 bytes': (origin('multicast', bytes(17)), udp),
        'a source of a string': ([('transport', 's', 'multicast'), ('source', 's', '10.79.0.2')], udp),
        'another source than the packet says': (origin('multicast', b'\x0a\x4f\0\2'), udp),
    }
    found = {}
    for name, (claim, proof) in tricks.items():
        bus = next_bus()
        data = packet(multicast=name.startswith('another source'))
        found[name] = is_error(outcome(lambda: say(bus, data, proof.fileno(), claim)))
        bus.close()
    # Unknown fields are ignored, and so is a claimed source for TCP: the kernel's peer address is used.
    bus = next_bus()
    claim = origin('tcp') + [('source', 'ay', b'\x0a\x4f\0\2'), ('uid', 'u', 0), ('uuid', 's', 'x' * 36)]
    found['opened with the kernel\'s word'] = not is_error(say(bus, packet(), guest.fileno(), claim))
    return found


def evidence():
    """Descriptors that are not guest connections."""
    directory = tempfile.mkdtemp()
    own = socket.socket(socket.AF_UNIX)
    own.bind(directory + '/own')
    own.listen(64)
    to_myself, pair = socket.socket(socket.AF_UNIX), socket.socketpair(socket.AF_UNIX)
    to_myself.connect(directory + '/own')
    abstract = socket.socket(socket.AF_UNIX)
    abstract.bind('\0impostor')
    abstract.listen(1)
    to_abstract = socket.socket(socket.AF_UNIX)
    to_abstract.connect('\0impostor')
    other_end = own.accept()[0]
    guests.update({to_myself.fileno(): other_end, other_end.fileno(): to_myself, pair[0].fileno(): pair[1],
                   to_abstract.fileno(): abstract.accept()[0]})
    bus_of_executor, journal, dbus = (socket.socket(socket.AF_UNIX) for _ in range(3))
    bus_of_executor.connect('/run/fence-virt/exec.sock')
    journal.connect('/run/systemd/journal/stdout')
    dbus.connect('/run/dbus/system_bus_socket')
    unconnected, listening, pipe = socket.socket(), socket.socket(), os.pipe()
    listening.bind(('127.0.0.1', 0))
    listening.listen(1)
    guest = tcp()
    tricks = {
        'a file, serial': ('serial', FRAME, os.open('/etc/passwd', os.O_RDONLY)),
        'a file, tcp': ('tcp', None, os.open('/etc/passwd', os.O_RDONLY)),
        'a directory': ('tcp', None, os.open('/', os.O_RDONLY)),
        'a pipe': ('serial', FRAME, pipe[0]),
        '/dev/null': ('serial', FRAME, os.open('/dev/null', os.O_RDWR)),
        'a socket to itself': ('serial', FRAME, to_myself.fileno()),
        'the other end of it': ('serial', FRAME, other_end.fileno()),
        'a listening socket': ('serial', FRAME, own.fileno()),
        'a pair': ('serial', FRAME, pair[0].fileno()),
        'an abstract socket': ('serial', FRAME, to_abstract.fileno()),
        "the executor's socket": ('serial', FRAME, bus_of_executor.fileno()),
        "the journal's socket": ('serial', FRAME, journal.fileno()),
        "the bus's socket": ('serial', FRAME, dbus.fileno()),
        'no connection': ('tcp', None, unconnected.fileno()),
        'a socket that listens': ('tcp', None, listening.fileno()),
        'a frame over tcp': ('tcp', FRAME, guest.fileno()),
        'a packet over serial': ('serial', None, to_myself.fileno()),
        'a packet with zeros over serial': ('serial', bytes(74), to_myself.fileno()),
    }
    found = {}
    for name, (transport, data, fd) in tricks.items():
        bus = next_bus()
        found[name] = is_error(outcome(lambda: say(bus, data or packet(), fd, origin(transport))))
        bus.close()
    bus = next_bus()
    found['no descriptor'] = is_error(outcome(lambda: bus.call('Open', 'h a{sv}', 0, origin('tcp'))))
    bus.close()
    bus = next_bus()
    found['a descriptor that did not come'] = is_error(outcome(
        lambda: bus.call('Open', 'h a{sv}', 7, origin('tcp'), fds=[guest.fileno()])))
    bus.close()
    # The reply connection must belong to the same guest as the request connection.
    bus = next_bus()
    session = say(bus, packet(), guest.fileno(), origin('tcp'))
    bus.call('Prove', 't ay', session, b'\xff' * 64)
    found['Commit with another socket'] = bus.call('Commit', 't h', session, 0, fds=[pair[0].fileno()]) == REFUSED
    return found


# --- resource exhaustion ----------------------------------------------------------------------------------------------
def many():
    """Opens as many connections and sessions as possible."""
    buses, opened, busy, other = [], 0, 0, 0
    for _ in range(16):
        try:
            buses.append(Bus())
        except Dropped:
            pass
    udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    total = len(packets)
    while packets:
        data = packet(multicast=True)
        answer = outcome(lambda: buses[len(packets) % len(buses)].open(udp.fileno(), origin('multicast', data[68:72]), data))
        opened += not is_error(answer)
        busy += answer == BUSY
        other += is_error(answer) and answer != BUSY
    return buses, {'connections': len(buses), 'asked': total, 'opened': opened, 'busy': busy, 'other': other}


def hold(marker):
    """Opens as many sessions as possible, reports them, and holds them until the marker file exists."""
    buses, found = many()
    print(json.dumps(found), flush=True)
    while not os.path.exists(marker):
        time.sleep(0.05)
    found['kept'] = all(survives(bus) for bus in buses)
    return found


def huge():
    """Oversized messages and authentication data. Each must close the connection."""
    m = message('Abort', 't', 1)
    filler = bytes(1024 * 1024)
    tricks = {
        'a body of 128 MB': m[:4] + struct.pack('<I', 128 << 20) + m[8:16] + filler,
        'fields of 128 MB': m[:12] + struct.pack('<I', 128 << 20) + filler,
        'a body of 4 GB': m[:4] + b'\xff' * 4 + m[8:16] + filler,
        'one of 4097 bytes': message('OpenDatagram', 'ay', bytes(4096)),
        'the other endianness': b'B' + m[1:],
        'garbage': os.urandom(64) + filler,
    }
    found = {}
    for name, data in tricks.items():
        for _ in range(20):
            bus = next_bus()
            outcome(lambda: bus.send(data))
            found[name] = not survives(bus)
            bus.close()
    for name, data in {'an authentication without an end': b'\0' + b'AUTH EXTERNAL\r\n' * 100000,
                       'a line of it': b'\0AUTH ' + filler, 'a request of the web': b'GET / HTTP/1.0\r\n\r\n' + filler,
                       'messages before it': AUTH.replace(b'DATA', b'DATA ' + b'f' * 1000) + m}.items():
        bus = Bus(auth=None)
        outcome(lambda: bus.send(data))
        bus.input = b''
        found[name] = outcome(lambda: [bus.receive() for _ in range(1000)]) == 'dropped'
        bus.close()
    bus, guest = next_bus(), tcp()
    found['the largest allowed is read, and refused'] = is_error(bus.open(guest.fileno(), origin('tcp'), bytes(3800)))
    found['and costs nothing'] = survives(bus)
    return found


def others():
    """Messages outside the listener interface. Each must close the connection."""
    found = {}
    for name, data in {
            'Introspect': message('Introspect', interface='org.freedesktop.DBus.Introspectable'),
            'Ping': message('Ping', interface='org.freedesktop.DBus.Peer'),
            'GetAll': message('GetAll', 's', INTERFACE, interface='org.freedesktop.DBus.Properties'),
            'a signal': message('Open', kind=SIGNAL),
            'an answer to nothing': message('Open', kind=2),
            'an end that is not its own to say': message(
                'Disconnected', kind=SIGNAL, interface='org.freedesktop.DBus.Local', path='/org/freedesktop/DBus/Local'),
            'a method that there is not': message('Fence', 's', 'vm1'),
            'another path': message('Abort', 't', 1, path='/'),
    }.items():
        bus = next_bus()
        outcome(lambda: bus.send(data))
        found[name] = not survives(bus)
        bus.close()
    return found


def drip():
    """Sends incomplete messages byte by byte. The connection may stay open but must not block others."""
    buses = [Bus(), Bus(auth=None)]
    start = time.monotonic()
    m = message('Abort', 't', 1)
    while time.monotonic() - start < 3:
        for data, bus in zip((m[:-1], AUTH[:-1]), buses):
            for i in range(len(data)):
                bus.send(data[i:i + 1])
                time.sleep(0.002)
            bus.close()
        buses = [Bus(), Bus(auth=None)]
    return {'done': True}


def endless():
    """Passes our end of the connection with a message's first byte. The executor then holds both ends, so it never sees a hangup."""
    for _ in range(2):
        bus = Bus()
        bus.send(message('Report', 'y h a{sv}', 0, 0, origin('tcp'), n_fds=1)[:1], [bus.socket.fileno()])
        bus.close()
    return {'done': True}


def descriptors():
    """Sends more descriptors than a message may carry."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (4096, 4096))    # as LimitNOFILE= of listeners
    null = os.open('/dev/null', os.O_RDWR)
    found, refused = {}, 0
    for n in (3, 100, 253):
        for _ in range(20):
            bus = next_bus()
            outcome(lambda: bus.send(message('Abort', 't', 1, n_fds=n), [null] * n))
            refused += not survives(bus)
            bus.close()
    found['more than two in a message'] = refused == 60
    bus = next_bus()
    m = message('Abort', 't', 1)
    for i in range(3):
        outcome(lambda: bus.send(m[i:i + 1], [null]))
    outcome(lambda: bus.send(m[3:]))
    found['more than two in parts of one'] = not survives(bus)
    return found


def stuck(marker):
    """Puts as many descriptors in flight as the kernel allows one user, in sockets that are never read."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (4096, 4096))
    null = os.open('/dev/null', os.O_RDWR)
    pairs, n = [], 0
    try:
        while True:
            pairs.append(socket.socketpair())
            pairs[-1][0].setblocking(False)
            try:
                while True:
                    socket.send_fds(pairs[-1][0], [b'x'], [null] * 253)
                    n += 253
            except BlockingIOError:
                pass
    except OSError as error:
        found = {'stuck': n, 'errno': error.errno}
    print(json.dumps(found), flush=True)
    while not os.path.exists(marker):
        time.sleep(0.05)
    return found


def unread():
    """Sends calls as fast as possible without reading the replies."""
    bus = Bus(timeout=5)
    sent = 0
    data = b''.join(message('Prove', 't ay', i, bytes(64), serial=i + 1) for i in range(100))
    start = time.monotonic()
    try:
        while time.monotonic() - start < 60:
            bus.send(data)
            sent += 100
    except (Dropped, TimeoutError) as error:
        return {'sent': sent, 'dropped': isinstance(error, Dropped)}
    return {'sent': sent, 'dropped': False}


def knock(seconds):
    """Connects and hangs up, as fast as it can."""
    n, start = 0, time.monotonic()
    while time.monotonic() - start < float(seconds):
        with socket.socket(socket.AF_UNIX) as s:
            s.setblocking(False)
            n += s.connect_ex('/run/fence-virt/exec.sock') == 0
    return {'connections': n}


def identify(seconds):
    """Sends frames from a peer that is not a domain; each causes a libvirt lookup."""
    directory = tempfile.mkdtemp()
    own = socket.socket(socket.AF_UNIX)
    own.bind(directory + '/own')
    own.listen(64)
    s = socket.socket(socket.AF_UNIX)
    s.connect(directory + '/own')
    guest = own.accept()[0]
    bus, n, start = Bus(), 0, time.monotonic()
    while time.monotonic() - start < float(seconds):
        for _ in range(32):
            guest.sendall(FRAME)
            bus.post('Open', 'h a{sv}', 0, origin('serial'), fds=[s.fileno()])
        for _ in range(32):
            n += bus.answer()[1] is None
    return {'opened': n}


def main():
    attack, *arguments = sys.argv[1:]
    packets.extend(sys.stdin.read().split())
    print(json.dumps(globals()[attack](*arguments)), flush=True)


if __name__ == '__main__':
    main()
