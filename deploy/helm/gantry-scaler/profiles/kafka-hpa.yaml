# For Kafka consumers scaled by a plain HPA, without KEDA. Set caBundle and your brokers' address.
metricsApi:
  enabled: true
  tls:
    secretName: gantry-metrics-api-tls
    caBundle: UFVUIFRIRSBBVVRIT1JJVFkgSEVSRQ==
page:
  enabled: false
networkPolicy:
  sourcePorts: [9092, 9404] # the brokers and the pods' JMX exporters
config:
  metricsApi:
    # Scraped from each pod, at the port in its prometheus.io/port annotation.
    podMetrics:
      - name: kafka_consumer_consumer_fetch_manager_metrics_records_lag
    # Provides the External metrics kafka-lag and kafka-lag-seconds.
    clusters:
      - name: main
        metadata: {source: kafka, bootstrapServers: "kafka.kafka:9092", offsetResetPolicy: earliest}
