# One replica for every 1,000 messages of lag. Compare it with delay-target.yaml in `gantry simulate`.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: threshold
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
