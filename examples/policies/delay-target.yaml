# As many replicas as keep the wait of a message below 30 seconds.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: delay-target
spec:
  scaleTargetRef:
    name: orders-worker
  minReplicaCount: 1
  maxReplicaCount: 24
  triggers:
    - type: external
      metadata:
        scalerAddress: gantry-scaler.gantry-system:6000
        nameServers: rocketmq-namesrv.rocketmq:9876
        topic: orders
        consumerGroup: orders-workers
        lagThreshold: "1000"
        targetDelaySeconds: "30"
        rebalanceCostSeconds: "3"
