# SPDX-License-Identifier: LGPL-2.1-or-later
"""Slow libvirt hooks of the site. tests/truth/run installs the script slow-hook twice, in both places where libvirt looks."""

import contextlib
import time

from timeline import now
from topology import HOOK_MARKERS

PATHS = '/etc/libvirt/hooks/qemu', '/etc/libvirt/hooks/qemu.d/90-site'
LAST_PATH = '/etc/libvirt/hooks/qemu.d/~site'       # sorts after our hook
PHASES = 'prepare', 'prepare', 'prepare', 'start', 'release'
SECONDS = 2, 6, 12, 18, 25
LOG = '/var/log/slow-hook'


def launches(host):
    """Yields the times in which libvirt was starting a domain. A start that was lost with libvirtd has no known end, and is left out."""
    prepared = {}
    with contextlib.suppress(FileNotFoundError):    # the host has no such hook
        for moment, name, phase in map(str.split, host.read(LOG).splitlines()):
            begin = prepared.pop(name, None) if phase != 'start' else None
            if phase == 'prepare':
                prepared[name] = float(moment)
            elif begin and phase in ('started', 'stopped'):
                yield {'kind': 'launch', 'begin': begin, 'end': float(moment), 'host': host.name, 'guest': name.removesuffix('-renamed')}


def spare_others(host):
    """Only the hooks that sleep by now stay slow."""
    host.run('rm', '-f', f'{HOOK_MARKERS}/setting')


@contextlib.contextmanager
def slowed(rng, host, phases=PHASES, seconds=SECONDS, paths=PATHS):
    """The hook delays every domain in one phase. Yields the setting as (path, phase, seconds), and then waits for the hooks that sleep."""
    setting = rng.choice(paths), rng.choice(phases), rng.choice(seconds)
    host.run('sh', '-c', 'mkdir -p $0; echo "$@" >$0/setting', HOOK_MARKERS, *map(str, setting))
    try:
        yield setting
    finally:
        spare_others(host)
        end = now() + setting[-1] + 1
        while host.in_slow_hook() and now() < end:
            time.sleep(0.1)
        host.run('rm', '-rf', HOOK_MARKERS)     # a hook that was killed leaves its marker
