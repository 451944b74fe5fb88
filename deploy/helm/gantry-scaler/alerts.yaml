# Prometheus alerts. The chart replaces the job matcher, and the commands' namespace and Deployment, with those of its
# release. See docs/monitoring/alerts.md.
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
          max by (namespace, exported_namespace, name) (
            sum by (namespace, exported_namespace, name, topics, group, name_servers, source, subject, address) (
              rate(gantry_scaler_trigger_errors_total{job="gantry"}[5m])
            )
            / sum by (namespace, exported_namespace, name, topics, group, name_servers, source, subject, address) (
              rate(gantry_scaler_trigger_questions_total{job="gantry"}[5m])
            ) > 0.5
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.name }} is not being scaled"
          description: >-
            Most readings of one of its triggers fail, so it is not scaled in, and that trigger does not scale it out.
            For the reason, run `kubectl --namespace=gantry-system exec deploy/gantry-scaler --
            gantry explain {{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.name }}`.
      - alert: GantryScalerScaleInBlocked
        expr: |
          max by (namespace, exported_namespace, name) (
            avg_over_time(gantry_scaler_trigger_scale_in_blocked{job="gantry"}[5m])
          ) > 0.5
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.name }} cannot be scaled in"
          description: >-
            Its lag has been only a lower bound for an hour, because a permission or a consumer's report is missing, or
            one broker after another. To see which, run `kubectl --namespace=gantry-system exec deploy/gantry-scaler --
            gantry explain {{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.name }}`.
      - alert: GantryScalerPartMissing
        expr: max by (namespace, exported_namespace, name) (gantry_scaler_trigger_part_missing{job="gantry"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.name }} is scaled without a part"
          description: >-
            A broker, a partition, a topic or Prometheus' storage has been missing for over an hour, and counts as empty.
            To see which, run `kubectl --namespace=gantry-system exec deploy/gantry-scaler --
            gantry explain {{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.name }}`.
            If a broker or topic was removed on purpose, add it to the chart value config.retired.brokers or
            config.retired.topics.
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
            For the present size and its limits, run `kubectl --namespace=gantry-system exec deploy/gantry-scaler --
            gantry explain {{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.name }}`.
      - alert: GantryScalerDelayTargetMissed
        expr: max by (namespace, exported_namespace, name) (gantry_scaler_trigger_target_missed{job="gantry"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.name }} misses its delay target"
          description: >-
            Messages wait longer than targetDelaySeconds. For the cause, run
            `kubectl --namespace=gantry-system exec deploy/gantry-scaler --
            gantry explain {{ or $labels.exported_namespace $labels.namespace }}/{{ $labels.name }}`.
