# Prometheus alerts. The chart replaces the job matcher with that of its release. See docs/monitoring/alerts.md.
groups:
  - name: gantry-scaler
    rules:
      - alert: GantryScalerDown
        expr: absent(up{job="gantry"} == 1)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No scaler can be scraped
          description: Check the pods, and that networkPolicy.metricsNamespaces admits Prometheus.
      - alert: GantryScalerCertificateExpiring
        expr: min(gantry_certificate_expiry_timestamp_seconds{job="gantry"}) - time() < 14 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A TLS certificate of the scaler expires within two weeks
          description: Renew the file that the metric gantry_certificate_expiry_timestamp_seconds names.
      - alert: GantryScalerInternalError
        expr: |
          count(
            gantry_internal_errors_total{job="gantry"} > 0
            unless gantry_internal_errors_total{job="gantry"} == gantry_internal_errors_total{job="gantry"} offset 1h
          )
        labels: {severity: warning}
        annotations:
          summary: A scaler met a bug in the last hour
          description: Search its log for "internal error at", and report that line.
      - alert: GantryScalerTriggerFailing
        expr: |
          sum by (namespace, exported_namespace, name) (rate(gantry_scaler_trigger_errors_total{job="gantry"}[5m]))
          / sum by (namespace, exported_namespace, name) (rate(gantry_scaler_trigger_questions_total{job="gantry"}[5m])) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.name }} is not being scaled"
          description: >-
            Most readings fail, so it is not scaled in, and lag does not scale it out. The scaler's log and dashboard
            give the reason.
      - alert: GantryScalerObjectNotPolled
        expr: min by (namespace, exported_namespace, name) (gantry_scaler_object_silent{job="gantry"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: KEDA does not poll {{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.name }}
          description: >-
            The ScaledObject names this scaler, but no replica gets requests for it. If a scaler's node was lost, KEDA
            still waits for it, so restart KEDA's operator, and set the chart value nodeLocal. Otherwise check
            scalerAddress, the certificates and the network policy. KEDA's operator logs the cause.
      - alert: GantryScalerMetricMissing
        expr: max by (namespace, exported_namespace, name) (gantry_scaler_object_metric_missing{job="gantry"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.name }} is not scaled by lag"
          description: >-
            KEDA has dropped the lag metric from the HPA, so cpu or memory alone can shrink the workload. Restart KEDA's
            operator to restore it.
      - alert: GantryScalerBacklogGrowing
        expr: |
          max by (namespace, exported_namespace, name) (
            gantry_scaler_trigger_lag_messages{job="gantry"} > 10 * gantry_scaler_trigger_lag_threshold_messages{job="gantry"}
            and deriv(gantry_scaler_trigger_lag_messages{job="gantry"}[15m]) > 0
          )
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The backlog of {{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.name }} keeps growing
          description: >-
            Lag is above ten times lagThreshold and has grown for 30 minutes. Check the consumers and maxReplicaCount.
      - alert: GantryScalerDelayTargetMissed
        expr: max by (namespace, exported_namespace, name) (gantry_scaler_trigger_target_missed{job="gantry"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.name }} misses its delay target"
          description: >-
            Messages wait longer than targetDelaySeconds. `gantry explain` and the ScaledObject's Events name the cause.
