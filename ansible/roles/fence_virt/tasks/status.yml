---
# SPDX-License-Identifier: LGPL-2.1-or-later
- name: Wait until every member can be fenced
  ansible.builtin.command:
    argv: [fence-virtctl, status, --json]
  register: fence_virt_status
  until: fence_virt_status.rc == 0 or ansible_check_mode
  retries: "{{ (fence_virt_timeout / 2) | round(0, 'ceil') | int }}"
  delay: 2
  changed_when: false
  failed_when: false
  check_mode: false
  when: fence_virt_present | length > 0

- name: Assert the status
  vars:
    fence_virt_result: "{{ fence_virt_status.stdout | from_json }}"
  ansible.builtin.assert:
    that: fence_virt_status.rc == 0
    success_msg: "{{ [fence_virt_result.summary | default('')] + fence_virt_added.results | map(attribute='stdout') | map('from_json')
      | map(attribute='next.pcs') }}"
    fail_msg: >-
      {%- set lines = [fence_virt_result.summary | default(fence_virt_status.stderr)] -%}
      {%- for problem in fence_virt_result.problems | default([]) -%}
        {{- lines.extend([problem.summary, '  cause: ' ~ problem.cause, '  cure: ' ~ problem.cure] + problem.commands) or '' -}}
      {%- endfor -%}
      {{- lines -}}
  # What check mode has not done yet cannot be held against the host.
  ignore_errors: "{{ ansible_check_mode }}"
  when: fence_virt_present | length > 0
