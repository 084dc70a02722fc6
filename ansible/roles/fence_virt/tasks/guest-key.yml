---
# SPDX-License-Identifier: LGPL-2.1-or-later
- name: Take the key from a removed member
  ansible.builtin.file:
    path: /etc/cluster/fence_xvm.key
    state: absent
  when:
    - not __fence_virt_is_host and not __fence_virt_own and __fence_virt_key_sums is defined
    - __fence_virt_guest_key.stat.checksum | default('') in __fence_virt_key_sums

- name: Give a member its key
  when: __fence_virt_own_keys | length > 0
  block:
    - name: Create /etc/cluster
      ansible.builtin.file:
        path: /etc/cluster
        state: directory
        mode: "0755"

    # In check mode, a new key does not exist. Any other content reports the change.
    - name: Write the key
      ansible.builtin.copy:
        content: "{{ __fence_virt_own_secret | b64decode if __fence_virt_own_secret or not ansible_check_mode else 'new key' }}"
        dest: /etc/cluster/fence_xvm.key
        owner: root
        group: root
        mode: "0600"
        backup: true
      diff: false
      no_log: true
