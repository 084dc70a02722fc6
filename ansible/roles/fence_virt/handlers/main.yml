---
# SPDX-License-Identifier: LGPL-2.1-or-later
- name: Restart the AMQP transport
  ansible.builtin.command:
    argv: [systemctl, try-restart, fence-virt-amqp.service] # noqa: command-instead-of-module
  changed_when: true

- name: Reload the executor
  ansible.builtin.systemd:
    name: fence-virt-exec.service
    state: reloaded
