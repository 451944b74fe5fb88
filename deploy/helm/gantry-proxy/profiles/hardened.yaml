# For production: admits Prometheus to the admin port, and connects only to RocketMQ's usual ports.
# Set nameServers, clusters or xds too.
# Brokers authorize the clients. To restrict them here as well, see tls and networkPolicy.clients in values.yaml.
networkPolicy:
  metricsNamespaces: [monitoring]
  rocketmqPorts: [9876, 10911]
