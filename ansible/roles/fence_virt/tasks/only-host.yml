---
# SPDX-License-Identifier: LGPL-2.1-or-later
# With OnlyHost=yes, a host confirms any stopped domain as off, whether or not another host runs it. That no other host ever will cannot be
# verified, so the setting is refused wherever there is another host. The hosts outside the play count too: their devices are returned.
- name: Look for OnlyHost in the files that the role does not replace
  ansible.builtin.find:
    paths: [/etc/fence-virt, /etc/fence-virt/fence-virt.conf.d]
    patterns: "*.conf"
    excludes: "{{ ['delegate.conf'] + (['ansible.conf'] if fence_virt_settings is defined and item == inventory_hostname else []) }}"
    contains: (?i)\s*OnlyHost\s*=\s*["']?(1|yes|true|on)\b
    file_type: file
  delegate_to: "{{ item }}"
  loop: >-
    {{ fence_virt_hosts | difference(ansible_play_batch) | difference(__fence_virt_unreachable)
       + ([inventory_hostname] if __fence_virt_is_host else []) }}
  register: __fence_virt_only_host

- name: Assert that OnlyHost is not set
  vars:
    __fence_virt_origins: >-
      {%- set origins = ['fence_virt_settings'] if fence_virt_settings.Libvirt.OnlyHost | default(false) | bool else [] -%}
      {%- for result in __fence_virt_only_host.results -%}
        {%- for file in result.files -%}
          {{- origins.append(result.item ~ ':' ~ file.path) or '' -}}
        {%- endfor -%}
      {%- endfor -%}
      {{- origins -}}
  ansible.builtin.assert:
    that: __fence_virt_origins | length == 0
    fail_msg: >-
      With OnlyHost, a guest that runs on another host could be confirmed as off. Remove it from {{ __fence_virt_origins | join(' and ') }}.
      After editing a file, reload fence-virt-exec there; 'fence_virt_settings: {}' empties ansible.conf. For shared disks, connect the hosts.
    quiet: true
  any_errors_fatal: true
