<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="other"><nvpair id="p1" name="cluster-name" value="ignored"/></cluster_property_set>
      <cluster_property_set id="cib-bootstrap-options"><nvpair id="p2" name="cluster-name" value="prod"/></cluster_property_set>
    </crm_config>
    <nodes>
      <node id="10" uname="node10"><instance_attributes id="n10"><nvpair id="n10-a" name="likes-db1" value="70"/></instance_attributes></node>
      <node id="2" uname="node2"><instance_attributes id="n2"><nvpair id="n2-a" name="likes-db1" value="5"/><nvpair id="n2-s" name="standby" value="on"/></instance_attributes></node>
      <node id="1" uname="node1"/>
    </nodes>
    <resources>
      <template id="vm" class="ocf" provider="heartbeat" type="VirtualDomain">
        <instance_attributes id="t-a"><nvpair id="t-c" name="config" value="/overridden.xml"/></instance_attributes>
        <operations><op id="t-stop" name="stop" interval="0" timeout="PT10M"/></operations>
      </template>
      <primitive id="vm-db1" template="vm">
        <instance_attributes id="a1"><nvpair id="a1-c" name="config" value="/etc/libvirt/qemu/db1.xml"/></instance_attributes>
        <meta_attributes id="m1"><nvpair id="m1-r" name="remote-node" value="guest1"/></meta_attributes>
      </primitive>
      <group id="stopped">
        <meta_attributes id="g-m"><nvpair id="g-r" name="target-role" value="Stopped"/><nvpair id="g-i" name="is-managed" value="false"/></meta_attributes>
        <primitive id="vm-db2" template="vm">
          <instance_attributes id="a2"><nvpair id="a2-c" name="config" value="/etc/libvirt/qemu/db2.xml"/></instance_attributes>
          <meta_attributes id-ref="m3"/>
          <operations><op id="o2" name="stop" interval="0" timeout="7min"/></operations>
        </primitive>
      </group>
      <primitive id="vm-app" class="ocf" provider="heartbeat" type="VirtualDomain">
        <instance_attributes id="a3-old" score="2">
          <rule id="a3-r" score="0"><date_expression id="a3-d" operation="lt" end="2001-01-01"/></rule>
          <nvpair id="a3-o" name="config" value="/expired.xml"/>
        </instance_attributes>
        <instance_attributes id="a3" score="1"><nvpair id="a3-c" name="config" value="/etc/libvirt/qemu/app.xml"/></instance_attributes>
        <meta_attributes id="m3"><nvpair id="m3-t" name="migration-threshold" value="2"/></meta_attributes>
      </primitive>
      <primitive id="far" class="ocf" provider="pacemaker" type="remote"/>
    </resources>
    <constraints>
      <rsc_location id="by-pattern" rsc-pattern="^vm-(db.)$">
        <rule id="l1" score-attribute="likes-%1"><expression id="l1-e" attribute="likes-%1" operation="defined"/></rule>
      </rsc_location>
      <rsc_location id="by-tag" rsc="tagged">
        <rule id="l2" score="-INFINITY"><expression id="l2-e" attribute="pingd" operation="lt" type="number" value="1"/><expression id="l2-f" attribute="pingd" operation="defined"/></rule>
      </rsc_location>
      <rsc_colocation id="by-template" rsc="vm-app" with-rsc="vm" score="-INFINITY"/>
    </constraints>
    <tags><tag id="tagged"><obj_ref id="stopped"/><obj_ref id="vm-app"/></tag></tags>
    <rsc_defaults>
      <meta_attributes id="d">
        <rule id="d-r" score="0"><rsc_expression id="d-e" class="ocf" provider="heartbeat" type="VirtualDomain"/></rule>
        <nvpair id="d-m" name="allow-migrate" value="true"/>
      </meta_attributes>
    </rsc_defaults>
    <op_defaults>
      <meta_attributes id="od">
        <rule id="od-r" score="0"><op_expression id="od-e" name="start"/></rule>
        <nvpair id="od-t" name="timeout" value="900"/>
      </meta_attributes>
    </op_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1"><instance_attributes id="s1"><nvpair id="s1-p" name="pingd" value="0"/></instance_attributes></transient_attributes>
    </node_state>
  </status>
</cib>
