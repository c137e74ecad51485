# Alert rules for Prometheus. The description of each alert says how to respond to it.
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
          description: "Read the node's log, and start the node."

      - alert: DormouseNoNodes
        expr: absent(up{job=~".*dormouse.*"} == 1)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot reach any dormouse node."
          description: "Check the nodes and the scrape job. The job's name must contain `dormouse`."

      - alert: DormouseNotReady
        expr: dormouse_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not ready."
          description: "Request `/readyz` from the node. The response gives the cause."

      - alert: DormouseRestarting
        expr: changes(process_start_time_seconds{job=~".*dormouse.*"}[30m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps restarting."
          description: "Read the node's log, and check whether the kernel is killing the process because it runs out of memory."

      - alert: DormouseShardsWithoutLeader
        expr: dormouse_shards_without_leader > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} sees no leader for some shards. Devices in these shards get no responses."
          description: "Restart the missing nodes, which /readyz lists, or repair the network between the nodes. If the nodes are permanently lost, see docs/disasters.md#most-nodes-are-down."

      # The second line keeps the alert silent if only an isolated node considers the shards unavailable.
      - alert: DormouseShardsUnavailable
        expr: |
          sum by (job) (dormouse_shards_unavailable) > 0
          and min by (job) (dormouse_shards_without_leader) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.job }} can serve some of the shards."
          description: "Run `dormouse doctor`, and start the nodes that it names."

      - alert: DormouseReplicasMissing
        expr: sum by (job) (dormouse_replicas_missing) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Shards of {{ $labels.job }} have fewer replicas than they should."
          description: "Run `dormouse members list`, which shows the nodes that are down and the state of their repair."

      - alert: DormouseRepairBlocked
        expr: max by (job) (dormouse_cluster_repairs{state="blocked"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The replicas of a failed node of {{ $labels.job }} cannot be rebuilt."
          description: "Run `dormouse doctor`, which names the obstacle and its remedy."

      - alert: DormouseFollowerBehind
        expr: sum by (job, follower) (dormouse_replicas_behind) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Replicas on node {{ $labels.follower }} of {{ $labels.job }} lag behind their leaders."
          description: "Check the node's disk, load and network. Do not stop another node in the meantime."

      # A single failure causes many elections at once, so the rule looks for elections that keep occurring.
      - alert: DormouseFrequentElections
        expr: sum by (job) (increase(dormouse_raft_elections_total{kind="unplanned"}[10m])) > 0
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: "Shards of {{ $labels.job }} keep losing their leaders."
          description: "Look for a node with a slow disk, too little CPU or an unreliable network."

      # The second line keeps the alert silent while the devices of some shards are not counted.
      - alert: DormouseRegistrationsDropped
        expr: |
          sum by (job) (dormouse_devices_registered) < 0.8 * (sum by (job) (dormouse_devices_registered offset 1h) >= 100)
          unless sum by (job) (dormouse_shards_led) < sum by (job) (dormouse_shards_led offset 1h)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has lost more than 20 % of its registered devices within an hour."
          description: "Check the devices' network and the load balancer. The overview shows what the lost devices have in common."

      - alert: DormouseMemberDown
        expr: max by (job) (dormouse_cluster_nodes{state="down"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A node of {{ $labels.job }} is down. If another node fails, shards can become unavailable."
          description: "Find the node with `dormouse members list`, and start or replace it. See docs/cluster.md#replacing-a-lost-node."

      - alert: DormouseDiskFillingUp
        expr: |
          predict_linear(dormouse_store_available_bytes[6h], 24 * 3600) < 0
          and dormouse_store_available_bytes > 0
          and dormouse_store_available_bytes < dormouse_store_disk_bytes
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within a day."
          description: "Enlarge the disk, or shorten the retention period. Never delete files in the data directory. See docs/monitoring.md#a-disk-is-full."

      - alert: DormouseDiskLow
        expr: dormouse_store_space == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has less free space than --low-space."
          description: "Enlarge the disk, or shorten the retention period. Never delete files in the data directory. See docs/monitoring.md#a-disk-is-full."

      - alert: DormouseDiskFull
        expr: dormouse_store_space == 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full."
          description: "Enlarge the disk, or shorten the retention period. Never delete files in the data directory. See docs/monitoring.md#a-disk-is-full."

      - alert: DormouseDiskFails
        expr: dormouse_node_fault{kind=~"disk_fails|lost_files"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} returns errors or has lost files."
          description: "Run `dormouse doctor`, and check the disk."

      - alert: DormouseDataDamaged
        expr: dormouse_node_fault{kind="damaged_data"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A data file of {{ $labels.instance }} is damaged."
          description: "Run `dormouse doctor`. A member of a cluster repairs itself, whereas a single node must be salvaged or restored. See docs/disasters.md#files-are-damaged-or-missing."

      - alert: DormouseReplicaDiffers
        expr: dormouse_node_fault{kind="replica_differs"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A replica on {{ $labels.instance }} differs from the other replicas."
          description: "Run `dormouse doctor`, which prints the commands that save and discard the replica. See docs/disasters.md#replicas-that-differ."

      - alert: DormouseNodeImpaired
        expr: dormouse_node_fault{kind=~"disk_slow|channel_broken|catch_up_stalled|move_without_room"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has the fault {{ $labels.kind }}."
          description: "Run `dormouse doctor`, and see docs/cluster.md#half-broken-machines."

      - alert: DormouseScrubOverdue
        expr: dormouse_scrub_age_seconds > 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not verified its files for two weeks."
          description: "Run `dormouse scrub --status`, and check the load of the node."

      - alert: DormouseDiskHangs
        expr: dormouse_store_disk_hangs == 1 or increase(dormouse_store_disk_hangs_total[15m]) > 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is not responding."
          description: "Check the disk, or replace the node. In a cluster, other nodes take over its shards in the meantime."

      - alert: DormouseSlowCommits
        expr: histogram_quantile(0.99, rate(dormouse_commit_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Writes on {{ $labels.instance }} take more than half a second."
          description: "Devices start to retransmit when a response takes 2 seconds. Give the node a faster disk, or a disk that it does not share."

      - alert: DormouseDatagramsDropped
        expr: |
          rate(dormouse_datagrams_kernel_drops_total[5m]) + rate(dormouse_shell_dropped_total[5m])
          > 0.01 * rate(dormouse_datagrams_received_total[5m])
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops more than 1 % of its datagrams."
          description: "Raise the kernel setting `net.core.rmem_max` to 4 MiB. If that is not enough, add CPU cores or nodes."

      - alert: DormouseDevicesWaitLong
        expr: dormouse_waiting_room_peak_wait_seconds >= 30
        labels: {severity: warning}
        annotations:
          summary: "Within the last day, devices have waited 30 s or more in the overload queue of {{ $labels.instance }}."
          description: "Clients start to give up after 62 seconds. Spread out the times at which devices report, or add CPU cores or nodes. See docs/scale.md#devices-that-wake-together."

      - alert: DormouseDatagramsExpired
        expr: increase(dormouse_waiting_room_expired_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has dropped datagrams that had waited in its overload queue for 60 s."
          description: "Spread out the times at which devices report, or add CPU cores or nodes. If DormouseSlowCommits is also firing, check the disk."

      - alert: DormouseTCPMessagesDropped
        expr: increase(dormouse_tcp_messages_dropped_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has dropped messages that devices had sent over TCP or TLS."
          description: "Notifications among these messages are lost. Look for a full disk, an overload or a shard without a leader at that time."

      - alert: DormouseDevicesSilent
        expr: |
          sum by (job) (rate(dormouse_datagrams_received_total[15m])) == 0
          and sum by (job) (rate(dormouse_datagrams_received_total[1d])) > 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has stopped receiving datagrams from devices."
          description: "Check the load balancer, the firewall and DNS. Remove this rule if all your devices report at the same time of day."

      - alert: DormouseHandshakesFailing
        expr: |
          sum by (job) (rate(dormouse_dtls_handshakes_failed_total[10m]))
          > 0.1 + sum by (job) (rate(dormouse_dtls_handshakes_total[10m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Most DTLS handshakes with {{ $labels.job }} fail."
          description: "Run `dormouse refusals`, which lists the rejected devices and the reasons."

      - alert: DormouseRecordsWithoutSession
        expr: |
          sum by (job) (increase(dormouse_dtls_records_without_session_total[15m])) >= 50
          and sum by (job) (rate(dormouse_dtls_records_without_session_total[15m]))
          >= 0.01 * sum by (job) (rate(dormouse_datagrams_received_total[15m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} drops many DTLS records that match no session, probably because a NAT or a load balancer has changed the ports of devices without a Connection ID."
          description: "Check whether a NAT or the load balancer has changed the ports of devices without a Connection ID."

      - alert: DormouseAPIErrors
        expr: |
          sum by (job, instance) (rate(dormouse_http_requests_total{status=~"5..", route!~"/readyz|/servez"}[5m]))
          > 0.05 * sum by (job, instance) (rate(dormouse_http_requests_total{route!~"/readyz|/servez|/livez"}[5m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} fails more than 5 % of HTTP requests."
          description: "Check the status codes. 503 means that the node is overloaded or a shard has no leader, and 507 means that the disk is full. The log gives the cause of each 500 response."

      - alert: DormouseEndpointPanics
        expr: increase(dormouse_shell_panics_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "An internal error (panic) occurred on {{ $labels.instance }} while it was handling a device."
          description: "Other devices are not affected. Report the panic as a bug, and include the stack trace from the log."

      - alert: DormouseTenantOverQuota
        expr: max by (job) (dormouse_tenants_over_quota) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A tenant of {{ $labels.job }} has used up its storage quota. Data from its devices is still being stored."
          description: "Find the tenant with `dormouse tenants list`. Raise its quota, shorten its retention period, or suspend it."

      - alert: DormouseCertificateExpiring
        expr: min by (job, instance) (dormouse_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 14 days."
          description: "Find the certificate in the `certificate` label of dormouse_certificate_expiry_timestamp_seconds, replace the file, and run `dormouse reload`. A self-signed certificate is renewed by the reload alone."

      - alert: DormouseClockDiffers
        expr: abs(dormouse_clock_difference_seconds) > 3600
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} is more than an hour away from its maintenance time."
          description: "Correct or confirm the clock. See docs/disasters.md#correcting-or-confirming-the-clock."

      - alert: DormouseMaintenanceBehind
        expr: dormouse_maintenance_lag_seconds > 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The maintenance task {{ $labels.task }} is more than a day behind on {{ $labels.instance }}."
          description: "Search the node's log for errors of that task. If there are none, add processors or nodes."

      - alert: DormouseBackupOld
        expr: |
          time() - max by (job) (last_over_time(dormouse_backup_last_success_timestamp_seconds[14d]) != 0) > 2 * 86400
          or max by (job) (max_over_time(dormouse_backup_last_success_timestamp_seconds[2d])) == 0
          and count by (job) (last_over_time(dormouse_backup_last_success_timestamp_seconds[12d] offset 2d))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "No backup of {{ $labels.job }} has succeeded for two days."
          description: "Check the job that runs `dormouse backup`."

      - alert: DormouseSubscriptionLags
        expr: |
          max by (job, tenant, subscription) (dormouse_subscription_lag_seconds) > 300
          unless max by (job, tenant, subscription) (dormouse_subscription_paused) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The subscription {{ $labels.subscription }} of {{ $labels.tenant }} is more than 5 minutes behind."
          description: "Run `dormouse doctor` to see whether the target is failing or slow. The subscription's page in the web interface shows how much longer the change log will keep the undelivered changes."

      - alert: DormouseSubscriptionPaused
        expr: |
          max by (job, tenant, subscription) (dormouse_subscription_lag_seconds) > 6 * 3600
          and max by (job, tenant, subscription) (dormouse_subscription_paused) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The subscription {{ $labels.subscription }} of {{ $labels.tenant }} is paused, and changes have waited for 6 hours."
          description: "Resume or remove the subscription. Lower the rule's threshold if your change log holds less than 12 hours of changes."

      # The second line finds a gap that a node counted before Prometheus first scraped the counter.
      - alert: DormouseSubscriptionGap
        expr: |
          sum by (job, tenant, subscription) (increase(dormouse_subscription_gaps_total[1h])) > 0
          or sum by (job, tenant, subscription) (dormouse_subscription_gaps_total unless last_over_time(dormouse_subscription_gaps_total[1d] offset 1h)) > 0
        labels: {severity: critical}
        annotations:
          summary: "The subscription {{ $labels.subscription }} of {{ $labels.tenant }} has lost changes that it had not delivered yet."
          description: "The target receives a message of type `dormouse.gap` that gives the affected time range. Fetch the measurements, events and alarms of that period through the HTTP API. To prevent another gap, repair the target, or raise `--changes-size`."
