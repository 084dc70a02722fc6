---
# SPDX-License-Identifier: LGPL-2.1-or-later
- name: Remove groups
  ansible.builtin.command:
    argv: "{{ ['fence-virtctl', 'remove', '--json'] + __fence_virt_dry_run + ['--', item] }}"
  loop: "{{ __fence_virt_absent }}"
  register: __fence_virt_removed
  changed_when: __fence_virt_removed.rc == 0 and (__fence_virt_removed.stdout | from_json).changed
  check_mode: false

- name: Add groups, with their channels
  ansible.builtin.command:
    argv: >-
      {{ ['fence-virtctl', 'add', '--json', '--exact'] + __fence_virt_dry_run
         + ([] if item.transport == 'channel' else ['--no-channel'])
         + ([] if item.transport == 'channel' or ansible_check_mode and not __fence_virt_has_key else ['--key=' ~ item.name])
         + ['--', item.name] + item.words }}
  vars:
    __fence_virt_has_key: "{{ item.name in __fence_virt_held | default([]) }}"
  loop: "{{ __fence_virt_present }}"
  loop_control:
    label: "{{ item.name }}"
  register: __fence_virt_added
  changed_when: __fence_virt_added.rc == 0 and (__fence_virt_added.stdout | from_json).changed
  check_mode: false

- name: Enable the listeners that need a key
  ansible.builtin.systemd:
    name: fence-virt-listen@{{ item }}.socket
    enabled: true
    state: started
  loop: "{{ __fence_virt_listeners }}"
