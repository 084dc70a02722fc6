# SPDX-License-Identifier: LGPL-2.1-or-later
"""Generates the mock engine's replies: XML for API 3 or 4, and the HTML pages of the web servers in front of it."""

import time
from xml.sax.saxutils import escape

from machines import Clock

HEAD = '<?xml version="1.0" encoding="UTF-8" standalone="yes"?>\n'
ACTIONS = ('reboot', 'migrate', 'reset', 'shutdown', 'start', 'stop', 'suspend')
COLLECTIONS = ('clusters', 'datacenters', 'events', 'hosts', 'storagedomains', 'templates', 'vmpools', 'vms')


def page(title):
    return f'<html><head><title>Error</title></head><body>{escape(title)}</body></html>\n'


def root(base, release, version):
    """The entry of the API. A release is like 4.3."""
    major, minor = release.split('.')[:2]
    if version == 3:
        number = (f'        <version major="{major}" minor="{minor}" build="0" revision="0"/>\n'
                  f'        <full_version>{release}.0</full_version>\n')
    else:
        number = (f'        <version>\n            <build>0</build>\n            <full_version>{release}.0</full_version>\n'
                  f'            <major>{major}</major>\n            <minor>{minor}</minor>\n            <revision>0</revision>\n'
                  f'        </version>\n')
    links = ''.join(f'    <link href="{base}/{name}" rel="{name}"/>\n'
                    f'    <link href="{base}/{name}?search={{query}}" rel="{name}/search"/>\n' for name in COLLECTIONS)
    return (f'{HEAD}<api>\n{links}    <product_info>\n        <name>oVirt Engine</name>\n        <vendor>ovirt.org</vendor>\n'
            f'{number}    </product_info>\n</api>\n')


def state(status, version):
    if not status:
        return ''
    if version == 3:
        return f'    <status>\n        <state>{status}</state>\n    </status>\n'
    return f'    <status>{status}</status>\n'


def moment(name, seconds):
    return time.strftime(f'    <{name}>%Y-%m-%dT%H:%M:%S.000Z</{name}>\n', time.gmtime(seconds)) if seconds else ''


def vm(base, machine, version):
    href = f'{base}/vms/{machine.id}'
    links = ''.join(f'        <link href="{href}/{action}" rel="{action}"/>\n' for action in ACTIONS)
    times = moment('start_time', machine.fresh and Clock.now()) + moment('stop_time', machine.stop_time)
    reason = f'    <stop_reason>{escape(machine.stop_reason)}</stop_reason>\n' if machine.stop_reason else ''
    return (f'<vm href="{href}" id="{machine.id}">\n    <actions>\n{links}    </actions>\n'
            f'    <name>{escape(machine.name)}</name>\n'
            f'    <display>\n        <monitors>1</monitors>\n        <type>vnc</type>\n    </display>\n'
            f'{times}{reason}{state(machine.status, version)}</vm>\n')


def vms(base, machines, version):
    return f'<vms>\n{"".join(vm(base, machine, version) for machine in machines)}</vms>\n'


def fault(detail):
    return f'<fault>\n    <detail>[{escape(detail)}]</detail>\n    <reason>Operation Failed</reason>\n</fault>\n'


def action(status, version, inside=''):
    return f'{HEAD}<action>\n{inside}{state(status, version)}</action>\n'
