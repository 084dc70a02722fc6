<cluster name="port test" config_version="6">
  <clusternodes>
    <clusternode name="node1" nodeid="1">
      <fence><method name="1"><device name="virt" port="guest1"/></method></fence>
    </clusternode>
    <clusternode name="node2" nodeid="2">
      <fence><method name="1"><device name="virt" port="guest2" delay="5"/></method></fence>
    </clusternode>
  </clusternodes>
  <fencedevices>
    <fencedevice name="virt" agent="fence_virt" ipaddr="192.168.122.1" ipport="1229" timeout="5"/>
  </fencedevices>
</cluster>
