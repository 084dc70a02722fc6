---
# SPDX-License-Identifier: LGPL-2.1-or-later
- name: Verify and save, or remove, a device of {{ fence_virt_device.host }}
  ansible.builtin.command:
    argv: "{{ ['fence-virtctl', 'host', fence_virt_device.node, 'power', '--json'] + fence_virt_dry_run + fence_virt_device.words }}"
    stdin: "{{ fence_virt_power_passwords[fence_virt_device.host][fence_virt_device.agent] if fence_virt_device.is_present else omit }}"
  register: fence_virt_applied
  changed_when: >-
    fence_virt_applied.rc == 0 and (fence_virt_applied.stdout | from_json).changed or fence_virt_applied.rc != 0 and ansible_check_mode
  failed_when: false
  check_mode: false
  no_log: true

# no_log hides the result, too. The output of fence-virtctl contains no password.
- name: Assert the device of {{ fence_virt_device.host }}
  vars:
    fence_virt_result: "{{ fence_virt_applied.stdout | default('{}', true) | from_json }}"
  ansible.builtin.assert:
    that: fence_virt_applied.rc == 0
    success_msg: "{{ [fence_virt_device.agent] + fence_virt_result.changes | default([]) + fence_virt_result.warnings | default([]) }}"
    fail_msg: "{{ fence_virt_device.agent }}: {{ fence_virt_result.error.message | default(fence_virt_applied.stderr) }}"
  # Check mode has not connected the hosts, nor installed the agents.
  ignore_errors: "{{ ansible_check_mode }}"
