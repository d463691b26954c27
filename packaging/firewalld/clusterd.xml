<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>clusterd</short>
  <description>Traffic between the nodes of a clusterd cluster: corosync, VM consoles, libvirt over TLS and live migration. Allow it from cluster nodes only.</description>
  <port protocol="udp" port="5405-5412"/>
  <port protocol="tcp" port="5413"/>
  <port protocol="tcp" port="16514"/>
  <port protocol="tcp" port="49152-49215"/>
</service>
