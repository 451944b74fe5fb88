# Workers that subscribe to some tags only. Other messages neither wake them nor count as lag. See docs/monitoring/lag.md.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: orders
spec:
  scaleTargetRef:
    name: orders-worker
  minReplicaCount: 0
  maxReplicaCount: 20
  triggers:
    - type: external-push
      metadata:
        scalerAddress: gantry-scaler.gantry-system:6000
        nameServers: rocketmq-namesrv.rocketmq:9876
        topic: orders
        consumerGroup: orders-workers
        lagThreshold: "300"
        # Applies until the scaler has seen the workers' subscription. For SQL92, use sqlFilter: "total > 100".
        tagFilter: "paid || refunded"
        # Replicas are kept while one of these is down, even if the scaler restarts meanwhile.
        expectedBrokers: broker-a,broker-b
