<cluster name="mixed" config_version="3">
  <clusternodes>
    <clusternode name="node1">
      <fence><method name="1"><device name="host1" domain="web1" timeout="10"/></method></fence>
    </clusternode>
    <clusternode name="node2">
      <fence>
        <method name="1"><device name="host2" domain="web2" ipport="1231"/></method>
        <method name="2"><device name="direct" port="web2"/></method>
        <method name="3"><device name="switch" port="7"/><device name="gone" port="8"/></method>
      </fence>
    </clusternode>
  </clusternodes>
  <fencedevices>
    <fencedevice name="host1" agent="fence_xvm" multicast_address="225.0.1.12" key_file="/etc/cluster/host1.key"/>
    <fencedevice name="host2" agent="fence_xvm" multicast_address="225.0.2.12" key_file="/etc/cluster/host2.key" ipport="1230"/>
    <fencedevice name="direct" agent="fence_virt" serial_device="/dev/ttyS1" serial_params="9600,8N1"/>
    <fencedevice name="spare" agent="fence_xvm"/>
    <fencedevice name="switch" agent="fence_apc" ipaddr="192.0.2.7" passwd="apc"/>
  </fencedevices>
</cluster>
