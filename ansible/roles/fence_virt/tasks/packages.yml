---
# SPDX-License-Identifier: LGPL-2.1-or-later
- name: Install from the repositories
  ansible.builtin.package:
    name: "{{ __fence_virt_packages }}"
  when: not fence_virt_package_dir

- name: Install from files
  ansible.builtin.include_tasks: package-file.yml
  loop: "{{ __fence_virt_packages }}"
  loop_control:
    loop_var: __fence_virt_package
  when: fence_virt_package_dir | length > 0

- name: Look for fence-virtctl, which check mode does not install
  ansible.builtin.stat:
    path: /usr/sbin/fence-virtctl
    get_checksum: false
  register: __fence_virt_ctl

- name: Remember whether it can be run
  ansible.builtin.set_fact:
    __fence_virt_installed: "{{ __fence_virt_ctl.stat.exists or not ansible_check_mode }}"
