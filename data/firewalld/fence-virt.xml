<?xml version="1.0" encoding="utf-8"?>
<!-- SPDX-License-Identifier: LGPL-2.1-or-later -->
<service>
  <short>fence-virt</short>
  <description>Fence requests from virtual machines over TCP and multicast. After a multicast request, the host connects back to the guest on 1229/tcp.</description>
  <port protocol="tcp" port="1229"/>
  <port protocol="udp" port="1229"/>
</service>
