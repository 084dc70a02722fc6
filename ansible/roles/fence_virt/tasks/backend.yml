---
# SPDX-License-Identifier: LGPL-2.1-or-later
- name: Write the settings
  ansible.builtin.template:
    src: settings.conf.j2
    dest: /etc/fence-virt/fence-virt.conf.d/ansible.conf
    mode: "0644"
  when: fence_virt_settings is defined

- name: Withdraw the declaration as the only host
  ansible.builtin.file:
    path: /etc/fence-virt/fence-virt.conf.d/only-host.conf
    state: absent
  when: not fence_virt_only_host | default(true) | bool

- name: Install the agents of the platforms
  ansible.builtin.package:
    name: "{{ fence_virt_delegate_packages }}"
  when: __fence_virt_backend == 'delegate'

- name: Configure the broker, the engine or the platforms
  vars:
    __fence_virt_file: "{{ 'manager' if __fence_virt_backend == 'ovirt' else __fence_virt_backend }}"
  when: __fence_virt_backend in ['amqp', 'ovirt', 'delegate']
  block:
    - name: Install the CA certificate
      ansible.builtin.copy:
        src: "{{ __fence_virt_server.ca_file }}"
        dest: /etc/fence-virt/{{ __fence_virt_file }}-ca.pem
        mode: "0644"
      when: __fence_virt_server.ca_file is defined

    - name: Write the file of the backend
      ansible.builtin.template:
        src: "{{ __fence_virt_file }}.conf.j2"
        dest: /etc/fence-virt/{{ __fence_virt_file }}.conf
        owner: root
        group: root
        mode: "0600"
      diff: false
      no_log: true

    - name: List the hosts
      ansible.builtin.template:
        src: hosts.conf.j2
        dest: /etc/fence-virt/fence-virt.conf.d/hosts.conf
        mode: "0644"
      when: __fence_virt_backend == 'amqp'

- name: Create or change the corosync cluster
  ansible.builtin.command:
    argv: >-
      {{ ['fence-virtctl', 'connect', '--json'] + __fence_virt_dry_run + fence_virt_connect
         + ['--remove'] | product(fence_virt_disconnect) | flatten }}
  register: __fence_virt_connected
  changed_when: __fence_virt_connected.rc == 0 and (__fence_virt_connected.stdout | from_json).changed
  check_mode: false
  when:
    - (fence_virt_connect + fence_virt_disconnect) | length > 0
    - inventory_hostname == fence_virt_hosts | select('in', ansible_play_batch) | first

# The start gate of a host that boots opens only through corosync.
- name: Start corosync at boot
  ansible.builtin.systemd:
    name: corosync.service
    enabled: true
  when: __fence_virt_backend == 'cluster' and not fence_virt_connect

- name: Enable the relay between the hosts
  ansible.builtin.systemd:
    name: fence-virt-{{ __fence_virt_backend }}.socket
    enabled: true
    state: started
  when: __fence_virt_has_peers and not fence_virt_connect

# No other host can rely on the start gate of one that has never met a peer. Any other is disconnected by a person; see status.yml.
- name: Make a single host of one that has never had a peer # noqa: command-instead-of-module
  ansible.builtin.shell: >-
    systemctl --quiet is-enabled fence-virt-cluster.socket && ! ls /var/lib/fence-virt/declaration.[0-9]* >/dev/null 2>&1 &&
    [ "$(grep -cs ring0_addr /etc/corosync/corosync.conf)" -lt 2 ] && [ ! -e /etc/corosync/corosync.conf.removed ] || exit 0;
    systemctl --quiet disable --now fence-virt-cluster.socket && echo disabled
  register: __fence_virt_separated
  changed_when: __fence_virt_separated.stdout == 'disabled'
  when: __fence_virt_backend == 'libvirt' and fence_virt_hosts | length == 1

- name: Compare the backend with its saved state
  ansible.builtin.command:
    argv: "{{ __fence_virt_backend_state + ['compare'] }}"
  register: __fence_virt_compared
  changed_when: false

# These are no handlers, because the failure of a handler cannot be rescued.
- name: Load the changed backend
  when: __fence_virt_compared.stdout | default('') | length > 0 or (__fence_virt_separated is changed and not ansible_check_mode)
  block:
    - name: Check the changed configuration
      ansible.builtin.command:
        argv: [fence-virtctl, check]
      changed_when: false

    - name: Restart the AMQP relay
      ansible.builtin.command:
        argv: [systemctl, try-restart, fence-virt-amqp.service] # noqa: command-instead-of-module
      changed_when: true
      when: __fence_virt_backend == 'amqp' and __fence_virt_compared.stdout is search('amqp|hosts')

    - name: Reload the executor for the changed backend
      ansible.builtin.systemd:
        name: fence-virt-exec.service
        state: reloaded

- name: Declare the only host
  ansible.builtin.command:
    argv: "{{ ['fence-virtctl', 'add', '--only-host', '--json'] + __fence_virt_dry_run }}"
  register: __fence_virt_declared
  changed_when: __fence_virt_declared.rc == 0 and (__fence_virt_declared.stdout | from_json).changed
  check_mode: false
  when: fence_virt_only_host | default(false) | bool
