# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# A Ceph cluster of one host, "san", with its data in memory, on top of tests/lib.sh. Its OSD does not have the default ports.
#
#   ceph_up                        starts a monitor and an OSD on that host, and makes the pool "rbd"
#   cephfs_up                      adds a file system, whose data are in the pool "files"
#   $osd_ports                     as nft takes them
osd_ports=9000-9099

ceph_up() {
        local id=7d2b1c1e-0000-4000-8000-000000000001 address
        address=$(address san)
        put san /etc/ceph/ceph.conf <<END
[global]
fsid = $id
mon_host = $address
public_addr = $address
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
mon_data_avail_crit = 0
osd_objectstore = memstore
osd_pool_default_size = 1
osd_crush_chooseleaf_type = 0
[osd]
ms_bind_port_min = ${osd_ports%-*}
ms_bind_port_max = ${osd_ports#*-}
END
        host san sh -ec "mkdir -p /var/lib/ceph/mon/ceph-a /var/lib/ceph/osd/ceph-0 /run/ceph
                monmaptool --create --fsid $id --addv a '[v2:$address:3300,v1:$address:6789]' /run/monmap
                ceph-mon --mkfs -i a --monmap /run/monmap
                systemd-run -q --unit=ceph-monitor ceph-mon -f -i a
                timeout 120 ceph osd create
                ceph-osd -i 0 --mkfs --no-mon-config
                systemd-run -q --unit=san-osd ceph-osd -f -i 0
                timeout 120 ceph osd pool create rbd 1 1
                timeout 120 rados -p rbd create ready" >&2 || die "Ceph does not start"
}

cephfs_up() {
        host san sh -ec "mkdir -p /var/lib/ceph/mds/ceph-a
                timeout 120 ceph osd pool create metadata 1 1
                timeout 120 ceph osd pool create files 1 1
                timeout 120 ceph fs new images metadata files
                systemd-run -q --unit=ceph-metadata ceph-mds -f -i a" >&2 || die "CephFS does not start"
        wait_until 120 host san sh -c 'ceph mds stat | grep -q up:active' || die "the metadata server does not start"
}
