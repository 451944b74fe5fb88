# Prometheus alerts. The chart replaces the job matcher with that of its release. See docs/monitoring/alerts.md.
groups:
  - name: gantry-proxy
    rules:
      - alert: GantryProxyDown
        expr: absent(up{job="gantry"} == 1)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No proxy can be scraped
          description: Check the pods, and that networkPolicy.metricsNamespaces admits Prometheus.
      - alert: GantryProxyCertificateExpiring
        expr: min(gantry_certificate_expiry_timestamp_seconds{job="gantry"}) - time() < 14 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A TLS certificate of the proxy expires within two weeks
          description: Renew the file that the metric gantry_certificate_expiry_timestamp_seconds names.
      - alert: GantryProxyInternalError
        expr: |
          count(
            gantry_internal_errors_total{job="gantry"} > 0
            unless gantry_internal_errors_total{job="gantry"} == gantry_internal_errors_total{job="gantry"} offset 1h
          )
        labels: {severity: warning}
        annotations:
          summary: A proxy met a bug in the last hour
          description: Search its log for "internal error at", and report that line.
      - alert: GantryProxyClusterUnreachable
        expr: min by (cluster) (gantry_proxy_cluster_reachable{job="gantry"}) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: A proxy gets no routes for cluster {{ $labels.cluster }}
          description: It serves cached routes only. Check the name servers or the control plane.
      - alert: GantryProxyBrokerUnresponsive
        expr: |
          max by (broker_address) (gantry_proxy_broker_ejected{job="gantry"} + gantry_proxy_broker_hangs{job="gantry"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Broker {{ $labels.broker_address }} does not respond to a proxy
          description: Check the broker's process, disk and replication.
      - alert: GantryProxyRequestsFailing
        expr: |
          sum by (cluster) (rate(gantry_proxy_failures_total{job="gantry",request=~"SEND_.*"}[5m]))
          / sum by (cluster) (rate(gantry_proxy_requests_total{job="gantry",request=~"SEND_.*"}[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Over 5% of sends to cluster {{ $labels.cluster }} fail
          description: The proxy's dashboard shows the topics and brokers.
      - alert: GantryProxyConnectionsRefused
        expr: sum(rate(gantry_proxy_connections_refused_total{job="gantry"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A proxy is refusing clients
          description: Raise connectionsMax, or add replicas.
      - alert: GantryProxyConfigInvalid
        expr: min(gantry_proxy_config_valid{job="gantry"}) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A proxy's routes file is invalid
          description: Running pods keep the previous routes, but new pods will not start. The log gives the reason.
      - alert: GantryProxyUsersUnchecked
        expr: max(gantry_proxy_acl_unchecked{job="gantry"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A broker stores users that neither it nor a proxy checks
          description: New pods will not start. Set acl.enabled, or add --acl=false to extraArgs. The log names the broker.
      # Each restart of a broker fails some pulls. The window is short, so that the restarts of a rollout do not add up.
      - alert: GantryProxyConsumersFailing
        expr: |
          sum by (topic) (rate(
            gantry_proxy_failures_total{job="gantry",request=~"(LITE_)?PULL_MESSAGE|QUERY_CONSUMER_OFFSET"}[2m]
          )) > 0.02
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Consumers of topic {{ $labels.topic }} keep getting errors from a proxy
          description: The log gives the reason. With a second broker, clients that name no broker need --broker-ports.
      - alert: GantryProxyGroupNotConverted
        expr: max by (group, reason) (gantry_proxy_pop_objections{job="gantry"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Consumers of group {{ $labels.group }} are not served by POP ({{ $labels.reason }})
          description: They keep pulling, or a converted group refuses them. The log and the dashboard name the remedy.
      - alert: GantryProxyPopWindowWidened
        expr: sum by (group) (increase(gantry_proxy_pop_widened_windows_total{job="gantry"}[30m])) > 0
        labels: {severity: warning}
        annotations:
          summary: A consumer of group {{ $labels.group }} had free handlers, but got no messages
          description: Look for handlers that panic, or set --pull-via-pop-concurrency. The log names the topic.
