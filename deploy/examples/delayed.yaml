# Messages that are sent with a delivery time count while the brokers still hold them back, so that the workers run when
# they become due. On a cluster with ACL this needs more rights: docs/autoscaling/scaler.md, "ACL 2.0 permissions".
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
        includeDelayed: "true"
