# SPDX-License-Identifier: LGPL-2.1-or-later
"""cpu.py UNIT...: prints the CPU nanoseconds that these units of this host have used."""

import subprocess
import sys
import time


def show(unit, name):
    value = subprocess.run(['systemctl', 'show', '-P', name, unit], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
    return 0 if value == '[not set]' else int(value)


def nsec(unit):
    """Of libvirtd, only the daemon counts: without systemd-machined, its unit also contains the QEMU processes."""
    if unit != 'libvirtd':
        return show(unit, 'CPUUsageNSec')
    pid = show(unit, 'MainPID')
    return time.clock_gettime_ns(~pid << 3 | 2) if pid else 0  # the ID that clock_getcpuclockid(3) returns


if __name__ == '__main__':
    print(sum(map(nsec, sys.argv[1:])))
