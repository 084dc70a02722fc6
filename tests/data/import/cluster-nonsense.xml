<?xml version="1.0"?>
<cluster alias="cluster1" config_version="16" name="cluster1">
  <clusternodes>
    <clusternode name="node1.example.com" nodeid="1" votes="1">
      <fence><method name="1"><device domain="xm destroy node1.example.com" name="xen"/></method></fence>
    </clusternode>
    <clusternode name="node2.example.com" nodeid="2" votes="1">
      <fence>
        <method name="1"><device domain="node2" name="xen"/></method>
        <method name="2"><device name="ilo2"/></method>
      </fence>
    </clusternode>
    <clusternode name="node3.example.com" nodeid="3" votes="1">
      <fence><method name="1"><device name="xen"/></method></fence>
    </clusternode>
  </clusternodes>
  <fencedevices>
    <fencedevice agent="fence_xvm" name="xen"/>
    <fencedevice agent="fence_ilo" hostname="10.0.0.2" name="ilo2"/>
  </fencedevices>
</cluster>
