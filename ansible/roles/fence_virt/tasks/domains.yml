---
# SPDX-License-Identifier: LGPL-2.1-or-later
# Compares the members with the domains of all hosts, before anything changes. A host that cannot answer yet is judged later, by its status.
- name: Check the domains
  vars:
    __fence_virt_owners: >-
      {%- set owners = {} -%}
      {%- for result in __fence_virt_surveyed.results if result.rc | default(1) == 0 -%}
        {%- set absent = (result.stdout | from_json).absent | default(none) -%}
        {%- for domain in result.item.1.domains if absent is not none -%}
          {{- owners.setdefault(domain, {}).update({result.item.0: domain not in absent}) or '' -}}
        {%- endfor -%}
      {%- endfor -%}
      {{- owners -}}
    __fence_virt_unknown: >-
      {%- set domains = [] -%}
      {%- for domain, has in __fence_virt_owners.items() if fence_virt_hosts is subset(has | list) and has.values() is not any -%}
        {{- domains.append(domain) or '' -}}
      {%- endfor -%}
      {{- domains -}}
    # The members of this host that another host has, or has not denied having. Check mode has not installed the packages.
    __fence_virt_shared: >-
      {%- set shared = {} -%}
      {%- for domain in __fence_virt_present | map(attribute='domains') | flatten -%}
        {%- set has = __fence_virt_owners.get(domain, {}) -%}
        {%- set hosts = has | dict2items | selectattr('value') | map(attribute='key') | list
                        + ([] if ansible_check_mode else fence_virt_hosts | difference(has | list)) -%}
        {%- if inventory_hostname in hosts and hosts | length > 1 -%}
          {{- shared.update({domain: hosts | difference(has | list)}) or '' -}}
        {%- endif -%}
      {%- endfor -%}
      {{- shared -}}
  block:
    - name: Ask every host for its domains
      ansible.builtin.command:
        argv: "{{ ['fence-virtctl', 'add', '--json', '--dry-run', '--exact', '--exact-keys', '--no-channel', '--allow-absent', '--'] + item.1.words }}"
      delegate_to: "{{ item.0 }}"
      loop: "{{ fence_virt_hosts | difference(__fence_virt_unreachable) | product(__fence_virt_present) }}"
      loop_control:
        label: "{{ item.1.name }}"
      register: __fence_virt_surveyed
      run_once: true # noqa: run-once[task]
      changed_when: false
      failed_when: false
      check_mode: false
      when: fence_virt_settings.Libvirt.URI is undefined # the hosts may not have it yet

    - name: Refuse a member that no host has
      ansible.builtin.assert:
        that: __fence_virt_unknown | length == 0
        fail_msg: No host has the domain {{ __fence_virt_unknown | join(', ') }}. Correct its name, or define it.
        quiet: true

    # With OnlyHost=yes, a host confirms a stopped domain as off without knowing whether another host runs it.
    - name: Refuse OnlyHost for a member that several hosts may define
      when: __fence_virt_independent and __fence_virt_shared | length > 0
      block:
        - name: Look for OnlyHost in the files that the role does not replace
          ansible.builtin.find:
            paths: [/etc/fence-virt, /etc/fence-virt/fence-virt.conf.d]
            patterns: "*.conf"
            excludes: "{{ ['delegate.conf'] + (['ansible.conf'] if fence_virt_settings is defined else []) }}"
            contains: (?i)\s*OnlyHost\s*=\s*["']?(1|yes|true|on)\b
            file_type: file
          register: __fence_virt_only_host

        - name: Assert that OnlyHost is not set
          vars:
            __fence_virt_origins: >-
              {{ __fence_virt_only_host.files | map(attribute='path')
                 + (['fence_virt_settings'] if fence_virt_settings.Libvirt.OnlyHost | default(false) | bool else []) }}
            __fence_virt_silent: "{{ __fence_virt_shared.values() | flatten | unique }}"
          ansible.builtin.assert:
            that: __fence_virt_origins | length == 0
            fail_msg: >-
              Several hosts may define {{ __fence_virt_shared | join(', ') }}, so with OnlyHost a running guest could be confirmed as off.
              Remove OnlyHost from {{ __fence_virt_origins | join(' and ') }}; 'fence_virt_settings: {}' empties ansible.conf.
              {% if fence_virt_settings.Libvirt.URI is defined %}Or move the URI from fence_virt_settings to a file in fence-virt.conf.d,
              so that the role can compare the domains.
              {% elif __fence_virt_silent %}Or run the playbook on all hosts, when 'fence-virtctl' works on {{ __fence_virt_silent | join(', ') }}.
              {% else %}Or undefine the domain on the other hosts.{% endif %}
            quiet: true
