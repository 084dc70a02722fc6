---
# SPDX-License-Identifier: LGPL-2.1-or-later
# Only the executor can prove a login, or that the hosts reach each other. So a change of the backend is tried, and undone if it does not work.
# "fence-virtctl connect" proves its own steps, and says how to go on after a failure.
- name: Note the problems that the host has already
  ansible.builtin.command:
    argv: [fence-virtctl, status, --json]
  register: __fence_virt_before
  changed_when: false
  failed_when: false

- name: Save the state of the backend
  ansible.builtin.command:
    argv: "{{ __fence_virt_backend_state + ['save'] }}"
  changed_when: false

- name: Change the backend
  vars:
    __fence_virt_new_problems: >-
      {{ (__fence_virt_after.stdout | from_json).problems | default([]) | selectattr('id', 'in', __fence_virt_backend_problems)
         | rejectattr('id', 'in', (__fence_virt_before.stdout | from_json).problems | default([]) | map(attribute='id') | list) | list }}
  block:
    - name: Set up the backend
      ansible.builtin.import_tasks: backend.yml

    - name: Wait until the changed backend works
      ansible.builtin.command:
        argv: [fence-virtctl, status, --json, --timeout=20]
      register: __fence_virt_after
      until: __fence_virt_new_problems | length == 0
      retries: "{{ __fence_virt_retries }}"
      delay: 2
      changed_when: false
      failed_when: false
      ignore_errors: true # noqa: ignore-errors
      when: __fence_virt_compared.stdout | default('') | length > 0 and not fence_virt_connect

    - name: Assert that the changed backend works
      ansible.builtin.assert:
        that: __fence_virt_new_problems | length == 0
        fail_msg: "{{ __fence_virt_new_problems | map(attribute='summary') | zip(__fence_virt_new_problems | map(attribute='cure')) | flatten }}"
        quiet: true
      when: __fence_virt_after is not skipped
  rescue:
    - name: Put the backend back
      ansible.builtin.command:
        argv: "{{ __fence_virt_backend_state + ['restore'] }}"
      changed_when: true
      when: not fence_virt_connect and not fence_virt_disconnect

    - name: End the run of this host
      ansible.builtin.fail:
        msg: >-
          The task "{{ ansible_failed_task.name }}" has failed, as shown above.
          {{ '' if fence_virt_connect or fence_virt_disconnect else 'The host has its previous backend and settings again.' }}
  always:
    - name: Delete the saved state
      ansible.builtin.command:
        argv: "{{ __fence_virt_backend_state + ['drop'] }}"
      changed_when: false

- name: Load the keys before the groups refer to them
  ansible.builtin.meta: flush_handlers
