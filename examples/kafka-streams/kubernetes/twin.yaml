# A second copy of word-count on the same input, with a plain threshold. `make run-kafka-delay` runs it beside delay.yaml
# for comparison. It is not meant for a cluster.
apiVersion: v1
kind: ConfigMap
metadata:
  name: word-count-overrides
data:
  # Both copies run with the default of Kafka Streams, with which a backlog makes each rebalance slow.
  STREAMS_MAX_POLL_RECORDS: "1000"
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: twin
  annotations:
    gantry/local-env: '{"STREAMS_STATE_DIR": "$(GANTRY_VOLUME_STATE)"}'
spec:
  serviceName: twin
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: twin
  template:
    metadata:
      labels:
        app: twin
    spec:
      containers:
        - name: app
          image: word-count:1
          command: [word-count, app]
          envFrom:
            - configMapRef: {name: word-count}
            - configMapRef: {name: word-count-overrides}
          env:
            - {name: STREAMS_APPLICATION_ID, value: twin}
            - {name: OUTPUT_TOPIC, value: word-counts-twin}
          volumeMounts:
            - {name: state, mountPath: /var/lib/word-count}
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: threshold
  annotations:
    gantry/hpa-sync-period: 2s
spec:
  scaleTargetRef:
    kind: StatefulSet
    name: twin
  pollingInterval: 2
  minReplicaCount: 1
  maxReplicaCount: 8
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        scaleDown:
          stabilizationWindowSeconds: 15
  triggers:
    - type: external
      metadata:
        scalerAddress: gantry-scaler.gantry-system:6000
        source: kafka
        bootstrapServers: kafka.kafka:9092
        consumerGroup: twin
        topic: words
        # What one instance handles in half of the other's target.
        lagThreshold: "1500"
        offsetResetPolicy: earliest
        commitIntervalSeconds: "1"
