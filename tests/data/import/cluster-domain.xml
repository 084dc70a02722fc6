<?xml version="1.0"?>
<cluster name="test" config_version="1">
  <clusternodes>
    <clusternode name="node1" nodeid="1">
      <fence><method name="single"><device name="xvm" domain="node1-domain"/></method></fence>
    </clusternode>
    <clusternode name="node2" nodeid="2">
      <fence><method name="single"><device name="xvm" domain="node2-domain"/></method></fence>
    </clusternode>
  </clusternodes>
  <fencedevices>
    <fencedevice name="xvm" agent="fence_xvm"/>
  </fencedevices>
</cluster>
