# Classic consumers: one queue has one consumer, so more workers than queues would idle. allowIdleConsumers lets them, as
# stand-ins that take over at once.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: orders
spec:
  scaleTargetRef:
    name: orders-worker
  triggers:
    - type: external
      metadata:
        scalerAddress: gantry-scaler.gantry-system:6000
        nameServers: rocketmq-namesrv.rocketmq:9876
        topic: orders
        consumerGroup: orders-workers
        lagThreshold: "300"
        allowIdleConsumers: "true"
