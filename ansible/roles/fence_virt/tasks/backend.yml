---
# SPDX-License-Identifier: LGPL-2.1-or-later
- name: Configure the broker
  when: fence_virt_backend == 'amqp'
  block:
    - name: Install the CA certificate of the broker
      ansible.builtin.copy:
        src: "{{ fence_virt_amqp.ca_file }}"
        dest: /etc/fence-virt/amqp-ca.pem
        mode: "0644"
      notify: Restart the AMQP transport
      when: fence_virt_amqp.ca_file is defined

    - name: Write amqp.conf
      ansible.builtin.template:
        src: amqp.conf.j2
        dest: /etc/fence-virt/amqp.conf
        owner: root
        group: root
        mode: "0600"
      diff: false
      no_log: true
      notify: [Restart the AMQP transport, Reload the executor]

    - name: List the hosts
      ansible.builtin.template:
        src: hosts.conf.j2
        dest: /etc/fence-virt/fence-virt.conf.d/hosts.conf
        mode: "0644"
      notify: [Restart the AMQP transport, Reload the executor]

# The start gate of a host that boots opens only through corosync.
- name: Start corosync at boot
  ansible.builtin.systemd:
    name: corosync.service
    enabled: true
  when: fence_virt_backend == 'corosync'

- name: Enable the transport between the hosts
  ansible.builtin.systemd:
    name: fence-virt-{{ 'cluster' if fence_virt_backend == 'corosync' else 'amqp' }}.socket
    enabled: true
    state: started
  when: fence_virt_backend != 'libvirt'

- name: Load the keys and the backend before the groups refer to them
  ansible.builtin.meta: flush_handlers
