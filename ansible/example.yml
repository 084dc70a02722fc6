---
# SPDX-License-Identifier: LGPL-2.1-or-later
# A cluster of two guests, on one host or on several. Several are connected with corosync, for which the first must reach the others with
# ssh. README.md describes the variables.
# The short name of the role is found in the installed collection, and in the source tree.
- name: Set up fencing # noqa: fqcn[keyword]
  hosts: fence_virt_hosts:fence_virt_guests
  become: true
  collections: [fence_virt.fencing]
  roles:
    - role: fence_virt
      vars:
        fence_virt_backend: "{{ 'corosync' if fence_virt_hosts | length > 1 else 'libvirt' }}"
        fence_virt_connect: "{{ fence_virt_hosts if fence_virt_hosts | length > 1 else [] }}"
        fence_virt_groups:
          - name: web
            members:
              - domain: web1
                node: node1
              - domain: web2
                node: node2
