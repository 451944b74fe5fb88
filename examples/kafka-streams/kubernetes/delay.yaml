# Scales word-count so that no record waits over 30 s. A cluster needs KEDA and the chart's `kafka` profile.
# The intervals are short so that a burst plays out in two minutes; docs/autoscaling/kafka.md has values for production.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: word-count
  annotations:
    gantry/hpa-sync-period: 2s
    gantry/load-command: '["word-count", "load", "$(LOAD_PROFILE)"]'
spec:
  scaleTargetRef:
    kind: StatefulSet
    name: word-count
  pollingInterval: 2
  minReplicaCount: 1
  # The trigger stops at the partition count, 4, because further instances would be idle.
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
        consumerGroup: word-count
        topic: words
        targetDelaySeconds: "30"
        # Applies only until the capacity is known.
        lagThreshold: "1500"
        offsetResetPolicy: earliest
        commitIntervalSeconds: "1"
