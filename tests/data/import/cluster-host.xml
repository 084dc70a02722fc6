<?xml version="1.0"?>
<cluster name="hosts" config_version="1">
  <fence_xvmd debug="10" port="1230" use_uuid="1" multicast_address="225.0.0.13" multicast_interface="xenbr1"
              auth="sha512" hash="sha1" uri="xen:///" key_file="/etc/cluster/hosts.key" log_facility="local4" log_level="7"/>
  <clusternodes><clusternode name="host1" nodeid="1"/></clusternodes>
</cluster>
