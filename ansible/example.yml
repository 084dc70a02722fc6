---
# SPDX-License-Identifier: LGPL-2.1-or-later
# Two hosts of one corosync cluster, and a cluster of two guests. README.md describes the variables.
# The short name of the role is found in the installed collection, and in the source tree.
- name: Set up fencing # noqa: fqcn[keyword]
  hosts: fence_virt_hosts:fence_virt_guests
  become: true
  collections: [fence_virt.fencing]
  roles:
    - role: fence_virt
      vars:
        fence_virt_backend: corosync
        fence_virt_groups:
          - name: web
            members:
              - domain: web1
                node: node1
              - domain: web2
                node: node2
