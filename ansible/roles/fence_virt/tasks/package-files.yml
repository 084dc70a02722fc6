---
# SPDX-License-Identifier: LGPL-2.1-or-later
# The packages require each other's version, so they are installed in one transaction.
- name: Install the package files
  vars:
    __fence_virt_pattern: "{{ '_*.deb' if __fence_virt_is_debian else '-[0-9]*.rpm' }}"
    __fence_virt_files: >-
      {{ query('ansible.builtin.fileglob', fence_virt_package_dir ~ '/' ~ item ~ __fence_virt_pattern) | reject('search', '[.]src[.]rpm$') }}
    __fence_virt_copies: "{{ ['/var/cache/'] | product(__fence_virt_packages, [__fence_virt_pattern[-4:]]) | map('join') }}"
  block:
    - name: Find the package files
      ansible.builtin.assert:
        that: __fence_virt_files | length == 1
        fail_msg: "{{ fence_virt_package_dir }} must have one file of {{ item }}, but has {{ __fence_virt_files | length }}."
        quiet: true
      loop: "{{ __fence_virt_packages }}"

    - name: Copy the package files
      ansible.builtin.copy:
        src: "{{ __fence_virt_files[0] }}"
        dest: /var/cache/{{ item }}{{ __fence_virt_pattern[-4:] }}
        mode: "0644"
      loop: "{{ __fence_virt_packages }}"
      register: __fence_virt_copied

    # Not the apt module, which refuses a file that replaces another package, as the agent does.
    - name: Install with apt-get
      ansible.builtin.command:
        argv: "{{ ['apt-get', 'install', '--yes', '--no-install-recommends'] + __fence_virt_copies + __fence_virt_dry_run }}"
      environment:
        DEBIAN_FRONTEND: noninteractive
        LC_ALL: C
      register: __fence_virt_apt
      changed_when: __fence_virt_apt.stdout.count('is already the newest version') < __fence_virt_copies | length
      check_mode: false
      when: __fence_virt_is_debian and not (ansible_check_mode and __fence_virt_copied is changed)

    - name: Install with dnf
      ansible.builtin.dnf:
        name: "{{ __fence_virt_copies }}"
        allowerasing: "{{ __fence_virt_replaces_agent }}"
        disable_gpg_check: true # tools/package does not sign
      when: not __fence_virt_is_debian and not (ansible_check_mode and __fence_virt_copied is changed)
