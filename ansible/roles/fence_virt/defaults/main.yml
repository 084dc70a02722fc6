---
# SPDX-License-Identifier: LGPL-2.1-or-later
# meta/argument_specs.yml describes the variables.
fence_virt_groups: []
fence_virt_hosts: "{{ groups.fence_virt_hosts | default([]) }}"
fence_virt_node: "{{ inventory_hostname }}"
fence_virt_addresses: {}
fence_virt_backend: libvirt
fence_virt_connect: []
fence_virt_delegate: []
fence_virt_disconnect: []
fence_virt_delegate_packages: >-
  {{ ['fence-agents'] if ansible_facts.os_family | default('') == 'Debian'
     else fence_virt_delegate | map(attribute='agent', default='') | map('replace', 'fence_', 'fence-agents-') | map('replace', '_', '-') }}
fence_virt_power: []
fence_virt_power_enable: ""
fence_virt_power_packages: >-
  {{ ['curl', 'fence-agents', 'ipmitool'] if ansible_facts.os_family | default('') == 'Debian'
     else ['fence-agents-ipmilan', 'fence-agents-redfish'] }}
fence_virt_package_dir: ""
fence_virt_cockpit: false
fence_virt_manage_firewall: false
fence_virt_firewall_zone: ""
fence_virt_manage_selinux: true
fence_virt_timeout: 60
