# Classic consumers, counted closely: at most as many workers as queues have lag, queues whose backlog does not move (a poison
# message) do not count, and the number of workers divides the number of queues.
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
        limitToQueuesWithLag: "true"
        excludePersistentLag: "true"
        ensureEvenDistributionOfQueues: "true"
