# SPDX-License-Identifier: LGPL-2.1-or-later
"""Creates /dev/tapN for each macvtap device, since lab hosts have no udev."""

import contextlib
import os
import pathlib
import stat
import time

while True:
    for tap in pathlib.Path('/sys/class/macvtap').iterdir():
        with contextlib.suppress(OSError):
            os.mknod(f'/dev/{tap.name}', stat.S_IFCHR | 0o600, os.makedev(*map(int, (tap / 'dev').read_text().split(':'))))
    time.sleep(0.01)
