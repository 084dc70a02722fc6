---
# SPDX-License-Identifier: LGPL-2.1-or-later
# Unlike a reload that fails, this names the file and the line.
- name: Check the configuration
  ansible.builtin.command:
    argv: [fence-virtctl, check]
  changed_when: false
  listen: Reload the executor

- name: Reload fence-virt-exec.service
  ansible.builtin.systemd:
    name: fence-virt-exec.service
    state: reloaded
  listen: Reload the executor
