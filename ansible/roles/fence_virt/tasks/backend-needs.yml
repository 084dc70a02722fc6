---
# SPDX-License-Identifier: LGPL-2.1-or-later
# What the backend needs, and the role does not provide. A host that is given peers which it cannot reach starts no member.
- name: Ask corosync for its nodes # noqa: command-instead-of-module risky-shell-pipe
  ansible.builtin.shell: >-
    if systemctl --quiet is-enabled fence-virt-cluster.socket 2>/dev/null; then echo connected;
    else corosync-cmapctl nodelist.node 2>/dev/null | grep -c ring0_addr; fi
  register: __fence_virt_corosync
  changed_when: false
  failed_when: false
  check_mode: false
  when: __fence_virt_backend == 'cluster' and not fence_virt_connect

- name: Require a corosync cluster
  ansible.builtin.assert:
    that: __fence_virt_corosync.stdout == 'connected' or __fence_virt_corosync.stdout | int > 1
    fail_msg: >-
      {{ inventory_hostname }} is in no running corosync cluster, so nothing was changed on it. To create one, name the hosts in
      fence_virt_connect. For a single host, delete fence_virt_backend.
    quiet: true
  when: __fence_virt_corosync is not skipped

- name: Require that the broker or the engine takes a connection
  vars:
    __fence_virt_url: "{{ __fence_virt_server.url | urlsplit }}"
  ansible.builtin.wait_for:
    host: "{{ __fence_virt_url.hostname }}"
    port: "{{ __fence_virt_url.port | default({'amqp': 5672, 'amqps': 5671, 'http': 80}.get(__fence_virt_url.scheme, 443), true) }}"
    timeout: "{{ fence_virt_timeout }}"
    msg: "{{ inventory_hostname }} cannot connect to {{ __fence_virt_url.hostname }}, so nothing was changed on it. Check the url, and the server."
  when: __fence_virt_server.url is defined
