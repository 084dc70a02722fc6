<cluster name="hosts" config_version="1"><fence_xvmd/></cluster>
