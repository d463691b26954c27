<?xml version="1.0" encoding="UTF-8"?>
<configuration version="1" cluster="lab">
  <options>
    <option name="migrations_per_node" value="4"/>
  </options>
  <volumes>
    <volume name="vol1" type="directory" source="/srv/vol1"/>
  </volumes>
  <fences>
    <fence name="ipmi-node1" agent="fence_ipmilan" level="1">
      <node name="node1"/>
      <parameter name="ip" value="10.0.0.101"/>
      <parameter name="username" value="admin"/>
      <parameter name="password" value="secret"/>
      <parameter name="lanplus" value="1"/>
      <parameter name="power_wait" value="0"/>
    </fence>
  </fences>
  <vms>
    <vm name="web1" wanted="running">
      <setting name="priority" value="high"/>
      <domain type="kvm">
        <name>web1</name>
        <uuid>0b1e6a2c-7f5d-4c39-9a4e-3d2f1b0c5e77</uuid>
        <memory unit="MiB">512</memory>
        <vcpu>1</vcpu>
        <os>
          <type arch="x86_64" machine="q35">hvm</type>
        </os>
        <devices>
          <disk type="file" device="disk">
            <driver name="qemu" type="qcow2" cache="none"/>
            <source file="/var/lib/clusterd/volumes/vol1/web1.qcow2"/>
            <target dev="vda" bus="virtio"/>
          </disk>
          <interface type="network">
            <source network="default"/>
            <model type="virtio"/>
          </interface>
        </devices>
      </domain>
    </vm>
  </vms>
</configuration>
