<?xml version="1.0"?>
<cluster alias="rhel5" config_version="2" name="rhel5">
  <fence_daemon post_fail_delay="0" post_join_delay="3"/>
  <clusternodes>
    <clusternode name="rhel-5-cluster-1" nodeid="1" votes="1">
      <fence><method name="1"><device domain="fence-rhel-5-cluster-1" name="xvm1"/></method></fence>
    </clusternode>
    <clusternode name="rhel-5-cluster-2" nodeid="2" votes="1">
      <fence><method name="1"><device domain="fence-rhel-5-cluster-2" name="xvm1"/></method></fence>
    </clusternode>
  </clusternodes>
  <cman expected_votes="1" two_node="1"/>
  <fencedevices>
    <fencedevice agent="fence_xvm" name="xvm1" multicast_address="225.0.0.100" ipport="1229"
                 key_file="/etc/cluster/fence_xvm.key"/>
  </fencedevices>
  <rm/>
</cluster>
