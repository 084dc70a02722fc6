---
# SPDX-License-Identifier: LGPL-2.1-or-later
- name: Verify and save, or remove, a device of {{ __fence_virt_device.host }}
  ansible.builtin.command:
    argv: "{{ ['fence-virtctl', 'host', __fence_virt_device.node, 'power', '--json'] + __fence_virt_dry_run + __fence_virt_device.words }}"
    stdin: "{{ fence_virt_power_passwords[__fence_virt_device.host][__fence_virt_device.agent] if __fence_virt_device.is_present else omit }}"
  register: __fence_virt_applied
  changed_when: >-
    __fence_virt_applied.rc == 0 and (__fence_virt_applied.stdout | from_json).changed or __fence_virt_applied.rc != 0 and ansible_check_mode
  failed_when: false
  check_mode: false
  no_log: true

# no_log hides the result, too. The output of fence-virtctl contains no password.
- name: Assert the device of {{ __fence_virt_device.host }}
  vars:
    __fence_virt_result: "{{ __fence_virt_applied.stdout | default('{}', true) | from_json }}"
  ansible.builtin.assert:
    that: __fence_virt_applied.rc == 0
    success_msg: "{{ [__fence_virt_device.agent] + __fence_virt_result.changes | default([]) + __fence_virt_result.warnings | default([]) }}"
    fail_msg: "{{ __fence_virt_device.agent }}: {{ __fence_virt_result.error.message | default(__fence_virt_applied.stderr) }}"
  # Check mode has not connected the hosts, nor installed the agents.
  ignore_errors: "{{ ansible_check_mode }}"
