# For production: only KEDA may call the scaler, and triggers may name only the listed servers. Put in your addresses.
# Add --set kedaAuthentication.enabled=true, which creates the certificates for the scaler and for KEDA. Or create the
# Secret gantry-scaler-tls (tls.crt, tls.key, ca.crt), or add --set certManager.enabled=true.
grpc:
  tls:
    secretName: gantry-scaler-tls
    requireClientCertificate: true
config:
  # Keep an entry for each source, used or not: a source without a list may connect to any address.
  sources:
    rocketmq:
      allowedAddresses: ["rocketmq-namesrv.rocketmq:9876"]
    kafka:
      allowedAddresses: ["kafka.kafka:9092"]
    prometheus:
      allowedAddresses: ["prometheus.monitoring:9090"]
networkPolicy:
  metricsNamespaces: [monitoring]
