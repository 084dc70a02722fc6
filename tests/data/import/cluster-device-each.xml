<?xml version="1.0" encoding="utf-8"?>
<cluster config_version="12" name="Cluster1">
  <clusternodes>
    <clusternode name="node1.example.com" nodeid="1">
      <fence><method name="FenceMethod"><device domain="node1" name="Fence1"/></method></fence>
    </clusternode>
    <clusternode name="node2.example.com" nodeid="2">
      <fence><method name="FenceMethod"><device domain="node2" name="Fence2"/></method></fence>
    </clusternode>
    <clusternode name="node3.example.com" nodeid="3">
      <fence><method name="FenceMethod"><device domain="node3" name="Fence3"/></method></fence>
    </clusternode>
  </clusternodes>
  <cman expected_votes="1"/>
  <fencedevices>
    <fencedevice agent="fence_xvm" name="Fence1"/>
    <fencedevice agent="fence_xvm" name="Fence2"/>
    <fencedevice agent="fence_xvm" name="Fence3"/>
  </fencedevices>
  <rm><service domain="Domain1" name="httpd" recovery="restart"/></rm>
</cluster>
