# SPDX-License-Identifier: LGPL-2.1-or-later
"""late-kill.py SOCKET MSEC SEED [PROCEDURE...]: a proxy that replaces libvirtd's socket and its read-only socket, and delays calls.
It delays "destroy", or the given procedures of libvirt's protocol, by up to MSEC, as on a busy host, and forwards the rest immediately.
Later calls on the same connection queue behind a delayed one. Prints "ready" once it is listening, and "late" for each delayed call."""

import asyncio
import contextlib
import os
import random
import struct
import sys

QEMU_PROGRAM = 0x20008086
DESTROY = (12, 234)     # virDomainDestroy(), virDomainDestroyFlags()


async def requests(reader, writer, most, late):
    """Length, program, version, procedure, type, serial, status, and the rest."""
    while True:
        head = await reader.readexactly(28)
        length, program, _, procedure = struct.unpack('>4I', head[:16])
        message = head + await reader.readexactly(length - 28)
        if program == QEMU_PROGRAM and procedure in late:
            print('late', flush=True)
            await asyncio.sleep(random.uniform(0, most))
        writer.write(message)


async def answers(reader, writer):
    while data := await reader.read(1 << 16):
        writer.write(data)


async def until_closed(way):
    with contextlib.suppress(asyncio.IncompleteReadError, ConnectionError):
        await way


async def take_place(path, most, late):
    behind = path + '.behind'
    os.rename(path, behind)

    async def connected(reader, writer):
        there, here = await asyncio.open_unix_connection(behind)
        both = [asyncio.create_task(until_closed(way)) for way in (requests(reader, here, most, late), answers(there, writer))]
        await asyncio.wait(both, return_when=asyncio.FIRST_COMPLETED)
        for side in (writer, here):
            side.close()

    server = await asyncio.start_unix_server(connected, path)
    os.chmod(path, 0o666)
    return server


async def main(path, most, late):
    servers = [await take_place(p, most, late) for p in (path, path + '-ro')]
    print('ready', flush=True)
    await asyncio.gather(*(s.serve_forever() for s in servers))


if __name__ == '__main__':
    random.seed(sys.argv[3])
    asyncio.run(main(sys.argv[1], int(sys.argv[2]) / 1000, [int(n) for n in sys.argv[4:]] or DESTROY))
