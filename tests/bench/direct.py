# SPDX-License-Identifier: LGPL-2.1-or-later
"""Times libvirt's own calls, which no fencing service can undercut."""

import ctypes
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager

Pointer = ctypes.c_void_p
libvirt, libc = ctypes.CDLL('libvirt.so.0'), ctypes.CDLL(None)
for function in (libvirt.virConnectOpen, libvirt.virDomainLookupByName, libvirt.virDomainGetXMLDesc):
    function.restype = Pointer


def checked(result):
    if result is None or result < 0:
        raise RuntimeError('a call to libvirt failed')
    return result


@contextmanager
def connected(uri):
    connection = Pointer(checked(libvirt.virConnectOpen(uri.encode())))
    yield connection
    libvirt.virConnectClose(connection)


@contextmanager
def found(connection, name):
    domain = Pointer(checked(libvirt.virDomainLookupByName(connection, name.encode())))
    yield domain
    libvirt.virDomainFree(domain)


def median_time(count, call):
    times = []
    for _ in range(count):
        begin = time.monotonic()
        call()
        times.append(time.monotonic() - begin)
    return {'p50_us': statistics.median(times) * 1e6}


def lookup(uri, target, count, with_xml):
    def call():
        with found(connection, target) as domain:
            checked(libvirt.virDomainGetState(domain, ctypes.byref(ctypes.c_int()), None, 0))
            if with_xml:
                libc.free(Pointer(checked(libvirt.virDomainGetXMLDesc(domain, 0))))

    with connected(uri) as connection:
        return median_time(count, call)


def list_all(uri, count):
    """Leaves out reading each domain's name, UUID and state, and freeing it."""
    def call():
        domains = ctypes.POINTER(Pointer)()
        lists.append((domains, checked(libvirt.virConnectListAllDomains(connection, ctypes.byref(domains), 0))))

    lists = []
    with connected(uri) as connection:
        answer = median_time(count, call)
        for domains, n in lists:
            for domain in domains[:n]:
                libvirt.virDomainFree(Pointer(domain))
            libc.free(domains)
    return answer


def destroy(uri, names):
    """Destroys the domains concurrently, each over its own connection, and starts them again."""
    with ExitStack() as stack, ThreadPoolExecutor(len(names)) as pool:
        domains = [stack.enter_context(found(stack.enter_context(connected(uri)), name)) for name in names]
        begin = time.monotonic()
        failed = sum(result < 0 for result in pool.map(libvirt.virDomainDestroy, domains))
        seconds = time.monotonic() - begin
        for domain in domains:
            checked(libvirt.virDomainCreate(domain))
    return {'seconds': seconds, 'failed': failed}
