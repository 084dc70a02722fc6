---
# SPDX-License-Identifier: LGPL-2.1-or-later
- name: Install one package file
  vars:
    __fence_virt_files: "{{ query('ansible.builtin.fileglob', fence_virt_package_dir ~ '/' ~ __fence_virt_package ~ __fence_virt_package_suffix) }}"
    __fence_virt_copy: /var/cache/{{ __fence_virt_package }}{{ __fence_virt_package_suffix[-4:] }}
  block:
    - name: Find the file of {{ __fence_virt_package }}
      ansible.builtin.assert:
        that: __fence_virt_files | length == 1
        fail_msg: "{{ fence_virt_package_dir }} must have one file of {{ __fence_virt_package }}, but has {{ __fence_virt_files | length }}."
        quiet: true

    - name: Copy {{ __fence_virt_package }}
      ansible.builtin.copy:
        src: "{{ __fence_virt_files[0] }}"
        dest: "{{ __fence_virt_copy }}"
        mode: "0644"
      register: __fence_virt_copied

    # Not the apt module, which refuses a file that replaces another package, as the agent does.
    - name: Install with apt-get {{ __fence_virt_package }}
      ansible.builtin.command:
        argv: "{{ ['apt-get', 'install', '--yes', '--no-install-recommends', __fence_virt_copy] + __fence_virt_dry_run }}"
      environment:
        DEBIAN_FRONTEND: noninteractive
        LC_ALL: C
      register: __fence_virt_apt
      changed_when: "'is already the newest version' not in __fence_virt_apt.stdout"
      check_mode: false
      when: ansible_facts.os_family == 'Debian' and not (ansible_check_mode and __fence_virt_copied is changed)

    - name: Install with dnf {{ __fence_virt_package }}
      ansible.builtin.dnf:
        name: "{{ __fence_virt_copy }}"
        disable_gpg_check: true # tools/package does not sign
      when: ansible_facts.os_family != 'Debian' and not (ansible_check_mode and __fence_virt_copied is changed)
