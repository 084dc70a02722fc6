# SPDX-License-Identifier: LGPL-2.1-or-later
"""Runs tests/harness/redfish.py, with its arguments. It answers with status 503 while the chassis program says that the BMC is busy."""

import http.server
import os
import runpy
import subprocess

handle = http.server.BaseHTTPRequestHandler.handle_one_request


def handle_unless_busy(handler):
    try:
        handle(handler)
    except subprocess.CalledProcessError:
        handler.reply(503, {'error': {}})


os.environ['BUSY_READINGS'] = 'yes'
http.server.BaseHTTPRequestHandler.handle_one_request = handle_unless_busy
runpy.run_path(os.path.join(os.path.dirname(__file__), '..', 'harness', 'redfish.py'))
