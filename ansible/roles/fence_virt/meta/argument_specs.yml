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
            description: The name of the group, and of its key.
            type: str
            required: true
          state:
            description: Default is present.
            type: str
            choices: [present, absent]
          transport:
            description: Default is channel. The others use a key that is named after the group.
            type: str
            choices: [channel, tcp, multicast, vsock]
          other_keys:
            description:
              - Further keys that the hosts have and that may fence the members, such as fence_xvm on an imported host.
              - If it is set, even to an empty list, the group loses the keys that it does not name. By default, those stay.
            type: list
            elements: str
          members:
            description: The domains of the group. Others are removed from it.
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
      fence_virt_addresses:
        description: By host, the address at which the guests reach it over TCP. Default is the one that "fence-virtctl add" prints.
        type: dict
      fence_virt_backend:
        description:
          - What executes the requests; see Backend= in fence-virt.conf(5). With libvirt, the default, the hosts are independent.
          - corosync and cluster mean the same.
        type: str
        choices: [libvirt, corosync, cluster, amqp, ovirt, delegate]
      fence_virt_connect:
        description:
          - The arguments [USER@]HOST[=ADDRESS] of "fence-virtctl connect", which creates the corosync cluster, and changes its hosts.
          - It needs ssh from the first host to the others. By default, the hosts must be a cluster already.
        type: list
        elements: str
      fence_virt_disconnect:
        description: The former hosts that "fence-virtctl connect --remove" takes out of the corosync cluster.
        type: list
        elements: str
      fence_virt_amqp:
        description: The broker, for the backend amqp.
        type: dict
        options:
          url:
            description: Url= of fenced-amqp(8).
            type: str
            required: true
          user:
            description: The user name at the broker.
            type: str
            required: true
          ca_file:
            description: The CA certificate of the broker, as a path on the control node. Default is the trust store of the hosts.
            type: path
      fence_virt_amqp_password:
        description: The password at the broker.
        type: str
      fence_virt_ovirt:
        description: The engine, for the backend ovirt. See fenced-manager(8).
        type: dict
        options:
          url:
            description: The HTTPS address. Default is the one that a hosted-engine host knows.
            type: str
          user:
            description: The user with its profile, such as fence@internal.
            type: str
            required: true
          ca_file:
            description: The CA certificate of the engine, as a path on the control node. Default is that of vdsm, or the trust store.
            type: path
          filter:
            description: False for a user with an administrator's role. Default is true.
            type: bool
          group_users:
            description: Users that execute the requests of one group each.
            type: list
            elements: dict
            options:
              group:
                description: The name of the group.
                type: str
                required: true
              user:
                description: The user with its profile.
                type: str
                required: true
              password:
                description: The password of that user.
                type: str
                required: true
      fence_virt_ovirt_password:
        description: The password at the engine.
        type: str
      fence_virt_delegate:
        description: The platforms, for the backend delegate. See fenced-delegate(8).
        type: list
        elements: dict
        options:
          agent:
            description: The fence agent, such as fence_pve.
            type: str
            required: true
          options:
            description: The options of the agent, with the password.
            type: dict
          domains:
            description: For each domain, the agent's identifier of the machine.
            type: dict
            required: true
          only_host:
            description: OnlyHost= of delegate.conf. Default is false.
            type: bool
          trust_off:
            description: TrustOff= of delegate.conf. Default is false.
            type: bool
      fence_virt_delegate_packages:
        description: The packages that these agents need. Default is fence-agents on Debian, and elsewhere those named after the agents.
        type: list
        elements: str
      fence_virt_only_host:
        description:
          - True declares that no other host ever runs the guests of this one, as OnlyHost= of fence-virt.conf(5).
          - Guests that boot from shared storage need it on a single host.
          - If another host does run such a guest, it is reported as fenced while it runs. So the role refuses true with several hosts.
          - False removes the declaration. If the variable is not set, the host keeps what it has.
        type: bool
      fence_virt_settings:
        description:
          - Settings of fence-virt.conf(5), by section and then by name. A value is a string, a number, a boolean or a list of words.
          - They replace those of the previous run. If the variable is not set, those stay.
        type: dict
      fence_virt_power:
        description: The BMCs and PDUs, at most two for each host. Every host gets those of the others. Devices that are not listed are left alone.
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
            description: Default is present.
            type: str
            choices: [present, absent]
      fence_virt_power_passwords:
        description: The passwords of the power devices, by host and then by agent.
        type: dict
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
      fence_virt_manage_firewall:
        description: Whether to open the ports of the transports and of corosync, where firewalld runs. None is closed. Default is false.
        type: bool
      fence_virt_firewall_zone:
        description: The zone between this machine and the guests, such as libvirt. Default is the default zone, which corosync always uses.
        type: str
      fence_virt_manage_selinux:
        description: Whether to install the policy module on hosts that have SELinux. Default is true.
        type: bool
      fence_virt_timeout:
        description: Seconds to wait for the other hosts, and for the status to become ready.
        type: int
