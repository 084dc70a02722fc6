---
# SPDX-License-Identifier: LGPL-2.1-or-later
# The checksums are SHA-1, here and in key.yml, because find offers no other.
- name: Look at the key of the guest
  ansible.builtin.stat:
    path: /etc/cluster/fence_xvm.key
  register: __fence_virt_guest_key
  no_log: true
  when: __fence_virt_key_sums is defined

- name: Take the key from a removed member
  ansible.builtin.file:
    path: /etc/cluster/fence_xvm.key
    state: absent
  when:
    - not __fence_virt_is_host and not __fence_virt_own
    - __fence_virt_guest_key.stat.checksum | default('') in __fence_virt_key_sums | default([])

- name: Give a member its key
  when: __fence_virt_own_keys | length > 0
  block:
    - name: List the groups and keys of a host
      ansible.builtin.find:
        paths: [/etc/fence-virt/groups.d, /etc/fence-virt/keys]
        get_checksum: true
      delegate_to: "{{ fence_virt_hosts | first }}"
      register: __fence_virt_host_files
      no_log: true

    - name: Keep the key of a group that is not listed
      vars:
        __fence_virt_sums: "{{ __fence_virt_host_files.files | items2dict(key_name='path', value_name='checksum') }}"
        __fence_virt_served: >-
          {%- set names = [] -%}
          {%- for path, sum in __fence_virt_sums.items() if sum == __fence_virt_guest_key.stat.checksum | default('') -%}
            {%- set name = path | basename | splitext | first -%}
            {{- names.extend([name] if '/etc/fence-virt/groups.d/' ~ name ~ '.conf' in __fence_virt_sums else []) or '' -}}
          {%- endfor -%}
          {{- names | difference(fence_virt_groups | map(attribute='name') | map('string')) -}}
      ansible.builtin.assert:
        that: __fence_virt_served | length == 0
        fail_msg: >-
          This guest has the key of the group {{ __fence_virt_served | join(', ') }}, which is not listed, and can have only one key. If it is to
          leave that group, list the group without it, or as absent.
        quiet: true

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
