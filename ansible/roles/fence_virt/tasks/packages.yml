---
# SPDX-License-Identifier: LGPL-2.1-or-later
# The RPM of the host requires the module wherever the policy is installed, even with SELinux disabled.
- name: Look for SELinux
  ansible.builtin.stat:
    path: "{{ '/sys/fs/selinux/enforce' if __fence_virt_is_debian else '/etc/selinux/targeted/policy' }}"
    get_checksum: false
  register: __fence_virt_selinux
  when: __fence_virt_is_host and fence_virt_manage_selinux | bool

- name: Install from the repositories
  ansible.builtin.package:
    name: "{{ __fence_virt_packages }}"
    allowerasing: "{{ true if __fence_virt_replaces_agent and ansible_facts.pkg_mgr in ['dnf', 'dnf5'] else omit }}"
  when: __fence_virt_packages | length > 0 and not fence_virt_package_dir

- name: Install from files
  ansible.builtin.include_tasks: package-files.yml
  when: __fence_virt_packages | length > 0 and fence_virt_package_dir | length > 0

- name: Look for fence-virtctl, which check mode does not install
  ansible.builtin.stat:
    path: /usr/sbin/fence-virtctl
    get_checksum: false
  register: __fence_virt_ctl
  when: ansible_check_mode
