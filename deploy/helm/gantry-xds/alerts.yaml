# Prometheus alerts. The chart replaces the job matcher with that of its release. See docs/monitoring/alerts.md.
groups:
  - name: gantry-xds
    rules:
      - alert: GantryXdsDown
        expr: absent(up{job="gantry"} == 1)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No control plane replica can be scraped
          description: Check the pods, and that networkPolicy.metricsNamespaces admits Prometheus.
      - alert: GantryXdsCertificateExpiring
        expr: min(gantry_certificate_expiry_timestamp_seconds{job="gantry"}) - time() < 14 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A TLS certificate of the control plane expires within two weeks
          description: Renew the file that the metric gantry_certificate_expiry_timestamp_seconds names.
      - alert: GantryXdsInternalError
        expr: |
          count(
            gantry_internal_errors_total{job="gantry"} > 0
            unless gantry_internal_errors_total{job="gantry"} == gantry_internal_errors_total{job="gantry"} offset 1h
          )
        labels: {severity: warning}
        annotations:
          summary: A control plane replica met a bug in the last hour
          description: Search its log for "internal error at", and report that line.
      - alert: GantryXdsNameServersDown
        expr: min by (cluster) (gantry_xds_name_servers_up{job="gantry"}) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No name server of cluster {{ $labels.cluster }} lists brokers
          description: Proxies keep their last routes. Check the name servers.
      - alert: GantryXdsUpdatesRejected
        expr: sum by (type) (gantry_xds_ack_state_streams{job="gantry",state="nacked"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Proxies reject {{ $labels.type }} resources
          description: /proxies on the admin port gives the error.
      - alert: GantryXdsConfigInvalid
        expr: min(gantry_xds_config_valid{job="gantry"}) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The control plane's routes file is invalid
          description: Running pods keep the previous routes, but new pods will not start. The log gives the reason.
