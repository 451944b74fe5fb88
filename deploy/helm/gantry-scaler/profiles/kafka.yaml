# For Kafka consumers scaled by KEDA, with kafka_exporter's series on the metrics port. Set your brokers' address.
networkPolicy:
  sourcePorts: [9092]
config:
  sources:
    kafka:
      exporter:
        bootstrapServers: kafka.kafka:9092
