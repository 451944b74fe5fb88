# One number out of two triggers: what both lags ask for together, one worker for 300 messages of either.
# See docs/autoscaling/operations.md, "Formulas", for the values that a formula receives.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: orders
spec:
  scaleTargetRef:
    name: orders-worker
  advanced:
    scalingModifiers:
      formula: orders + refunds
      target: "300"
  triggers:
    - type: external
      metadata:
        scalerAddress: gantry-scaler.gantry-system:6000
        nameServers: rocketmq-namesrv.rocketmq:9876
        topic: orders
        consumerGroup: orders-workers
      name: orders
    - type: external
      metadata:
        scalerAddress: gantry-scaler.gantry-system:6000
        nameServers: rocketmq-namesrv.rocketmq:9876
        topic: refunds
        consumerGroup: refunds-workers
      name: refunds
