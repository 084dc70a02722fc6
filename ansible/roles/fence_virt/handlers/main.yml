---
# SPDX-License-Identifier: LGPL-2.1-or-later
# Unlike a reload that fails, this names the file and the line.
- name: Check the configuration
  ansible.builtin.command:
    argv: [fence-virtctl, check]
  changed_when: false
  listen: Reload the executor

- name: Restart the AMQP relay
  ansible.builtin.command:
    argv: [systemctl, try-restart, fence-virt-amqp.service] # noqa: command-instead-of-module
  changed_when: true
  when: __fence_virt_backend == 'amqp'

- name: Reload fence-virt-exec.service
  ansible.builtin.systemd:
    name: fence-virt-exec.service
    state: reloaded
  listen: Reload the executor
