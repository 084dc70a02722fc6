# SPDX-License-Identifier: LGPL-2.1-or-later
"""Tests the mock engine with libgovirt, virt-viewer's library: logs in, lists the VMs, stops one and starts it again.
Prints PASS or FAIL for each.

    govirt_client.py HOST CA-FILE VM        VM is up"""

import json
import ssl
import sys
import urllib.parse
import urllib.request

import gi

gi.require_version('GoVirt', '1.0')
from gi.repository import GLib, GoVirt  # noqa: E402

HOST, AUTHORITY, NAME = sys.argv[1:]


def token():
    """With engine 4, users of libgovirt must request the token themselves."""
    form = urllib.parse.urlencode({'grant_type': 'password', 'scope': 'ovirt-app-api', 'username': 'fence@internal',
                                   'password': 'secret'})
    request = urllib.request.Request(f'https://{HOST}/ovirt-engine/sso/oauth/token', form.encode(), {'Accept': 'application/json'})
    with urllib.request.urlopen(request, context=ssl.create_default_context(cafile=AUTHORITY)) as reply:
        return json.load(reply)['access_token']


def connect(**properties):
    proxy = GoVirt.Proxy.new(HOST)
    for name, value in {'ssl-ca-file': AUTHORITY, **properties}.items():
        proxy.set_property(name, value)
    return proxy


def vms(proxy):
    found = proxy.fetch_api().get_vms()
    found.fetch(proxy)
    return found


def state(proxy, vm):
    vm.refresh(proxy)
    return vm.props.state.value_nick


def check(name, wanted, got):
    print(f'PASS libgovirt {name}' if wanted == got else f'FAIL libgovirt {name}: wanted {wanted}, got {got}')


proxy = connect(**{'sso-token': token()})
listed = vms(proxy)
vm = listed.lookup_resource(NAME)
check('logs in with a token and finds the VM', 'up', vm and vm.props.state.value_nick)
check('stops the VM', (True, 'down'), (vm.stop(proxy), state(proxy, vm)))
check('starts the VM', (True, 'up'), (vm.start(proxy), state(proxy, vm)))
try:
    refused = vm.start(proxy)
except GLib.Error as error:
    refused = error.message
check('understands why the engine refuses', 'Operation Failed: [Cannot run VM. VM is running.]', refused)
try:
    stranger = vms(connect(**{'sso-token': 'expired'}))
except GLib.Error as error:
    stranger = error.message
check('is not let in with an old token', 'Unauthorized', stranger)
