# For production: admits Prometheus to the admin port. Set nameServers, clusters or xds too.
# Brokers authorize the clients. To restrict them here as well, see tls and networkPolicy.clients in values.yaml.
networkPolicy:
  metricsNamespaces: [monitoring]
