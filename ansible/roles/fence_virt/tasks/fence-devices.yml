---
# SPDX-License-Identifier: LGPL-2.1-or-later
# ha_cluster deletes the resources that it is not given, so the variables are set only if they are complete.
- name: Return the fence devices
  vars:
    __fence_virt_mine: "{{ __fence_virt_present if __fence_virt_is_host else __fence_virt_own }}"
    # Over TCP, each host is a device, so that the loss of one does not end fencing. Otherwise one answer is enough.
    __fence_virt_missing: >-
      {%- set pairs = [] -%}
      {%- for group in __fence_virt_mine -%}
        {%- set silent = fence_virt_hosts | difference(__fence_virt_answers | map(attribute='host')) -%}
        {%- for host in silent if group.transport == 'tcp' or silent | length == fence_virt_hosts | length and host == fence_virt_hosts[0] -%}
          {{- pairs.append({'host': host, 'group': group}) or '' -}}
        {%- endfor -%}
      {%- endfor -%}
      {{- pairs -}}
    __fence_virt_all_answers: >-
      {%- set answers = [] + __fence_virt_answers -%}
      {%- for result in __fence_virt_asked.results if result.rc | default(1) == 0 -%}
        {{- answers.append(result.stdout | from_json | combine({'host': result.item.host, 'group': result.item.group.name})) or '' -}}
      {%- endfor -%}
      {{- answers -}}
    __fence_virt_resources: "{{ lookup('ansible.builtin.template', 'fence-devices.json.j2', convert_data=false) | from_json }}"
  block:
    - name: Ask the hosts that are not in the play
      ansible.builtin.command:
        argv: >-
          {{ ['fence-virtctl', 'add', '--json', '--exact', '--dry-run'] + item.group.options
             + ([] if item.group.transport == 'channel' else ['--key=' ~ item.group.name]) + ['--', item.group.name] + item.group.words }}
      delegate_to: "{{ item.host }}"
      loop: "{{ __fence_virt_missing }}"
      loop_control:
        label: "{{ item.group.name }}"
      register: __fence_virt_asked
      changed_when: false
      failed_when: false
      ignore_unreachable: true
      check_mode: false

    - name: Set the variables for ha_cluster
      ansible.builtin.set_fact:
        fence_virt_stonith_resources: "{{ __fence_virt_resources | map(attribute='resource') }}"
        fence_virt_cluster_properties: "{{ [{'attrs': [{'name': 'stonith-max-attempts', 'value': 'INFINITY'}]}] if __fence_virt_retry else [] }}"
        __fence_virt_report: >-
          {{ __fence_virt_all_answers | selectattr('changed') | map(attribute='warnings') | flatten
             + (['On one node of each cluster, create the fence devices:'] + __fence_virt_resources | map(attribute='create') + __fence_virt_retry
                + ['Or, if they exist:'] + __fence_virt_resources | map(attribute='change') if __fence_virt_resources else []) }}
      vars:
        __fence_virt_retry: "{{ __fence_virt_all_answers | map(attribute='next') | map(attribute='pcs_property', default='') | select | unique }}"
      when: __fence_virt_asked.results | map(attribute='rc', default=1) | select | length == 0
