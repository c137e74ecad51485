# For `promtool test rules`. In each test the alert is silent at first, and then fires.
rule_files: [alerts.yaml]
evaluation_interval: 5m
tests:
  - interval: 1m
    input_series:
      - series: up{job="dormouse", instance="n1"}
        values: 1x60 0x60
    alert_rule_test:
      - {alertname: DormouseNodeDown, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseNodeDown
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1}
            exp_annotations:
              summary: "Prometheus cannot reach n1."
              description: "Read the node's log, and start the node."

  - interval: 1m
    input_series:
      - series: up{job="dormouse", instance="n1"}
        values: 1x60 0x60
    alert_rule_test:
      - {alertname: DormouseNoNodes, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseNoNodes
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "Prometheus cannot reach any dormouse node."
              description: "Check the nodes and the scrape job. The job's name must contain `dormouse`."

  - interval: 1m
    input_series:
      - series: dormouse_ready{job="dormouse", instance="n1"}
        values: 1x60 0x60
    alert_rule_test:
      - {alertname: DormouseNotReady, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseNotReady
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1}
            exp_annotations:
              summary: "n1 is not ready."
              description: "Request `/readyz` from the node. The response gives the cause."

  - interval: 1m
    input_series:
      - series: process_start_time_seconds{job="dormouse", instance="n1"}
        values: 1x30 2x29 2+60x60
    alert_rule_test:
      - {alertname: DormouseRestarting, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseRestarting
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1}
            exp_annotations:
              summary: "n1 keeps restarting."
              description: "Read the node's log, and check whether the kernel is killing the process because it runs out of memory."

  - interval: 1m
    input_series:
      - series: dormouse_shards_without_leader{job="dormouse", instance="n1"}
        values: 0x59 11 11x60
    alert_rule_test:
      - {alertname: DormouseShardsWithoutLeader, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseShardsWithoutLeader
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: critical, job: dormouse, instance: n1}
            exp_annotations:
              summary: "n1 sees no leader for some shards. Devices in these shards get no responses."
              description: "Restart the missing nodes, which /readyz lists, or repair the network between the nodes. If the nodes are permanently lost, see docs/disasters.md#most-nodes-are-down."

  - interval: 1m
    input_series:
      - series: dormouse_cluster_nodes{state="down", job="dormouse", instance="n1"}
        values: 0x55 1x4 1x60
    alert_rule_test:
      - {alertname: DormouseMemberDown, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseMemberDown
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse}
            exp_annotations:
              summary: "A node of dormouse is down. If another node fails, shards can become unavailable."
              description: "Find the node with `dormouse members list`, and start or replace it. See docs/cluster.md#replacing-a-lost-node."

  - interval: 1m
    input_series:
      - series: dormouse_store_available_bytes{job="dormouse", instance="n1"}
        values: 9000x60 9000-100x60
      - series: dormouse_store_disk_bytes{job="dormouse", instance="n1"}
        values: 20000x60 20000x60
    alert_rule_test:
      - {alertname: DormouseDiskFillingUp, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseDiskFillingUp
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1}
            exp_annotations:
              summary: "The disk of n1 will be full within a day."
              description: "Enlarge the disk, or shorten the retention period. Never delete files in the data directory. See docs/monitoring.md#a-disk-is-full."

  - interval: 1m
    input_series:
      - series: dormouse_store_space{job="dormouse", instance="n1"}
        values: 0x60 1x60
    alert_rule_test:
      - {alertname: DormouseDiskLow, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseDiskLow
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1}
            exp_annotations:
              summary: "The disk of n1 has less free space than --low-space."
              description: "Enlarge the disk, or shorten the retention period. Never delete files in the data directory. See docs/monitoring.md#a-disk-is-full."

  - interval: 1m
    input_series:
      - series: dormouse_store_space{job="dormouse", instance="n1"}
        values: 1x60 2x60
    alert_rule_test:
      - {alertname: DormouseDiskFull, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseDiskFull
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: critical, job: dormouse, instance: n1}
            exp_annotations:
              summary: "The disk of n1 is full."
              description: "Enlarge the disk, or shorten the retention period. Never delete files in the data directory. See docs/monitoring.md#a-disk-is-full."

  - interval: 1m
    input_series:
      - series: dormouse_store_disk_hangs{job="dormouse", instance="n1"}
        values: 0x60 1x60
    alert_rule_test:
      - {alertname: DormouseDiskHangs, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseDiskHangs
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: critical, job: dormouse, instance: n1}
            exp_annotations:
              summary: "The disk of n1 is not responding."
              description: "Check the disk, or replace the node. In a cluster, other nodes take over its shards in the meantime."

  - interval: 1m
    input_series:
      - series: dormouse_commit_seconds_bucket{le="0.1024", job="dormouse", instance="n1"}
        values: 0+100x60 6000+50x60
      - series: dormouse_commit_seconds_bucket{le="1.6384", job="dormouse", instance="n1"}
        values: 0+100x60 6000+100x60
      - series: dormouse_commit_seconds_bucket{le="+Inf", job="dormouse", instance="n1"}
        values: 0+100x60 6000+100x60
    alert_rule_test:
      - {alertname: DormouseSlowCommits, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseSlowCommits
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1}
            exp_annotations:
              summary: "Writes on n1 take more than half a second."
              description: "Devices start to retransmit when a response takes 2 seconds. Give the node a faster disk, or a disk that it does not share."

  - interval: 1m
    input_series:
      - series: dormouse_datagrams_kernel_drops_total{job="dormouse", instance="n1"}
        values: 0+1x60 60+50x60
      - series: dormouse_shell_dropped_total{job="dormouse", instance="n1"}
        values: 0x60 0x60
      - series: dormouse_datagrams_received_total{job="dormouse", instance="n1"}
        values: 0+1000x60 60000+1000x60
    alert_rule_test:
      - {alertname: DormouseDatagramsDropped, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseDatagramsDropped
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1}
            exp_annotations:
              summary: "n1 drops more than 1 % of its datagrams."
              description: "Raise the kernel setting `net.core.rmem_max` to 4 MiB. If that is not enough, add CPU cores or nodes."

  - interval: 1m
    input_series:
      - series: dormouse_waiting_room_peak_wait_seconds{job="dormouse", instance="n1"}
        values: 29x60 60x120
      - series: dormouse_waiting_room_expired_total{job="dormouse", instance="n1"}
        values: 0x60 500x120
    alert_rule_test:
      - {alertname: DormouseDevicesWaitLong, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseDevicesWaitLong
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1}
            exp_annotations:
              summary: "Within the last day, devices have waited 30 s or more in the overload queue of n1."
              description: "Clients start to give up after 62 seconds. Spread out the times at which devices report, or add CPU cores or nodes. See docs/scale.md#devices-that-wake-together."
      - {alertname: DormouseDatagramsExpired, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseDatagramsExpired
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical, job: dormouse, instance: n1}
            exp_annotations:
              summary: "n1 has dropped datagrams that had waited in its overload queue for 60 s."
              description: "Spread out the times at which devices report, or add CPU cores or nodes. If DormouseSlowCommits is also firing, check the disk."
      - {alertname: DormouseDatagramsExpired, eval_time: 3h, exp_alerts: []}

  - interval: 1m
    input_series:
      - series: dormouse_tcp_messages_dropped_total{job="dormouse", instance="n1"}
        values: 0x60 1x60
    alert_rule_test:
      - {alertname: DormouseTCPMessagesDropped, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseTCPMessagesDropped
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1}
            exp_annotations:
              summary: "n1 has dropped messages that devices had sent over TCP or TLS."
              description: "Notifications among these messages are lost. Look for a full disk, an overload or a shard without a leader at that time."

  - interval: 1m
    input_series:
      - series: dormouse_datagrams_received_total{job="dormouse", instance="n1"}
        values: 0+6000x60 360000x60
    alert_rule_test:
      - {alertname: DormouseDevicesSilent, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseDevicesSilent
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: critical, job: dormouse}
            exp_annotations:
              summary: "dormouse has stopped receiving datagrams from devices."
              description: "Check the load balancer, the firewall and DNS. Remove this rule if all your devices report at the same time of day."

  - interval: 1m
    input_series:
      - series: dormouse_dtls_handshakes_failed_total{kind="wrong_key", job="dormouse", instance="n1"}
        values: 0+5x60 300+100x60
      - series: dormouse_dtls_handshakes_total{job="dormouse", instance="n1"}
        values: 0+20x60 1200+20x60
    alert_rule_test:
      - {alertname: DormouseHandshakesFailing, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseHandshakesFailing
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse}
            exp_annotations:
              summary: "Most DTLS handshakes with dormouse fail."
              description: "Run `dormouse refusals`, which lists the rejected devices and the reasons."

  - interval: 1m
    input_series:
      - series: dormouse_dtls_records_without_session_total{job="dormouse", instance="n1"}
        values: 0+5x60 300+100x60
      - series: dormouse_datagrams_received_total{job="dormouse", instance="n1"}
        values: 0+1000x121
    alert_rule_test:
      - {alertname: DormouseRecordsWithoutSession, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseRecordsWithoutSession
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse}
            exp_annotations:
              summary: "dormouse drops many DTLS records that match no session, probably because a NAT or a load balancer has changed the ports of devices without a Connection ID."
              description: "Check whether a NAT or the load balancer has changed the ports of devices without a Connection ID."

  - interval: 1m
    input_series:
      - series: dormouse_http_requests_total{status="503", route="/platform", job="dormouse", instance="n1"}
        values: 0+1x60 60+20x60
      - series: dormouse_http_requests_total{status="200", route="/platform", job="dormouse", instance="n1"}
        values: 0+100x60 6000+100x60
    alert_rule_test:
      - {alertname: DormouseAPIErrors, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseAPIErrors
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1}
            exp_annotations:
              summary: "n1 fails more than 5 % of HTTP requests."
              description: "Check the status codes. 503 means that the node is overloaded or a shard has no leader, and 507 means that the disk is full. The log gives the cause of each 500 response."

  - interval: 1m
    input_series:
      - series: dormouse_shell_panics_total{job="dormouse", instance="n1"}
        values: 0x60 0x50 1x9
    alert_rule_test:
      - {alertname: DormouseEndpointPanics, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseEndpointPanics
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1}
            exp_annotations:
              summary: "An internal error (panic) occurred on n1 while it was handling a device."
              description: "Other devices are not affected. Report the panic as a bug, and include the stack trace from the log."

  - interval: 1m
    input_series:
      - series: dormouse_certificate_expiry_timestamp_seconds{certificate="http", job="dormouse", instance="n1"}
        values: 1214000x60 1214000x60
    alert_rule_test:
      - {alertname: DormouseCertificateExpiring, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseCertificateExpiring
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1}
            exp_annotations:
              summary: "A certificate of n1 expires within 14 days."
              description: "Find the certificate in the `certificate` label of dormouse_certificate_expiry_timestamp_seconds, replace the file, and run `dormouse reload`. A self-signed certificate is renewed by the reload alone."

  - interval: 1m
    input_series:
      - series: dormouse_backup_last_success_timestamp_seconds{job="dormouse", instance="n1"}
        values: -168000x60 -168000x60
    alert_rule_test:
      - {alertname: DormouseBackupOld, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseBackupOld
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse}
            exp_annotations:
              summary: "No backup of dormouse has succeeded for two days."
              description: "Check the job that runs `dormouse backup`."

  - interval: 1h
    input_series:
      - series: dormouse_backup_last_success_timestamp_seconds{job="dormouse", instance="n1"}
        values: 0x50
    alert_rule_test:
      - {alertname: DormouseBackupOld, eval_time: 47h, exp_alerts: []}
      - alertname: DormouseBackupOld
        eval_time: 49h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse}
            exp_annotations:
              summary: "No backup of dormouse has succeeded for two days."
              description: "Check the job that runs `dormouse backup`."

  - interval: 1m
    input_series:
      - series: dormouse_clock_difference_seconds{job="dormouse", instance="n1"}
        values: 600x60 -7200x60
      - series: dormouse_maintenance_lag_seconds{job="dormouse", instance="n1", task="packing"}
        values: 7200x60 90000x60
    alert_rule_test:
      - {alertname: DormouseClockDiffers, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseClockDiffers
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1}
            exp_annotations:
              summary: "The clock of n1 is more than an hour away from its maintenance time."
              description: "Correct or confirm the clock. See docs/disasters.md#correcting-or-confirming-the-clock."
      - {alertname: DormouseMaintenanceBehind, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseMaintenanceBehind
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1, task: packing}
            exp_annotations:
              summary: "The maintenance task packing is more than a day behind on n1."
              description: "Search the node's log for errors of that task. If there are none, add processors or nodes."

  - interval: 1m
    input_series:
      - series: dormouse_tenants_over_quota{job="dormouse", instance="n1"}
        values: 0x60 1x60
    alert_rule_test:
      - {alertname: DormouseTenantOverQuota, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseTenantOverQuota
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse}
            exp_annotations:
              summary: "A tenant of dormouse has used up its storage quota. Data from its devices is still being stored."
              description: "Find the tenant with `dormouse tenants list`. Raise its quota, shorten its retention period, or suspend it."

  - interval: 1m
    input_series:
      - series: dormouse_subscription_lag_seconds{job="dormouse", instance="n1", tenant="acme", subscription="plant"}
        values: 0x60 0+60x500
      - series: dormouse_subscription_lag_seconds{job="dormouse", instance="n2", tenant="acme", subscription="plant"}
        values: 0x560
      - series: dormouse_subscription_paused{job="dormouse", instance="n1", tenant="acme", subscription="plant"}
        values: 0x560
      - series: dormouse_subscription_lag_seconds{job="dormouse", instance="n1", tenant="acme", subscription="archive"}
        values: 0+60x560
      - series: dormouse_subscription_paused{job="dormouse", instance="n1", tenant="acme", subscription="archive"}
        values: 1x560
    alert_rule_test:
      - {alertname: DormouseSubscriptionLags, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseSubscriptionLags
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, tenant: acme, subscription: plant}
            exp_annotations:
              summary: "The subscription plant of acme is more than 5 minutes behind."
              description: "Run `dormouse doctor` to see whether the target is failing or slow. The subscription's page in the web interface shows how much longer the change log will keep the undelivered changes."
      - {alertname: DormouseSubscriptionPaused, eval_time: 2h, exp_alerts: []}
      - alertname: DormouseSubscriptionPaused
        eval_time: 8h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, tenant: acme, subscription: archive}
            exp_annotations:
              summary: "The subscription archive of acme is paused, and changes have waited for 6 hours."
              description: "Resume or remove the subscription. Lower the rule's threshold if your change log holds less than 12 hours of changes."

  - interval: 1m
    input_series:
      - series: dormouse_subscription_gaps_total{job="dormouse", instance="n1", tenant="acme", subscription="plant"}
        values: 0x100 1x300
      - series: dormouse_subscription_gaps_total{job="dormouse", instance="n1", tenant="acme", subscription="restored"}
        values: _x240 1x160
    alert_rule_test:
      - {alertname: DormouseSubscriptionGap, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseSubscriptionGap
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: critical, job: dormouse, tenant: acme, subscription: plant}
            exp_annotations:
              summary: "The subscription plant of acme has lost changes that it had not delivered yet."
              description: "The target receives a message of type `dormouse.gap` that gives the affected time range. Fetch the measurements, events and alarms of that period through the HTTP API. To prevent another gap, repair the target, or raise `--changes-size`."
      - {alertname: DormouseSubscriptionGap, eval_time: 3h, exp_alerts: []}
      - alertname: DormouseSubscriptionGap
        eval_time: 250m
        exp_alerts:
          - exp_labels: {severity: critical, job: dormouse, tenant: acme, subscription: restored}
            exp_annotations:
              summary: "The subscription restored of acme has lost changes that it had not delivered yet."
              description: "The target receives a message of type `dormouse.gap` that gives the affected time range. Fetch the measurements, events and alarms of that period through the HTTP API. To prevent another gap, repair the target, or raise `--changes-size`."
      - {alertname: DormouseSubscriptionGap, eval_time: 6h, exp_alerts: []}

  - interval: 1m
    input_series:
      - series: dormouse_shards_unavailable{job="dormouse", instance="n1"}
        values: 0x20 9x39 3x60
      - series: dormouse_shards_without_leader{job="dormouse", instance="n1"}
        values: 0x20 9x39 3x60
      - series: dormouse_shards_unavailable{job="dormouse", instance="n2"}
        values: 0x121
      - series: dormouse_shards_without_leader{job="dormouse", instance="n2"}
        values: 0x60 3x60
      - series: dormouse_shards_without_leader{job="dormouse", instance="n3"}
        values: 0x60 stale
    alert_rule_test:
      - {alertname: DormouseShardsUnavailable, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseShardsUnavailable
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: critical, job: dormouse}
            exp_annotations:
              summary: "No node of dormouse can serve some of the shards."
              description: "Run `dormouse doctor`, and start the nodes that it names."

  - interval: 1m
    input_series:
      - series: dormouse_replicas_missing{job="dormouse", instance="n1"}
        values: 0x50 4x9 0x60
      - series: dormouse_replicas_missing{job="dormouse", instance="n2"}
        values: 0x60 4x60
      - series: dormouse_replicas_missing{job="dormouse", instance="n3"}
        values: 0x50 stale
    alert_rule_test:
      - {alertname: DormouseReplicasMissing, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseReplicasMissing
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse}
            exp_annotations:
              summary: "Shards of dormouse have fewer replicas than they should."
              description: "Run `dormouse members list`, which shows the nodes that are down and the state of their repair."

  - interval: 1m
    input_series:
      - series: dormouse_cluster_repairs{job="dormouse", instance="n1", state="running"}
        values: 1x60 0x60
      - series: dormouse_cluster_repairs{job="dormouse", instance="n1", state="blocked"}
        values: 0x60 1x60
    alert_rule_test:
      - {alertname: DormouseRepairBlocked, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseRepairBlocked
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse}
            exp_annotations:
              summary: "The replicas of a failed node of dormouse cannot be rebuilt."
              description: "Run `dormouse doctor`, which names the obstacle and its remedy."

  - interval: 1m
    input_series:
      - series: dormouse_replicas_behind{job="dormouse", instance="n1", follower="n3"}
        values: 0x56 2x55 0x9
      - series: dormouse_replicas_behind{job="dormouse", instance="n2", follower="n3"}
        values: 0x112 2x9
    alert_rule_test:
      - {alertname: DormouseFollowerBehind, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseFollowerBehind
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, follower: n3}
            exp_annotations:
              summary: "Replicas on node n3 of dormouse lag behind their leaders."
              description: "Check the node's disk, load and network. Do not stop another node in the meantime."

  - interval: 1m
    input_series:
      - series: dormouse_raft_elections_total{job="dormouse", instance="n1", kind="unplanned"}
        values: 0x45 30x24 30+1x50
      - series: dormouse_raft_elections_total{job="dormouse", instance="n1", kind="planned"}
        values: 0+1x120
    alert_rule_test:
      - {alertname: DormouseFrequentElections, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseFrequentElections
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse}
            exp_annotations:
              summary: "Shards of dormouse keep losing their leaders."
              description: "Look for a node with a slow disk, too little CPU or an unreliable network."

  - interval: 1m
    input_series:
      - series: dormouse_devices_registered{job="dormouse", instance="n1"}
        values: 500x120 1000x69 700x50
      - series: dormouse_shards_led{job="dormouse", instance="n1"}
        values: 4x120 8x120
      - series: dormouse_devices_registered{job="dormouse", instance="n2"}
        values: 500x80 stale
      - series: dormouse_shards_led{job="dormouse", instance="n2"}
        values: 4x80 stale
    alert_rule_test:
      - {alertname: DormouseRegistrationsDropped, eval_time: 2h, exp_alerts: []}
      - alertname: DormouseRegistrationsDropped
        eval_time: 4h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse}
            exp_annotations:
              summary: "dormouse has lost more than 20 % of its registered devices within an hour."
              description: "Check the devices' network and the load balancer. The overview shows what the lost devices have in common."

  - interval: 1m
    input_series:
      - series: dormouse_node_fault{job="dormouse", instance="n1", kind="disk_fails"}
        values: 0x60 1x60
    alert_rule_test:
      - {alertname: DormouseDiskFails, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseDiskFails
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: critical, job: dormouse, instance: n1, kind: disk_fails}
            exp_annotations:
              summary: "The disk of n1 returns errors or has lost files."
              description: "Run `dormouse doctor`, and check the disk."

  - interval: 1m
    input_series:
      - series: dormouse_node_fault{job="dormouse", instance="n1", kind="damaged_data"}
        values: 0x60 1x60
    alert_rule_test:
      - {alertname: DormouseDataDamaged, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseDataDamaged
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: critical, job: dormouse, instance: n1, kind: damaged_data}
            exp_annotations:
              summary: "A data file of n1 is damaged."
              description: "Run `dormouse doctor`. A member of a cluster repairs itself, whereas a single node must be salvaged or restored. See docs/disasters.md#files-are-damaged-or-missing."

  - interval: 1m
    input_series:
      - series: dormouse_node_fault{job="dormouse", instance="n1", kind="replica_differs"}
        values: 0x60 1x60
    alert_rule_test:
      - {alertname: DormouseReplicaDiffers, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseReplicaDiffers
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: critical, job: dormouse, instance: n1, kind: replica_differs}
            exp_annotations:
              summary: "A replica on n1 differs from the other replicas."
              description: "Run `dormouse doctor`, which prints the commands that save and discard the replica. See docs/disasters.md#replicas-that-differ."

  - interval: 1m
    input_series:
      - series: dormouse_node_fault{job="dormouse", instance="n1", kind="channel_broken"}
        values: 0x60 1x60
    alert_rule_test:
      - {alertname: DormouseNodeImpaired, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseNodeImpaired
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1, kind: channel_broken}
            exp_annotations:
              summary: "n1 has the fault channel_broken."
              description: "Run `dormouse doctor`, and see docs/cluster.md#half-broken-machines."

  - interval: 1m
    input_series:
      - series: dormouse_scrub_age_seconds{job="dormouse", instance="n1"}
        values: 700000x60 1300000x60
    alert_rule_test:
      - {alertname: DormouseScrubOverdue, eval_time: 1h, exp_alerts: []}
      - alertname: DormouseScrubOverdue
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, job: dormouse, instance: n1}
            exp_annotations:
              summary: "n1 has not verified its files for two weeks."
              description: "Run `dormouse scrub --status`, and check the load of the node."
