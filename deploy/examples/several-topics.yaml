# One group that consumes several topics: their lag is added up. Messages that wait for a retry need a worker
# too and are counted unless this says false.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: orders
spec:
  scaleTargetRef:
    name: orders-worker
  # The queues of the largest topic. By default, clients assign each topic by itself and start with the same consumer,
  # so further replicas would get no queue.
  maxReplicaCount: 8
  triggers:
    - type: external-push
      metadata:
        scalerAddress: gantry-scaler.gantry-system:6000
        nameServers: rocketmq-namesrv.rocketmq:9876
        topics: orders,refunds,returns
        consumerGroup: orders-workers
        lagThreshold: "300"
        includeRetry: "true"
