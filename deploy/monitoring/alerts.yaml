# Alert rules for Prometheus. docs/alerts.md explains how to respond to each alert.
# The rules assume one Prometheus job per cluster, with "dormouse" in the job name.
groups:
  - name: dormouse
    rules:
      - alert: DormouseNodeDown
        expr: up{job=~".*dormouse.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot reach {{ $labels.instance }}."

      - alert: DormouseNoNodes
        expr: absent(up{job=~".*dormouse.*"} == 1)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot reach any dormouse node."

      - alert: DormouseNotReady
        expr: dormouse_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not ready."

      - alert: DormouseRestarting
        expr: changes(process_start_time_seconds{job=~".*dormouse.*"}[30m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps restarting."

      - alert: DormouseShardsWithoutLeader
        expr: dormouse_shards_without_leader > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} sees no leader for some shards. Devices in these shards get no responses."

      # The second line keeps the alert silent if only an isolated node considers the shards unavailable.
      - alert: DormouseShardsUnavailable
        expr: |
          sum by (job) (dormouse_shards_unavailable) > 0
          and min by (job) (dormouse_shards_without_leader) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.job }} can serve some of the shards."

      - alert: DormouseReplicasMissing
        expr: sum by (job) (dormouse_replicas_missing) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Shards of {{ $labels.job }} have fewer replicas than they should."

      - alert: DormouseRepairBlocked
        expr: max by (job) (dormouse_cluster_repairs{state="blocked"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The replicas of a failed node of {{ $labels.job }} cannot be rebuilt."

      - alert: DormouseFollowerBehind
        expr: sum by (job, follower) (dormouse_replicas_behind) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Replicas on node {{ $labels.follower }} of {{ $labels.job }} lag behind their leaders."

      # A single failure causes many elections at once, so the rule looks for elections that keep occurring.
      - alert: DormouseFrequentElections
        expr: sum by (job) (increase(dormouse_raft_elections_total{kind="unplanned"}[10m])) > 0
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: "Shards of {{ $labels.job }} keep losing their leaders."

      # The second line keeps the alert silent while the devices of some shards are not counted.
      - alert: DormouseRegistrationsDropped
        expr: |
          sum by (job) (dormouse_devices_registered) < 0.8 * (sum by (job) (dormouse_devices_registered offset 1h) >= 100)
          unless sum by (job) (dormouse_shards_led) < sum by (job) (dormouse_shards_led offset 1h)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has lost more than 20 % of its registered devices within an hour."

      - alert: DormouseMemberDown
        expr: max by (job) (dormouse_cluster_nodes{state="down"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A node of {{ $labels.job }} is down. If another node fails, shards can become unavailable."

      - alert: DormouseDiskFillingUp
        expr: |
          predict_linear(dormouse_store_available_bytes[6h], 24 * 3600) < 0
          and dormouse_store_available_bytes > 0
          and dormouse_store_available_bytes < dormouse_store_disk_bytes
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within a day."

      - alert: DormouseDiskLow
        expr: dormouse_store_space == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has less free space than --low-space."

      - alert: DormouseDiskFull
        expr: dormouse_store_space == 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full."

      - alert: DormouseDiskFails
        expr: dormouse_node_fault{kind=~"disk_fails|lost_files"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} returns errors or has lost files."

      - alert: DormouseDataDamaged
        expr: dormouse_node_fault{kind="damaged_data"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A data file of {{ $labels.instance }} is damaged."

      - alert: DormouseReplicaDiffers
        expr: dormouse_node_fault{kind="replica_differs"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A replica on {{ $labels.instance }} differs from the other replicas."

      - alert: DormouseNodeImpaired
        expr: dormouse_node_fault{kind=~"disk_slow|channel_broken|catch_up_stalled|move_without_room"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has the fault {{ $labels.kind }}."

      - alert: DormouseScrubOverdue
        expr: dormouse_scrub_age_seconds > 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not verified its files for two weeks."

      - alert: DormouseDiskHangs
        expr: dormouse_store_disk_hangs == 1 or increase(dormouse_store_disk_hangs_total[15m]) > 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is not responding."

      - alert: DormouseSlowCommits
        expr: histogram_quantile(0.99, rate(dormouse_commit_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Writes on {{ $labels.instance }} take more than half a second."

      - alert: DormouseDatagramsDropped
        expr: |
          rate(dormouse_datagrams_kernel_drops_total[5m]) + rate(dormouse_shell_dropped_total[5m])
          > 0.01 * rate(dormouse_datagrams_received_total[5m])
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops more than 1 % of its datagrams."

      - alert: DormouseDevicesWaitLong
        expr: dormouse_waiting_room_peak_wait_seconds >= 30
        labels: {severity: warning}
        annotations:
          summary: "Within the last day, devices have waited 30 s or more in the overload queue of {{ $labels.instance }}."

      - alert: DormouseDatagramsExpired
        expr: increase(dormouse_waiting_room_expired_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has dropped datagrams that had waited in its overload queue for 60 s."

      - alert: DormouseTCPMessagesDropped
        expr: increase(dormouse_tcp_messages_dropped_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has dropped messages that devices had sent over TCP or TLS."

      - alert: DormouseDevicesSilent
        expr: |
          sum by (job) (rate(dormouse_datagrams_received_total[15m])) == 0
          and sum by (job) (rate(dormouse_datagrams_received_total[1d])) > 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has stopped receiving datagrams from devices."

      - alert: DormouseHandshakesFailing
        expr: |
          sum by (job) (rate(dormouse_dtls_handshakes_failed_total[10m]))
          > 0.1 + sum by (job) (rate(dormouse_dtls_handshakes_total[10m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Most DTLS handshakes with {{ $labels.job }} fail."

      - alert: DormouseRecordsWithoutSession
        expr: |
          sum by (job) (increase(dormouse_dtls_records_without_session_total[15m])) >= 50
          and sum by (job) (rate(dormouse_dtls_records_without_session_total[15m]))
          >= 0.01 * sum by (job) (rate(dormouse_datagrams_received_total[15m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} drops many DTLS records that match no session, probably because a NAT or a load balancer has changed the ports of devices without a Connection ID."

      - alert: DormouseAPIErrors
        expr: |
          sum by (job, instance) (rate(dormouse_http_requests_total{status=~"5..", route!~"/readyz|/servez"}[5m]))
          > 0.05 * sum by (job, instance) (rate(dormouse_http_requests_total{route!~"/readyz|/servez|/livez"}[5m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} fails more than 5 % of HTTP requests."

      - alert: DormouseEndpointPanics
        expr: increase(dormouse_shell_panics_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "An internal error (panic) occurred on {{ $labels.instance }} while it was handling a device."

      - alert: DormouseTenantOverQuota
        expr: max by (job) (dormouse_tenants_over_quota) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A tenant of {{ $labels.job }} has used up its storage quota. Data from its devices is still being stored."

      - alert: DormouseCertificateExpiring
        expr: min by (job, instance) (dormouse_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 14 days."

      - alert: DormouseClockDiffers
        expr: abs(dormouse_clock_difference_seconds) > 3600
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} is more than an hour away from its maintenance time."

      - alert: DormouseMaintenanceBehind
        expr: dormouse_maintenance_lag_seconds > 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The maintenance task {{ $labels.task }} is more than a day behind on {{ $labels.instance }}."

      - alert: DormouseBackupOld
        expr: |
          time() - max by (job) (last_over_time(dormouse_backup_last_success_timestamp_seconds[14d]) != 0) > 2 * 86400
          or max by (job) (max_over_time(dormouse_backup_last_success_timestamp_seconds[2d])) == 0
          and count by (job) (last_over_time(dormouse_backup_last_success_timestamp_seconds[12d] offset 2d))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "No backup of {{ $labels.job }} has succeeded for two days."

      - alert: DormouseSubscriptionLags
        expr: |
          max by (job, tenant, subscription) (dormouse_subscription_lag_seconds) > 300
          unless max by (job, tenant, subscription) (dormouse_subscription_paused) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The subscription {{ $labels.subscription }} of {{ $labels.tenant }} is more than 5 minutes behind."

      - alert: DormouseSubscriptionPaused
        expr: |
          max by (job, tenant, subscription) (dormouse_subscription_lag_seconds) > 6 * 3600
          and max by (job, tenant, subscription) (dormouse_subscription_paused) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The subscription {{ $labels.subscription }} of {{ $labels.tenant }} is paused, and changes have waited for 6 hours."

      # The second line finds a gap that a node counted before Prometheus first scraped the counter.
      - alert: DormouseSubscriptionGap
        expr: |
          sum by (job, tenant, subscription) (increase(dormouse_subscription_gaps_total[1h])) > 0
          or sum by (job, tenant, subscription) (dormouse_subscription_gaps_total unless last_over_time(dormouse_subscription_gaps_total[1d] offset 1h)) > 0
        labels: {severity: critical}
        annotations:
          summary: "The subscription {{ $labels.subscription }} of {{ $labels.tenant }} has lost changes that it had not delivered yet."
