# Rules for Prometheus' JMX exporter in a Kafka Streams application.
# They match the main consumer of each stream thread. The restore consumer is left out: its lag is state that is being
# loaded after a rebalance, and scaling on it would cause the next rebalance.
includeObjectNames:
  - kafka.consumer:type=consumer-fetch-manager-metrics,*
  - kafka.consumer:type=consumer-coordinator-metrics,*
  - kafka.streams:type=stream-metrics,*
  - kafka.streams:type=stream-thread-metrics,*
rules:
  # Kafka 4.1 and newer report the topic a.b twice, as a.b and a_b. This rule keeps a_b, which older versions report too.
  - pattern: 'client-id=([^,]+-StreamThread-\d+-consumer), topic=([^,.]+), partition=(\d+)><>records-lag:'
    name: kafka_consumer_consumer_fetch_manager_metrics_records_lag
    help: Records between the consumer's position and the end offset seen by its last fetch
    type: GAUGE
    labels: {client_id: $1, topic: $2, partition: $3}
    cache: true
  - pattern: 'client-id=([^,]+-StreamThread-\d+-consumer)><>rebalance-total:'
    name: kafka_consumer_consumer_coordinator_metrics_rebalance_total
    help: Rebalances completed
    type: COUNTER
    labels: {client_id: $1}
    cache: true
  - pattern: 'client-id=([^,]+-StreamThread-\d+-consumer)><>assigned-partitions:'
    name: kafka_consumer_consumer_coordinator_metrics_assigned_partitions
    help: Partitions assigned to the consumer
    type: GAUGE
    labels: {client_id: $1}
    cache: true
  - pattern: 'thread-id=([^,]+)><>process-total:'
    name: kafka_streams_stream_thread_metrics_process_total
    help: Records processed
    type: COUNTER
    labels: {thread_id: $1}
    cache: true
  # A delay target derives the capacity from these three.
  - pattern: 'thread-id=([^,]+)><>process-ratio:'
    name: kafka_streams_stream_thread_metrics_process_ratio
    help: Share of the thread's time that it spent processing records
    type: GAUGE
    labels: {thread_id: $1}
    cache: true
  - pattern: 'thread-id=([^,]+)><>blocked-time-ns-total:'
    name: kafka_streams_stream_thread_metrics_blocked_time_ns_total
    help: Nanoseconds that the thread waited for Kafka
    type: COUNTER
    labels: {thread_id: $1}
    cache: true
  - pattern: 'type=stream-metrics, client-id=([^,]+)><>version: (.+)'
    name: kafka_streams_stream_metrics_version
    help: Version of Kafka Streams
    type: GAUGE
    value: 1
    labels: {client_id: $1, version: $2}
