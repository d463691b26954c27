<?xml version="1.0" encoding="UTF-8"?>
<!-- Every option, VM setting, element and attribute of the release, except those in the other documents here. -->
<configuration version="1" cluster="desk">
  <options>
    <option name="no_quorum_timeout_ms" value="40000"/>
    <option name="migrations_per_node" value="3"/>
    <option name="starts_per_node" value="5"/>
    <option name="restart_grace_ms" value="16000"/>
    <option name="startup_grace_ms" value="500000"/>
    <option name="monitor_interval_ms" value="9000"/>
    <option name="vm_overhead_mib" value="100"/>
    <option name="fence_timeout_ms" value="50000"/>
    <option name="history_max_days" value="80"/>
    <option name="history_max_mib" value="200"/>
    <option name="memory_reserve_mib" value="10"/>
    <option name="cpu_reserve" value="1"/>
    <option name="cpu_overcommit_percent" value="1000"/>
    <option name="storage_migrations" value="3"/>
    <option name="storage_limit" value="104857600"/>
    <option name="outage_grace_ms" value="16000"/>
    <option name="unsteady_losses" value="4"/>
    <option name="unsteady_window_ms" value="3000000"/>
    <option name="starts_per_volume" value="30"/>
    <option name="start_after_timeout_ms" value="500000"/>
    <option name="spare_nodes" value="1"/>
    <option name="guest_hang_ms" value="130000"/>
    <option name="storage_loss_ms" value="40000"/>
    <option name="no_quorum" value="pause"/>
    <option name="quick_priority" value="none"/>
    <option name="live_arrival" value="paused"/>
    <option name="quick_method" value="cold"/>
    <option name="storage_loss" value="move"/>
    <option name="on_busy" value="stay"/>
    <option name="migration_method" value="single"/>
    <option name="migration_transport" value="tls"/>
    <option name="quiet_hours" value="22:00-04:00"/>
    <option name="libvirt_fence_ms" value="600000"/>
    <option name="balance_window_ms" value="200000"/>
    <option name="start_latency_ms" value="200"/>
    <option name="network_loss_ms" value="40000"/>
    <option name="balance" value="off"/>
    <option name="power_saving" value="ask"/>
    <option name="network_loss" value="move"/>
    <option name="address" value="192.0.2.50"/>
    <option name="default_volume" value="vol1"/>
    <option name="rejoin_grace_ms" value="60000"/>
    <option name="starts_per_volume_max" value="64"/>
    <option name="parallel_backups" value="3"/>
    <option name="release_locks" value="yes"/>
    <option name="start_test_interval_ms" value="3600000"/>
    <option name="fence_query_interval_ms" value="600000"/>
    <option name="spare_zones" value="0"/>
    <option name="mail_interval_ms" value="60000"/>
    <option name="backup_keep" value="10"/>
    <option name="backup_keep_weekly" value="4"/>
    <option name="backup_keep_monthly" value="12"/>
    <option name="make_room" value="auto"/>
    <option name="on_split" value="keep"/>
  </options>
  <volumes>
    <volume name="vol1" type="directory" source="/srv/vol1" limit="104857600"/>
    <volume name="san" type="device" source="/dev/vg_compat"/>
    <volume name="nbd" type="network" source="nbd:storage.invalid:10809" secret="6695eb01-f6a4-8304-79aa-97f2502e193f"/>
    <volume name="lun7" type="exclusive" source="/dev/mapper/compat7">
      <agent name="ocf:heartbeat:Filesystem">
        <parameter name="device" value="/dev/mapper/compat7"/>
        <parameter name="fstype" value="xfs"/>
      </agent>
    </volume>
  </volumes>
  <zones>
    <zone name="a">
      <node name="node1"/>
      <volume name="vol1"/>
    </zone>
    <zone name="b">
      <node name="node2"/>
      <node name="node3"/>
    </zone>
  </zones>
  <fences>
    <fence name="ipmi1" agent="fence_ipmilan">
      <node name="node1"/>
      <parameter name="host" value="node1"/>
      <parameter name="password" value="secret"/>
    </fence>
    <fence name="pdu" agent="fence_apc_snmp" level="2">
      <node name="node2"/>
      <node name="node3"/>
      <parameter name="host.node2" value="node2"/>
      <parameter name="host.node3" value="node3"/>
    </fence>
  </fences>
  <vms>
    <vm name="db1" wanted="running">
      <domain type="qemu">
        <name>db1</name>
        <uuid>00000000-0000-4000-8000-000000000001</uuid>
        <memory unit="MiB">256</memory>
        <vcpu>1</vcpu>
        <devices>
          <disk type="file" device="disk">
            <driver name="qemu" type="raw" cache="none"/>
            <source file="/var/lib/clusterd/volumes/vol1/db1.img"/>
            <target dev="vda" bus="virtio"/>
          </disk>
        </devices>
      </domain>
    </vm>
    <vm name="web1" wanted="stopped">
      <setting name="restart_limit" value="4"/>
      <setting name="restart_window_ms" value="3000000"/>
      <setting name="start_timeout_ms" value="100000"/>
      <setting name="stop_timeout_ms" value="80000"/>
      <setting name="migrate_timeout_ms" value="1700000"/>
      <setting name="migrate_downtime_ms" value="1000"/>
      <setting name="priority" value="high"/>
      <setting name="on_guest_shutdown" value="restart"/>
      <setting name="migration" value="quick"/>
      <setting name="on_hang" value="reset"/>
      <setting name="cpu" value="cluster"/>
      <setting name="host_cache" value="accept"/>
      <setting name="storage_loss" value="wait"/>
      <setting name="on_busy" value="quick"/>
      <setting name="post_copy" value="yes"/>
      <setting name="start_after" value="db1"/>
      <setting name="check" value="http:8080/health"/>
      <setting name="check_interval_ms" value="20000"/>
      <setting name="check_failures" value="4"/>
      <setting name="check_grace_ms" value="100000"/>
      <setting name="on_check_failed" value="reset"/>
      <setting name="on_live_failed" value="quick"/>
      <setting name="balance" value="no"/>
      <setting name="network_loss" value="move"/>
      <setting name="freeze" value="no"/>
      <setting name="displace" value="no"/>
      <domain type="qemu">
        <name>web1</name>
        <uuid>00000000-0000-4000-8000-000000000002</uuid>
        <memory unit="MiB">256</memory>
        <vcpu>1</vcpu>
        <devices>
          <disk type="file" device="disk">
            <driver name="qemu" type="raw" cache="none"/>
            <source file="/var/lib/clusterd/volumes/vol1/web1.img"/>
            <target dev="vda" bus="virtio"/>
          </disk>
        </devices>
      </domain>
    </vm>
    <vm name="web2" wanted="saved">
      <domain type="qemu">
        <name>web2</name>
        <uuid>00000000-0000-4000-8000-000000000003</uuid>
        <memory unit="MiB">256</memory>
        <vcpu>1</vcpu>
        <devices>
          <disk type="file" device="disk">
            <driver name="qemu" type="raw" cache="none"/>
            <source file="/var/lib/clusterd/volumes/vol1/web2.img"/>
            <target dev="vda" bus="virtio"/>
          </disk>
        </devices>
      </domain>
    </vm>
  </vms>
  <rules>
    <rule kind="apart">
      <vm name="web1"/>
      <vm name="web2"/>
    </rule>
    <rule kind="together">
      <vm name="db1"/>
      <vm name="web1"/>
    </rule>
    <rule kind="owners">
      <vm name="web2"/>
      <possible name="node1"/>
      <possible name="node2"/>
      <preferred name="node2"/>
    </rule>
    <rule kind="owners" possible_zone="a" preferred_zone="a">
      <vm name="web1"/>
    </rule>
    <rule kind="guests" heartbeat_ms="3000">
      <vm name="db1"/>
      <vm name="web2"/>
    </rule>
  </rules>
  <alerts>
    <alert name="ops" mail="root@localhost">
      <kind name="fencing"/>
    </alert>
    <alert name="pager" program="/nonexistent/page" recipient="112">
      <kind name="fencing"/>
      <kind name="vm-migrate"/>
      <parameter name="token" value="secret"/>
    </alert>
  </alerts>
  <sites>
    <site name="berlin" authority="aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
          addresses="127.0.0.21,127.0.0.22:5415" volume="vol1" share="536870912000" prove="yes" moves="yes"/>
  </sites>
  <replicas>
    <replica name="db1" site="berlin" every_ms="30000" points="24" limit="10485760" hours="22:00-06:00=104857600"
             address="192.0.2.15/24,gateway=192.0.2.1" disks="vda" paused="yes"/>
  </replicas>
  <networks>
    <network name="fast" subnet="192.0.2.0/24" roles="migration,storage" order="5" limit="524288000"/>
  </networks>
</configuration>
