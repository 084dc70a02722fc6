<cluster name="c" config_version="1">
  <clusternodes><clusternode name="a"><fence><method name="1"><device name="ilo"/></method></fence></clusternode></clusternodes>
  <fencedevices><fencedevice agent="fence_ilo" name="ilo"/></fencedevices>
</cluster>
