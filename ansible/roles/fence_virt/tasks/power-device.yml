---
# SPDX-License-Identifier: LGPL-2.1-or-later
# Saving a device also enables one that was disabled, so an unchanged device is only verified.
- name: Set up one power device
  vars:
    __fence_virt_command: "{{ ['fence-virtctl', 'host', __fence_virt_device.node, 'power', '--json'] }}"
    __fence_virt_input: >-
      {{ fence_virt_power_passwords[__fence_virt_device.host][__fence_virt_device.agent] if __fence_virt_device.is_present else omit }}
    __fence_virt_state: >-
      {{ __fence_virt_peer_list | selectattr('name', 'eq', __fence_virt_device.node) | map(attribute='power_devices', default=[]) | flatten
         | selectattr('agent', 'eq', __fence_virt_device.agent) | map(attribute='state') | first | default('new') }}
    __fence_virt_enables: "{{ __fence_virt_state == 'disabled' and __fence_virt_device.host == fence_virt_power_enable }}"
    __fence_virt_may_save: >-
      {{ __fence_virt_enables or not __fence_virt_device.is_present
         or __fence_virt_device.node in __fence_virt_peer_list | map(attribute='name') and __fence_virt_state in ['new', 'working', 'failing'] }}
    __fence_virt_last: "{{ __fence_virt_saved if __fence_virt_saved.rc is defined else __fence_virt_tried }}"
    __fence_virt_differs: "{{ __fence_virt_tried.rc == 0 and (__fence_virt_enables or (__fence_virt_tried.stdout | from_json).changed) }}"
  block:
    - name: Verify a device of {{ __fence_virt_device.host }}
      ansible.builtin.command:
        argv: "{{ __fence_virt_command + ['--dry-run'] + __fence_virt_device.words }}"
        stdin: "{{ __fence_virt_input }}"
      register: __fence_virt_tried
      changed_when: ansible_check_mode and (__fence_virt_tried.rc != 0 or __fence_virt_differs and __fence_virt_may_save)
      failed_when: false
      check_mode: false
      no_log: true

    - name: Save or remove the device of {{ __fence_virt_device.host }}
      ansible.builtin.command:
        argv: "{{ __fence_virt_command + __fence_virt_device.words }}"
        stdin: "{{ __fence_virt_input }}"
      register: __fence_virt_saved
      changed_when: __fence_virt_saved.rc == 0
      failed_when: false
      no_log: true
      when: __fence_virt_differs and __fence_virt_may_save and not ansible_check_mode

    # no_log hides the result, too. The output of fence-virtctl contains no password.
    - name: Assert the device of {{ __fence_virt_device.host }}
      vars:
        __fence_virt_result: "{{ __fence_virt_last.stdout | default('{}', true) | from_json }}"
      ansible.builtin.assert:
        that: __fence_virt_last.rc == 0 and __fence_virt_may_save
        success_msg: "{{ [__fence_virt_device.agent] + __fence_virt_result.changes | default([]) + __fence_virt_result.warnings | default([]) }}"
        fail_msg: >-
          {{ __fence_virt_device.agent }}:
          {% if __fence_virt_state == 'disabled' and not __fence_virt_enables -%}
            The device said 'off' while {{ __fence_virt_device.host }} was up, and stays disabled. Correct its address or outlet, then run the
            playbook once with: -e {{ ('fence_virt_power_enable=' ~ __fence_virt_device.host) | quote }}
            A PDU, or a device that has failed its real test, needs fence-virtctl host NAME power --test-by-power-off instead.
          {%- elif __fence_virt_last.rc != 0 -%}
            {{ __fence_virt_result.error.message | default(__fence_virt_last.stderr) }}
          {%- else -%}
            The executor has not said whether the device is disabled. Run fence-virtctl doctor on {{ inventory_hostname }}, then this playbook again.
          {%- endif %}
      # Check mode has not connected the hosts, nor installed the agents.
      ignore_errors: "{{ ansible_check_mode }}"
