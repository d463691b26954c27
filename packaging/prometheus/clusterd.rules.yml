# Prometheus alerts for clusterd. Add this file to rule_files in prometheus.yml. See docs/monitoring.md.
#
# Only the coordinator reports metrics for nodes, VMs and volumes. Their "instance" label changes when another node
# becomes the coordinator, so the rules drop that label. A node without quorum may also report the states that it sees.
groups:
  - name: clusterd
    rules:
      - alert: ClusterdNoQuorum
        expr: max by (cluster) (clusterd_quorate) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Cluster {{ $labels.cluster }} has no quorum: failover is not possible, and the nodes stop or pause their VMs'
          description: 'List the missing nodes (clusterctl quorum), then start them or repair the network. If they are permanently lost, read: clusterctl quorum force --help'

      - alert: ClusterdNodeWithoutQuorum
        expr: clusterd_quorate == 0 and on (cluster) max by (cluster) (clusterd_quorate) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} is isolated from the rest of cluster {{ $labels.cluster }}: it has no quorum and stops or pauses its VMs'
          description: 'Check the network and the corosync links on that host: corosync-cfgtool -s'

      - alert: ClusterdOneMoreLossEndsQuorum
        expr: max by (cluster) (clusterd_votes_spare == 0 and clusterd_coordinator == 1 and clusterd_votes < clusterd_votes_expected) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.cluster }} will lose quorum if one more node fails'
          description: 'List the missing nodes (clusterctl quorum) and bring them back online.'

      # A zone that is down, and many VMs that are down, each give one alert instead of one for each node or VM.
      - record: clusterd:node_in_down_zone
        expr: |
          max by (cluster, node, zone) (clusterd_node_zone
            and on (cluster, zone) clusterd_zone_nodes_online == 0
            and on (cluster, node) clusterd_node_mode{mode="active"} == 1)

      - alert: ClusterdZoneDown
        expr: count by (cluster, zone) (clusterd:node_in_down_zone)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Zone {{ $labels.zone }} of cluster {{ $labels.cluster }} is down or unreachable, with {{ $value }} nodes'
          description: 'Check its power and network. For what it costs and the next step, run: clusterctl status'

      - alert: ClusterdManyVmsDown
        expr: count by (cluster) (max by (cluster, vm) (clusterd_vm_up) == 0) > 3
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value }} VMs of cluster {{ $labels.cluster }} should be running but are not'
          description: 'For the cause and the next step, run: clusterctl status'

      - alert: ClusterdNodeLost
        expr: max by (cluster, node) (clusterd_node_state{state=~"unclean|fencing"}) == 1 unless on (cluster, node) clusterd:node_in_down_zone
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Node {{ $labels.node }} of cluster {{ $labels.cluster }} is lost and has not been fenced: its VMs cannot restart on other nodes yet'
          description: 'Find out why fencing has not succeeded (clusterctl status). If you have verified that the host is powered off, run: clusterctl node confirm-down {{ $labels.node }}'

      - alert: ClusterdNodeOff
        expr: max by (cluster, node) (clusterd_node_state{state=~"offline|awaited"} == 1 and on (cluster, node) clusterd_node_mode{mode="active"} == 1) unless on (cluster, node) clusterd:node_in_down_zone
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Node {{ $labels.node }} of cluster {{ $labels.cluster }} is offline'
          description: 'Find out why the node went offline, then power it on. If it is permanently lost, run: clusterctl node remove {{ $labels.node }}'

      - alert: ClusterdDaemonDown
        expr: clusterd_up == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'clusterd is not responding on {{ $labels.instance }}'
          description: 'VMs that stop on that host are not restarted. Check the service on that host: systemctl status clusterd'

      - alert: ClusterdSystemDiskSlow
        expr: max by (cluster, node) (clusterd_node_slow_write_seconds) > 0 unless on (cluster, node) clusterd_node_journal_unwritable == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'The system disk of node {{ $labels.node }} of cluster {{ $labels.cluster }} is slow: a write takes {{ $value }} s'
          description: 'Check the disk on that host. For the effect on a failover, run: clusterctl quorum'

      - alert: ClusterdJournalUnwritable
        expr: max by (cluster, node) (clusterd_node_journal_unwritable) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Node {{ $labels.node }} of cluster {{ $labels.cluster }} cannot write its journal: it cannot vote, and its VMs cannot be managed'
          description: 'Free up space in /var/lib/clusterd on that host, or repair its system disk. For details, run: clusterctl status'

      - alert: ClusterdMetricsStale
        expr: time() - node_textfile_mtime_seconds{file=~"(.*/)?clusterd.prom"} > 120
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'The clusterd metrics from {{ $labels.instance }} are out of date'
          description: 'Check the metrics timer and service on that host: systemctl status clusterd-metrics.timer clusterd-metrics.service'

      - alert: ClusterdVmDown
        expr: max by (cluster, vm) (clusterd_vm_up) == 0 unless on (cluster) ALERTS{alertname="ClusterdManyVmsDown",alertstate="firing"}
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'VM {{ $labels.vm }} of cluster {{ $labels.cluster }} should be running but is not'
          description: 'To find out why, run: clusterctl explain vm {{ $labels.vm }}'

      - alert: ClusterdVolumeNearlyFull
        expr: max by (cluster, volume) (clusterd_volume_free_bytes < clusterd_volume_low_bytes)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Volume {{ $labels.volume }} of cluster {{ $labels.cluster }} is nearly full: {{ $value | humanize1024 }}B free'
          description: 'Free up space or enlarge the volume. When it is full, VMs that write to it are paused. To move their disks to another volume, run: clusterctl volume drain {{ $labels.volume }} --to VOLUME'

      - alert: ClusterdVolumeFullSoon
        expr: predict_linear(clusterd_volume_free_bytes[6h], 86400) < 0 and clusterd_volume_free_bytes < 0.2 * clusterd_volume_size_bytes
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: 'Volume {{ $labels.volume }} of cluster {{ $labels.cluster }} will be full within 24 hours at the current rate'
          description: 'Free up space or enlarge the volume. When it is full, VMs that write to it are paused.'

      - alert: ClusterdVolumeLost
        expr: max by (cluster, volume) (clusterd_volume_nodes) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'No node can access volume {{ $labels.volume }} of cluster {{ $labels.cluster }}: its VMs cannot start'
          description: 'Check the underlying storage. To see the error, run: clusterctl volume show {{ $labels.volume }}'

      - alert: ClusterdVolumeMissing
        expr: max by (cluster, volume) (clusterd_volume_missing_nodes) > 0 unless on (cluster, volume) clusterd_volume_nodes == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Volume {{ $labels.volume }} of cluster {{ $labels.cluster }} is unavailable on {{ $value }} of the online nodes: its VMs cannot run on those nodes'
          description: 'List the affected nodes (clusterctl volume show {{ $labels.volume }}) and fix the mount on each. The volume then comes back online automatically.'

      - alert: ClusterdStorageStopped
        expr: max by (cluster) (clusterd_storage_condition{condition="stopped"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Ceph or DRBD of cluster {{ $labels.cluster }} has stopped serving I/O: VMs on it hang'
          description: 'To see the cause, run: clusterctl status'

      - alert: ClusterdStorageDegraded
        expr: max by (cluster) (clusterd_storage_condition{condition="degraded"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Ceph or DRBD of cluster {{ $labels.cluster }} is degraded: another failure may stop it'
          description: 'Do not shut a storage host down. To see the cause, run: clusterctl status'

      - alert: ClusterdStorageNearlyFull
        expr: max by (cluster) (clusterd_storage_condition{condition="nearly-full"}) == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Ceph of cluster {{ $labels.cluster }} is nearly full'
          description: 'Free up space or add disks. When Ceph is full, VMs that write to it hang.'

      - alert: ClusterdStorageHealthUnknown
        expr: max by (cluster) (clusterd_storage_condition{condition="unknown"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.cluster }} cannot check its Ceph or DRBD, which may have stopped'
          description: 'To see the cause, run: clusterctl status'

      - alert: ClusterdHighAvailabilityPaused
        expr: max by (cluster) (clusterd_high_availability_paused) == 1
        for: 4h
        labels:
          severity: warning
        annotations:
          summary: 'High availability of cluster {{ $labels.cluster }} has been paused for over 4 hours: failed VMs are not restarted'
          description: 'When maintenance is finished, resume high availability: clusterctl arm'

      - alert: ClusterdFenceDeviceFailed
        expr: max by (cluster, device) (clusterd_fence_device_up) == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Fence device {{ $labels.device }} of cluster {{ $labels.cluster }} is failing or has not been verified'
          description: 'Fix the device, then test it (clusterctl fence test {{ $labels.device }}). Until then, VMs may stay down if a node that relies on this device is lost.'

      - alert: ClusterdNoRoomForALoss
        # Compares the memory of the largest node (used and free) with the free memory of all active nodes.
        expr: |
          max by (cluster) (clusterd_node_memory_bytes and on (cluster, node, instance) clusterd_node_state{state="online"} == 1)
            > sum by (cluster) (
              (clusterd_node_memory_bytes - clusterd_node_memory_used_bytes)
              and on (cluster, node, instance) clusterd_node_state{state="online"} == 1
              and on (cluster, node) clusterd_node_mode{mode="active"} == 1)
          and on (cluster) count by (cluster) (clusterd_node_memory_bytes) > 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: 'Cluster {{ $labels.cluster }} does not have enough free memory to restart all VMs if its largest node fails'
          description: 'Add memory or a node. Or give less important VMs a low priority, so that the other VMs start first.'

      - alert: ClusterdVersionsDiffer
        expr: count by (cluster) (count by (cluster, version) (clusterd_build_info)) > 1
        for: 1d
        labels:
          severity: info
        annotations:
          summary: 'The nodes of cluster {{ $labels.cluster }} run {{ $value }} different versions of clusterd'
          description: 'Upgrade the remaining nodes. New features become available only after all nodes are upgraded.'

      - alert: ClusterdProblems
        expr: max by (cluster) (clusterd_problems) > 0
        for: 1h
        labels:
          severity: info
        annotations:
          summary: 'Cluster {{ $labels.cluster }} has reported problems for over an hour (currently {{ $value }})'
          description: 'To list the problems and how to fix them, run: clusterctl status'
