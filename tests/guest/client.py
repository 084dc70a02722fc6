# SPDX-License-Identifier: LGPL-2.1-or-later
"""client.py URL: fetches the page twice a second. Each line of output has the time at which an attempt ended, and the page or "-"."""

import http.client
import sys
import time
import urllib.request

while True:
    try:
        with urllib.request.urlopen(sys.argv[1], timeout=3) as reply:
            page = reply.read().decode().strip()
    except (OSError, http.client.HTTPException):
        page = ''
    print(time.time(), page or '-')
    time.sleep(0.5)
