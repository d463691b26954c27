# promtool test rules: three nodes, of which node3, the coordinator, crashes at 5m and is fenced at 10m. See check.
rule_files: [clusterd.rules.yml]
evaluation_interval: 15s
tests:
  - name: the coordinator is lost, and its VM starts on another node after fencing
    interval: 1m
    input_series:
      - {series: 'clusterd_quorate{cluster="c",instance="node1"}', values: '1x40'}
      - {series: 'clusterd_quorate{cluster="c",instance="node3"}', values: '1x4 stale'}
      - {series: 'clusterd_coordinator{cluster="c",instance="node1"}', values: '0x4 1x35'}
      - {series: 'clusterd_coordinator{cluster="c",instance="node3"}', values: '1x4 stale'}
      - {series: 'clusterd_votes{cluster="c",instance="node1"}', values: '3x4 2x35'}
      - {series: 'clusterd_votes_expected{cluster="c",instance="node1"}', values: '3x40'}
      - {series: 'clusterd_votes_spare{cluster="c",instance="node1"}', values: '1x4 0x35'}
      - {series: 'clusterd_vm_up{cluster="c",vm="web1",instance="node3"}', values: '1x4 stale'}
      - {series: 'clusterd_vm_up{cluster="c",vm="web1",instance="node1"}', values: '_x4 0x5 1x30'}
      - {series: 'clusterd_vm_up{cluster="c",vm="web2",instance="node1"}', values: '_x4 1x35'}
      - {series: 'clusterd_node_state{cluster="c",node="node3",state="online",instance="node3"}', values: '1x4 stale'}
      - {series: 'clusterd_node_state{cluster="c",node="node3",state="unclean",instance="node1"}', values: '_x4 1x5 0x30'}
      - {series: 'clusterd_node_state{cluster="c",node="node3",state="fencing",instance="node1"}', values: '_x4 0x35'}
      - {series: 'clusterd_node_state{cluster="c",node="node3",state="offline",instance="node1"}', values: '_x4 0x5 1x30'}
      - {series: 'clusterd_node_mode{cluster="c",node="node3",mode="active",instance="node1"}', values: '_x4 1x35'}
    alert_rule_test:
      - {eval_time: 4m, alertname: ClusterdNodeLost}
      - eval_time: 8m
        alertname: ClusterdNodeLost
        exp_alerts:
          - exp_labels: {cluster: c, node: node3, severity: critical}
            exp_annotations:
              summary: 'Node node3 of cluster c is lost and has not been fenced: its VMs cannot restart on other nodes yet'
              description: 'Find out why fencing has not succeeded (clusterctl status). If you have verified that the host is powered off, run: clusterctl node confirm-down node3'
      - eval_time: 8m
        alertname: ClusterdVmDown
        exp_alerts:
          - exp_labels: {cluster: c, vm: web1, severity: critical}
            exp_annotations:
              summary: 'VM web1 of cluster c should be running but is not'
              description: 'To find out why, run: clusterctl explain vm web1'
      - {eval_time: 12m, alertname: ClusterdNodeLost}
      - {eval_time: 12m, alertname: ClusterdVmDown}
      - {eval_time: 30m, alertname: ClusterdNoQuorum}
      - eval_time: 12m
        alertname: ClusterdOneMoreLossEndsQuorum
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations:
              summary: 'Cluster c will lose quorum if one more node fails'
              description: 'List the missing nodes (clusterctl quorum) and bring them back online.'
      - eval_time: 25m
        alertname: ClusterdNodeOff
        exp_alerts:
          - exp_labels: {cluster: c, node: node3, severity: warning}
            exp_annotations:
              summary: 'Node node3 of cluster c is offline'
              description: 'Find out why the node went offline, then power it on. If it is permanently lost, run: clusterctl node remove node3'

  - name: one node loses quorum, then all nodes do
    interval: 1m
    input_series:
      - {series: 'clusterd_quorate{cluster="c",instance="node1"}', values: '1x10 0x10'}
      - {series: 'clusterd_quorate{cluster="c",instance="node2"}', values: '1x4 0x16'}
      # A cluster of one node never has a vote to spare.
      - {series: 'clusterd_votes{cluster="one",instance="x"}', values: '1x20'}
      - {series: 'clusterd_votes_expected{cluster="one",instance="x"}', values: '1x20'}
      - {series: 'clusterd_votes_spare{cluster="one",instance="x"}', values: '0x20'}
      - {series: 'clusterd_coordinator{cluster="one",instance="x"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 8m, alertname: ClusterdNoQuorum}
      - eval_time: 8m
        alertname: ClusterdNodeWithoutQuorum
        exp_alerts:
          - exp_labels: {cluster: c, instance: node2, severity: critical}
            exp_annotations:
              summary: 'node2 is isolated from the rest of cluster c: it has no quorum and stops or pauses its VMs'
              description: 'Check the network and the corosync links on that host: corosync-cfgtool -s'
      - {eval_time: 14m, alertname: ClusterdNodeWithoutQuorum}
      - eval_time: 14m
        alertname: ClusterdNoQuorum
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations:
              summary: 'Cluster c has no quorum: failover is not possible, and the nodes stop or pause their VMs'
              description: 'List the missing nodes (clusterctl quorum), then start them or repair the network. If they are permanently lost, read: clusterctl quorum force --help'
      - {eval_time: 14m, alertname: ClusterdOneMoreLossEndsQuorum}

  - name: a volume fills up and becomes unavailable, and high availability stays paused
    interval: 1m
    input_series:
      - {series: 'clusterd_volume_size_bytes{cluster="c",volume="v",instance="a"}', values: '1000000000000x400'}
      - {series: 'clusterd_volume_low_bytes{cluster="c",volume="v",instance="a"}', values: '10000000000x400'}
      - {series: 'clusterd_volume_free_bytes{cluster="c",volume="v",instance="a"}', values: '150000000000-400000000x400'}
      - {series: 'clusterd_volume_nodes{cluster="c",volume="v",instance="a"}', values: '3x100 2x100 0x200'}
      - {series: 'clusterd_volume_missing_nodes{cluster="c",volume="v",instance="a"}', values: '0x100 1x100 3x200'}
      - {series: 'clusterd_high_availability_paused{cluster="c",instance="a"}', values: '0x20 1x400'}
      - {series: 'clusterd_fence_device_up{cluster="c",device="f",instance="a"}', values: '1x20 0x400'}
      - {series: 'node_textfile_mtime_seconds{file="/var/lib/prometheus/node-exporter/clusterd.prom",instance="a"}', values: '0+60x20 1200x400'}
      - {series: 'clusterd_up{instance="a"}', values: '1x20 0x5 1x400'}
    alert_rule_test:
      - {eval_time: 90m, alertname: ClusterdVolumeMissing}
      - eval_time: 110m
        alertname: ClusterdVolumeMissing
        exp_alerts:
          - exp_labels: {cluster: c, volume: v, severity: warning}
            exp_annotations:
              summary: 'Volume v of cluster c is unavailable on 1 of the online nodes: its VMs cannot run on those nodes'
              description: 'List the affected nodes (clusterctl volume show v) and fix the mount on each. The volume then comes back online automatically.'
      - {eval_time: 210m, alertname: ClusterdVolumeMissing}
      - eval_time: 210m
        alertname: ClusterdVolumeLost
        exp_alerts:
          - exp_labels: {cluster: c, volume: v, severity: critical}
            exp_annotations:
              summary: 'No node can access volume v of cluster c: its VMs cannot start'
              description: 'Check the underlying storage. To see the error, run: clusterctl volume show v'
      - {eval_time: 300m, alertname: ClusterdVolumeNearlyFull}
      - eval_time: 300m
        alertname: ClusterdVolumeFullSoon
        exp_alerts:
          - exp_labels: {cluster: c, volume: v, instance: a, severity: warning}
            exp_annotations:
              summary: 'Volume v of cluster c will be full within 24 hours at the current rate'
              description: 'Free up space or enlarge the volume. When it is full, VMs that write to it are paused.'
      - eval_time: 360m
        alertname: ClusterdVolumeNearlyFull
        exp_alerts:
          - exp_labels: {cluster: c, volume: v, severity: critical}
            exp_annotations:
              summary: 'Volume v of cluster c is nearly full: 5.588GiB free'
              description: 'Free up space or enlarge the volume. When it is full, VMs that write to it are paused. To move their disks to another volume, run: clusterctl volume drain v --to VOLUME'
      - {eval_time: 250m, alertname: ClusterdHighAvailabilityPaused}
      - eval_time: 270m
        alertname: ClusterdHighAvailabilityPaused
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations:
              summary: 'High availability of cluster c has been paused for over 4 hours: failed VMs are not restarted'
              description: 'When maintenance is finished, resume high availability: clusterctl arm'
      - {eval_time: 18m, alertname: ClusterdMetricsStale}
      - eval_time: 30m
        alertname: ClusterdMetricsStale
        exp_alerts:
          - exp_labels: {instance: a, severity: warning, file: /var/lib/prometheus/node-exporter/clusterd.prom}
            exp_annotations:
              summary: 'The clusterd metrics from a are out of date'
              description: 'Check the metrics timer and service on that host: systemctl status clusterd-metrics.timer clusterd-metrics.service'
      - eval_time: 24m
        alertname: ClusterdDaemonDown
        exp_alerts:
          - exp_labels: {instance: a, severity: warning}
            exp_annotations:
              summary: 'clusterd is not responding on a'
              description: 'VMs that stop on that host are not restarted. Check the service on that host: systemctl status clusterd'
      - eval_time: 60m
        alertname: ClusterdFenceDeviceFailed
        exp_alerts:
          - exp_labels: {cluster: c, device: f, severity: warning}
            exp_annotations:
              summary: 'Fence device f of cluster c is failing or has not been verified'
              description: 'Fix the device, then test it (clusterctl fence test f). Until then, VMs may stay down if a node that relies on this device is lost.'

  - name: the VMs of the largest node must fit on the other nodes
    interval: 1m
    input_series:
      - {series: 'clusterd_node_memory_bytes{cluster="c",node="n1",instance="a"}', values: '100x120'}
      - {series: 'clusterd_node_memory_bytes{cluster="c",node="n2",instance="a"}', values: '100x120'}
      - {series: 'clusterd_node_memory_used_bytes{cluster="c",node="n1",instance="a"}', values: '40x40 60x80'}
      - {series: 'clusterd_node_memory_used_bytes{cluster="c",node="n2",instance="a"}', values: '50x120'}
      - {series: 'clusterd_node_state{cluster="c",node="n1",state="online",instance="a"}', values: '1x120'}
      - {series: 'clusterd_node_state{cluster="c",node="n2",state="online",instance="a"}', values: '1x120'}
      - {series: 'clusterd_node_mode{cluster="c",node="n1",mode="active",instance="a"}', values: '1x120'}
      - {series: 'clusterd_node_mode{cluster="c",node="n2",mode="active",instance="a"}', values: '1x120'}
    alert_rule_test:
      - {eval_time: 35m, alertname: ClusterdNoRoomForALoss}
      - eval_time: 80m
        alertname: ClusterdNoRoomForALoss
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations:
              summary: 'Cluster c does not have enough free memory to restart all VMs if its largest node fails'
              description: 'Add memory or a node. Or give less important VMs a low priority, so that the other VMs start first.'

  - name: the storage has each condition for 20 minutes
    interval: 1m
    input_series:
      - {series: 'clusterd_storage_condition{cluster="c",condition="stopped",instance="node1"}', values: '1x20 0x10'}
      - {series: 'clusterd_storage_condition{cluster="c",condition="degraded",instance="node1"}', values: '1x20 0x10'}
      - {series: 'clusterd_storage_condition{cluster="c",condition="nearly-full",instance="node1"}', values: '1x20 0x10'}
      - {series: 'clusterd_storage_condition{cluster="c",condition="unknown",instance="node1"}', values: '1x20 0x10'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ClusterdStorageDegraded} # a host's reboot is no reason
      - eval_time: 18m
        alertname: ClusterdStorageStopped
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations:
              summary: 'Ceph or DRBD of cluster c has stopped serving I/O: VMs on it hang'
              description: 'To see the cause, run: clusterctl status'
      - {eval_time: 25m, alertname: ClusterdStorageStopped}
      - eval_time: 18m
        alertname: ClusterdStorageDegraded
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations:
              summary: 'Ceph or DRBD of cluster c is degraded: another failure may stop it'
              description: 'Do not shut a storage host down. To see the cause, run: clusterctl status'
      - {eval_time: 25m, alertname: ClusterdStorageDegraded}
      - eval_time: 18m
        alertname: ClusterdStorageNearlyFull
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations:
              summary: 'Ceph of cluster c is nearly full'
              description: 'Free up space or add disks. When Ceph is full, VMs that write to it hang.'
      - {eval_time: 25m, alertname: ClusterdStorageNearlyFull}
      - eval_time: 18m
        alertname: ClusterdStorageHealthUnknown
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations:
              summary: 'Cluster c cannot check its Ceph or DRBD, which may have stopped'
              description: 'To see the cause, run: clusterctl status'
      - {eval_time: 25m, alertname: ClusterdStorageHealthUnknown}

  - name: a zone fails with five VMs
    interval: 1m
    input_series:
      - {series: 'clusterd_node_zone{cluster="c",node="node3",zone="b"}', values: '1x20'}
      - {series: 'clusterd_node_zone{cluster="c",node="node4",zone="b"}', values: '1x20'}
      - {series: 'clusterd_zone_nodes_online{cluster="c",zone="b"}', values: '2 0x19'}
      - {series: 'clusterd_node_mode{cluster="c",node="node3",mode="active"}', values: '1x20'}
      - {series: 'clusterd_node_mode{cluster="c",node="node4",mode="active"}', values: '1x20'}
      - {series: 'clusterd_node_state{cluster="c",node="node3",state="unclean"}', values: '0 1x19'}
      - {series: 'clusterd_node_state{cluster="c",node="node4",state="offline"}', values: '0 1x19'}
      - {series: 'clusterd_vm_up{cluster="c",vm="web1"}', values: '1 0x19'}
      - {series: 'clusterd_vm_up{cluster="c",vm="web2"}', values: '1 0x19'}
      - {series: 'clusterd_vm_up{cluster="c",vm="web3"}', values: '1 0x19'}
      - {series: 'clusterd_vm_up{cluster="c",vm="web4"}', values: '1 0x19'}
      - {series: 'clusterd_vm_up{cluster="c",vm="web5"}', values: '1 0x19'}
    alert_rule_test:
      - eval_time: 15m
        alertname: ClusterdZoneDown
        exp_alerts:
          - exp_labels: {cluster: c, zone: b, severity: critical}
            exp_annotations:
              summary: 'Zone b of cluster c is down or unreachable, with 2 nodes'
              description: 'Check its power and network. For what it costs and the next step, run: clusterctl status'
      - eval_time: 3m
        alertname: ClusterdManyVmsDown
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations:
              summary: '5 VMs of cluster c should be running but are not'
              description: 'For the cause and the next step, run: clusterctl status'
      - {eval_time: 3m, alertname: ClusterdVmDown}
      - {eval_time: 15m, alertname: ClusterdVmDown}
      - {eval_time: 15m, alertname: ClusterdNodeLost}
      - {eval_time: 15m, alertname: ClusterdNodeOff}

  - name: a system disk becomes slow, and then hangs
    interval: 1m
    input_series:
      - {series: 'clusterd_node_slow_write_seconds{cluster="c",node="node1"}', values: '0x20'}
      - {series: 'clusterd_node_slow_write_seconds{cluster="c",node="node2"}', values: '0 3x9 15x9'}
      - {series: 'clusterd_node_journal_unwritable{cluster="c",node="node2"}', values: '0x10 1x9'}
    alert_rule_test:
      - {eval_time: 2m, alertname: ClusterdSystemDiskSlow}
      - eval_time: 5m
        alertname: ClusterdSystemDiskSlow
        exp_alerts:
          - exp_labels: {cluster: c, node: node2, severity: warning}
            exp_annotations:
              summary: 'The system disk of node node2 of cluster c is slow: a write takes 3 s'
              description: 'Check the disk on that host. For the effect on a failover, run: clusterctl quorum'
      - {eval_time: 15m, alertname: ClusterdSystemDiskSlow}
      - eval_time: 15m
        alertname: ClusterdJournalUnwritable
        exp_alerts:
          - exp_labels: {cluster: c, node: node2, severity: critical}
            exp_annotations:
              summary: 'Node node2 of cluster c cannot write its journal: it cannot vote, and its VMs cannot be managed'
              description: 'Free up space in /var/lib/clusterd on that host, or repair its system disk. For details, run: clusterctl status'
