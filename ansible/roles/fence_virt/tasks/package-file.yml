---
# SPDX-License-Identifier: LGPL-2.1-or-later
- name: Install one package file
  vars:
    fence_virt_files: "{{ query('ansible.builtin.fileglob', fence_virt_package_dir ~ '/' ~ fence_virt_package ~ fence_virt_package_suffix) }}"
    fence_virt_copy: /var/cache/{{ fence_virt_package }}{{ fence_virt_package_suffix[-4:] }}
  block:
    - name: Find the file of {{ fence_virt_package }}
      ansible.builtin.assert:
        that: fence_virt_files | length == 1
        fail_msg: "{{ fence_virt_package_dir }} must have one file of {{ fence_virt_package }}, but has {{ fence_virt_files | length }}."
        quiet: true

    - name: Copy {{ fence_virt_package }}
      ansible.builtin.copy:
        src: "{{ fence_virt_files[0] }}"
        dest: "{{ fence_virt_copy }}"
        mode: "0644"
      register: fence_virt_copied

    # Not the apt module, which refuses a file that replaces another package, as the agent does.
    - name: Install with apt-get {{ fence_virt_package }}
      ansible.builtin.command:
        argv: "{{ ['apt-get', 'install', '--yes', '--no-install-recommends', fence_virt_copy] + fence_virt_dry_run }}"
      environment:
        DEBIAN_FRONTEND: noninteractive
        LC_ALL: C
      register: fence_virt_apt
      changed_when: "'is already the newest version' not in fence_virt_apt.stdout"
      check_mode: false
      when: ansible_facts.os_family == 'Debian' and not (ansible_check_mode and fence_virt_copied is changed)

    - name: Install with dnf {{ fence_virt_package }}
      ansible.builtin.dnf:
        name: "{{ fence_virt_copy }}"
        disable_gpg_check: true # tools/package does not sign
      when: ansible_facts.os_family != 'Debian' and not (ansible_check_mode and fence_virt_copied is changed)
