<?xml version="1.0" encoding="UTF-8"?>
<configuration version="1">
  <fences>
    <fence name="sbd" agent="fence_sbd">
      <node name="node1"/>
      <parameter name="host" value="node1"/>
    </fence>
  </fences>
</configuration>
