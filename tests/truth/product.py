# SPDX-License-Identifier: LGPL-2.1-or-later
"""The units and processes of the fencing system under test, which the faults target: ours, or Debian's fence_virtd for comparison. Each
fence_virtd instance serves one transport and does all its work in one process."""

import collections
import os

Product = collections.namedtuple('Product', 'started restarted executor workers listener agent links', defaults=((),))
DEBIAN = 'debian@tcp.service', 'debian@multicast.service', 'debian@serial.service'

PRODUCTS = {
    'ours': Product(started=('fence-virt-exec.service', 'fence-virt-listen@tcp.socket', 'fence-virt-listen@multicast.socket'),
                    restarted=('fence-virt-exec.service',), executor='fenced-exec', workers=('fenced-worker', 'fenced-change'),
                    listener='fenced-listen', agent='fence_virt'),
    'debian': Product(started=DEBIAN, restarted=DEBIAN, executor='fence_virtd', workers=('fence_virtd',), listener='fence_virtd',
                      agent='/opt/debian/fence_virt -D /dev/ttyS1'),
}
PRODUCTS['cluster'] = PRODUCTS['ours']._replace(
    started=('corosync.service', 'fence-virt-cluster.socket', *PRODUCTS['ours'].started), links=('fenced-cluster', 'corosync'))
PRODUCTS['amqp'] = PRODUCTS['ours']._replace(started=('fence-virt-amqp.socket', *PRODUCTS['ours'].started), links=('fenced-amqp',))
NAME = os.environ.get('PRODUCT', 'ours')
PRODUCT = PRODUCTS[NAME]
HAS_NODE_NAMES = NAME != 'debian'
HOSTS = tuple(os.environ.get('SITE_HOSTS', 'a b c').split())
DEVICE = os.environ.get('SITE_DEVICE', '')
SPARE = os.environ.get('SITE_SPARE', '')                # a host without power that can take the node ID of the last one
OUTSIDER = os.environ.get('SITE_OUTSIDER', '')          # a host with the shared storage that is not in the cluster
NETWORK = os.environ.get('SITE_NETWORK', '')            # the first three numbers of the nodes' addresses
PACKAGE_SCRIPTS = os.environ.get('PACKAGE_SCRIPTS')     # the maintainer scripts, without their suffix
FOCUS = os.environ.get('FOCUS', '')
EPISODES = os.environ.get('EPISODES', '').split()
ROUNDS = os.environ.get('ROUNDS', '').split()
FOCUSED = FOCUS == 'outages'
if DEVICE:
    PRODUCT = PRODUCT._replace(started=(*PRODUCT.started, 'pacemaker.service'))
