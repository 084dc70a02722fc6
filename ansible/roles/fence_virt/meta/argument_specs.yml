---
# SPDX-License-Identifier: LGPL-2.1-or-later
argument_specs:
  main:
    short_description: Set up fencing on libvirt hosts and in their guests
    options:
      fence_virt_groups:
        description: The groups whose members may fence each other. Groups that are not listed are left alone.
        type: list
        elements: dict
        options:
          name:
            type: str
            required: true
          state:
            type: str
            choices: [present, absent]
          transport:
            description: Default is channel. The others use a key that is named after the group.
            type: str
            choices: [channel, tcp, multicast, vsock]
          members:
            type: list
            elements: dict
            options:
              domain:
                description: The name in libvirt.
                type: str
                required: true
              node:
                description: The name in the guests' cluster. Default is the domain's name.
                type: str
      fence_virt_hosts:
        description: The inventory names of all libvirt hosts. Default is the inventory group fence_virt_hosts.
        type: list
        elements: str
      fence_virt_node:
        description: The node name of this guest. Default is its inventory name.
        type: str
      fence_virt_backend:
        description: How the hosts are connected. With libvirt, the default, they are not.
        type: str
        choices: [libvirt, corosync, amqp]
      fence_virt_amqp:
        description: The broker, for the backend amqp.
        type: dict
        options:
          url:
            type: str
            required: true
          user:
            type: str
            required: true
          ca_file:
            description: The CA certificate of the broker, as a path on the control node. Default is the trust store of the hosts.
            type: path
      fence_virt_power:
        description:
          - The BMCs and PDUs of the hosts, at most two for each. Every host gets those of the others. Devices that are not listed are left alone.
          - Their passwords are in fence_virt_power_passwords, a dictionary by host and then by agent.
        type: list
        elements: dict
        options:
          host:
            description: The inventory name of the host that the device switches.
            type: str
            required: true
          node:
            description: The name of that host in corosync.conf. Default is its inventory name.
            type: str
          agent:
            description: The fence agent, such as fence_ipmilan or fence_redfish.
            type: str
            required: true
          options:
            description: The options of the agent, without the password.
            type: dict
          password_option:
            description: The option that gets the password, such as community. Default is password.
            type: str
          may_power_off:
            description: Whether the device may cut the power of a hung host, which stops all its guests. Default is false.
            type: bool
          probe:
            description: ADDRESS, ADDRESS:PORT or :PORT, where the kernel of that host answers. Default is its cluster addresses, port 22.
            type: str
          state:
            type: str
            choices: [present, absent]
      fence_virt_power_enable:
        description: A host whose disabled power devices are enabled again if they pass their check. Give it with -e, for one run.
        type: str
      fence_virt_power_packages:
        description: The packages that the agents need. Default is those for IPMI and Redfish.
        type: list
        elements: str
      fence_virt_package_dir:
        description: A directory of the control node with the packages. By default, they come from the repositories of each machine.
        type: str
      fence_virt_cockpit:
        description: Whether to install the Cockpit page on the hosts.
        type: bool
      fence_virt_manage_selinux:
        description: Whether to install the policy module on hosts that have SELinux. Default is true.
        type: bool
      fence_virt_timeout:
        description: Seconds to wait for the other hosts, and for the status to become ready.
        type: int
