---
# SPDX-License-Identifier: LGPL-2.1-or-later
- name: List the keys
  ansible.builtin.command:
    argv: [fence-virtctl, key, list, --json]
  register: __fence_virt_listed
  changed_when: false
  check_mode: false

# add refuses an invalid configuration. Otherwise the groups are removed last; see remove-groups.yml.
- name: Check the configuration with the absent groups
  ansible.builtin.command:
    argv: [fence-virtctl, check]
  register: __fence_virt_checked
  changed_when: false
  failed_when: false
  check_mode: false
  when: __fence_virt_absent | length > 0

- name: Remove the absent groups that are invalid
  ansible.builtin.command:
    argv: "{{ ['fence-virtctl', 'remove', '--json'] + __fence_virt_dry_run + ['--', item] }}"
  loop: "{{ __fence_virt_absent }}"
  when: __fence_virt_checked.rc != 0 and '/groups.d/' ~ item ~ '.conf' in __fence_virt_checked.stdout ~ __fence_virt_checked.stderr
  changed_when: true
  check_mode: false

# Before add, which takes the address of the fence device from the listener.
- name: Enable the listeners that need a key
  ansible.builtin.systemd:
    name: fence-virt-listen@{{ item }}.socket
    enabled: true
    state: started
  loop: "{{ __fence_virt_listeners }}"

# A group that changes to channels keeps its key here; see retire.yml. Check mode has not created a new key.
- name: Add groups, with their channels
  ansible.builtin.command:
    argv: >-
      {{ ['fence-virtctl', 'add', '--json', '--exact'] + __fence_virt_dry_run + item.options
         + (['--key=' ~ item.name] if __fence_virt_gets_key else []) + ['--'] + item.words }}
  vars:
    __fence_virt_own_key: "{{ __fence_virt_host_keys | selectattr('name', 'eq', item.name) }}"
    __fence_virt_gets_key: >-
      {{ item.name in __fence_virt_own_key | map(attribute='groups') | flatten if item.transport == 'channel'
         else __fence_virt_own_key | length > 0 or not ansible_check_mode }}
  loop: "{{ __fence_virt_present }}"
  loop_control:
    label: "{{ item.name }}"
  register: __fence_virt_added
  changed_when: __fence_virt_added.rc == 0 and (__fence_virt_added.stdout | from_json).changed
  check_mode: false
