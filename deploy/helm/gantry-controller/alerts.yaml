# Prometheus alerts. The chart replaces the job matcher with that of its release. See docs/monitoring/alerts.md.
groups:
  - name: gantry-controller
    rules:
      - alert: GantryControllerDown
        expr: absent(up{job="gantry"} == 1)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No controller can be scraped
          description: Check the pods, and that networkPolicy.metricsNamespaces admits Prometheus.
      - alert: GantryControllerCertificateExpiring
        expr: min(gantry_certificate_expiry_timestamp_seconds{job="gantry"}) - time() < 14 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A TLS certificate of the controller expires within two weeks
          description: Renew the file that the metric gantry_certificate_expiry_timestamp_seconds names.
      - alert: GantryControllerInternalError
        expr: |
          count(
            gantry_internal_errors_total{job="gantry"} > 0
            unless gantry_internal_errors_total{job="gantry"} == gantry_internal_errors_total{job="gantry"} offset 1h
          )
        labels: {severity: warning}
        annotations:
          summary: A controller met a bug in the last hour
          description: Search its log for "internal error at", and report that line.
      - alert: GantryControllerNoLeader
        expr: max(gantry_controller_leader_known{job="gantry"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The controllers have no leader
          description: Brokers cannot fail over. Start a majority, and check the network between them.
      - alert: GantryControllerMemberDown
        expr: max by (member) (gantry_controller_member_alive{job="gantry"}) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Controller {{ $labels.member }} is down
          description: Run gantry doctor to see how many more may fail.
      - alert: GantryControllerDiskStalled
        expr: max by (instance) (gantry_controller_raft_silent_seconds{job="gantry"}) > 10
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Controller {{ $labels.instance }} cannot write its log
          description: Check its volume.
      - alert: GantryControllerSetWithoutMaster
        expr: max(gantry_controller_sets{job="gantry",state="no_master"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A replica set has no master
          description: Sends to it fail. The controller's dashboard shows which broker to start.
      - alert: GantryControllerSetDegraded
        expr: min(gantry_controller_sets{job="gantry",state="degraded"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A replica set has a broker that is down or out of sync
          description: It may not survive the loss of its master. See gantry controller sets.
      - alert: GantryControllerBrokersUnknown
        expr: |
          max(gantry_controller_unknown_brokers{job="gantry"} + gantry_controller_import_pending{job="gantry"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Some brokers cannot fail over
          description: >-
            The controllers do not know them, or the Java controller's data is not imported. Run gantry doctor.
      - alert: GantryControllerSlaveLacksMetadata
        expr: max(gantry_controller_slaves_lacking_metadata{job="gantry"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: A slave lacks topics or subscription groups of its master
          description: A failover can lose them. Run gantry controller status.
      - alert: GantryControllerQueueMismatch
        expr: max(gantry_controller_slaves_with_mismatched_queues{job="gantry"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Queues end at different offsets on a master and its slave
          description: Changes of master can lose their messages. Run gantry controller status for the remedy.
      - alert: GantryControllerSetStalled
        expr: max(gantry_controller_sets_stalled{job="gantry"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A replica set confirms no new message
          description: Its master waits for a slave, and consumers get nothing new. Run gantry controller status.
      - alert: GantryControllerMessagesLost
        expr: max(gantry_controller_short_log_elected{job="gantry"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A master that lacks acknowledged messages was elected in the last hour
          description: Every in-sync broker had lost the end of its log. Run gantry controller status.
      - alert: GantryControllerStateOutOfDate
        expr: max(gantry_controller_sets_behind_brokers{job="gantry"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A broker has a higher epoch than the controllers, or a restored state is not confirmed
          description: Its replica set may not fail over. Run gantry controller status.
