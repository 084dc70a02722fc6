---
# SPDX-License-Identifier: LGPL-2.1-or-later
# Two hosts of one corosync cluster, and a cluster of two guests. See docs/ansible.md.
- name: Set up fencing
  hosts: fence_virt_hosts:fence_virt_guests
  become: true
  roles:
    - role: fence_virt
      vars:
        fence_virt_package_dir: "{{ playbook_dir }}/../build-package/{{ ansible_facts.distribution_release }}"
        fence_virt_backend: corosync
        fence_virt_groups:
          - name: web
            members:
              - domain: web1
                node: node1
              - domain: web2
                node: node2
