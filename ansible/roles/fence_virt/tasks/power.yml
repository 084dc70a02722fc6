---
# SPDX-License-Identifier: LGPL-2.1-or-later
- name: Install the fence agents
  ansible.builtin.package:
    name: "{{ fence_virt_power_packages }}"
  when: __fence_virt_peer_devices | selectattr('is_present') | length > 0

# If one stays away, the set-up of its device says so.
- name: Wait for the other hosts
  ansible.builtin.command:
    argv: [fence-virtctl, host, --json]
  register: __fence_virt_peers
  until: >-
    ansible_check_mode or __fence_virt_peers.rc == 0 and __fence_virt_peer_devices | selectattr('is_present') | map(attribute='node')
    is subset((__fence_virt_peers.stdout | from_json).hosts | selectattr('state', 'eq', 'up') | map(attribute='name') | list)
  retries: "{{ (fence_virt_timeout / 2) | round(0, 'ceil') | int }}"
  delay: 2
  changed_when: false
  ignore_errors: true # noqa: ignore-errors
  check_mode: false

# A host may have only two devices, so the absent ones go first.
- name: Apply each power device
  ansible.builtin.include_tasks: power-device.yml
  loop: "{{ __fence_virt_peer_devices | sort(attribute='is_present') }}"
  loop_control:
    loop_var: __fence_virt_device
    label: "{{ __fence_virt_device.host }} {{ __fence_virt_device.agent }}"
