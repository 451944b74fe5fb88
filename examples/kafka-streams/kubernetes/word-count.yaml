# The Kafka Streams application. Apply it with either keda.yaml or hpa.yaml; see docs/autoscaling/kafka.md.
# `make run-kafka` runs the same files as local processes. A cluster ignores the gantry/ annotations.
apiVersion: v1
kind: ConfigMap
metadata:
  name: word-count
data:
  KAFKA_BOOTSTRAP_SERVERS: kafka.kafka:9092
  # One instance handles about 100 records a second.
  RECORD_COST_MS: "10"
  # Counts stay exact even if a pod is killed.
  STREAMS_PROCESSING_GUARANTEE: exactly_once_v2
  # Lag is measured from committed offsets. Keep commitIntervalSeconds of the trigger equal to this.
  STREAMS_COMMIT_INTERVAL_MS: "1000"
  # An instance learns of a rebalance from a heartbeat, and joins it after finishing the records it has polled.
  # With 50 records in a poll, a busy instance can miss every round of a rebalance until its backlog is gone.
  STREAMS_HEARTBEAT_INTERVAL_MS: "1000"
  STREAMS_MAX_POLL_RECORDS: "10"
  # The state is small, so move tasks at once. By default a task with over 10,000 changelog records waits 10 minutes.
  STREAMS_ACCEPTABLE_RECOVERY_LAG: "1000000"
  STREAMS_PROBING_REBALANCE_INTERVAL_MS: "60000"
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: word-count
  annotations:
    gantry/local-env: >-
      {"METRICS_ADDRESS": "127.0.0.1:$(GANTRY_PORT_METRICS)", "STREAMS_STATE_DIR": "$(GANTRY_VOLUME_STATE)"}
spec:
  serviceName: word-count
  # New pods start together and can share one rebalance.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: word-count
  template:
    metadata:
      labels:
        app: word-count
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9404"
    spec:
      automountServiceAccountToken: false
      # A Service named streams would otherwise add STREAMS_* variables.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: app
          image: word-count:1
          command: [word-count, app]
          envFrom:
            - configMapRef: {name: word-count}
            - configMapRef: {name: word-count-overrides, optional: true}
          env:
            - {name: METRICS_ADDRESS, value: "0.0.0.0:9404"}
            - {name: STREAMS_STATE_DIR, value: /var/lib/word-count/state}
          ports:
            - {name: metrics, containerPort: 9404}
          volumeMounts:
            - {name: state, mountPath: /var/lib/word-count}
          resources:
            requests: {cpu: 200m, memory: 384Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
