---
# SPDX-License-Identifier: LGPL-2.1-or-later
- name: Wait until every member can be fenced
  ansible.builtin.command:
    argv: [fence-virtctl, status, --json]
  register: __fence_virt_status
  until: __fence_virt_status.rc == 0 or ansible_check_mode
  retries: "{{ __fence_virt_retries }}"
  delay: 2
  changed_when: false
  failed_when: false
  check_mode: false
  when: __fence_virt_present | length > 0

- name: Assert the status
  vars:
    __fence_virt_result: "{{ __fence_virt_status.stdout | from_json }}"
  ansible.builtin.assert:
    that: __fence_virt_status.rc == 0
    success_msg: "{{ [__fence_virt_result.summary | default('')] + __fence_virt_added.results | map(attribute='stdout') | map('from_json')
      | map(attribute='next.pcs') }}"
    fail_msg: >-
      {%- set lines = [__fence_virt_result.summary | default(__fence_virt_status.stderr)] -%}
      {%- for problem in __fence_virt_result.problems | default([]) -%}
        {{- lines.extend([problem.summary, '  cause: ' ~ problem.cause, '  cure: ' ~ problem.cure] + problem.commands) or '' -}}
      {%- endfor -%}
      {{- lines -}}
  # What check mode has not done yet cannot be held against the host.
  ignore_errors: "{{ ansible_check_mode }}"
  when: __fence_virt_present | length > 0
