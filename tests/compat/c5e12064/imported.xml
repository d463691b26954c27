<?xml version="1.0" encoding="UTF-8"?>
<configuration version="1">
  <origin manager="pacemaker">
    <node name="node1"/>
    <resource name="vm-web"/>
  </origin>
  <witness device="/dev/mapper/compat-witness"/>
</configuration>
