# Workers that are sized so that no message waits over 20 s, and twins with a plain threshold.
# Start them with `make run-delay`.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: orders-worker
spec:
  replicas: 1
  selector:
    matchLabels:
      app: orders-worker
  template:
    metadata:
      labels:
        app: orders-worker
    spec:
      containers:
        - name: worker
          image: gantry
          command: ["gantry", "consume", "--topic", "orders", "--group", "orders-workers", "--cost-file", "$(COSTS)/orders-workers"]
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: orders
  annotations:
    gantry/embedded-broker: "true"
    gantry/load-command: '["$(EXAMPLE)/load", "send", "$(COSTS)"]'
    # The HPA's period and window are 15 s and 5 minutes by default. These fit a demo of four minutes.
    gantry/hpa-sync-period: 2s
spec:
  scaleTargetRef:
    name: orders-worker
  pollingInterval: 2
  minReplicaCount: 1
  maxReplicaCount: 8
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        scaleDown:
          stabilizationWindowSeconds: 10
  triggers:
    - type: external
      metadata:
        scalerAddress: gantry-scaler.gantry-system:6000
        nameServers: rocketmq-namesrv.rocketmq:9876
        topic: orders
        consumerGroup: orders-workers
        targetDelaySeconds: "20"
        lagThreshold: "400"
        offsetResetPolicy: earliest
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: orders-twin
spec:
  replicas: 1
  selector:
    matchLabels:
      app: orders-twin
  template:
    metadata:
      labels:
        app: orders-twin
    spec:
      containers:
        - name: worker
          image: gantry
          command: ["gantry", "consume", "--topic", "orders", "--group", "orders-twins", "--cost-file", "$(COSTS)/orders-twins"]
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: threshold
  annotations:
    gantry/hpa-sync-period: 2s
spec:
  scaleTargetRef:
    name: orders-twin
  pollingInterval: 2
  minReplicaCount: 1
  maxReplicaCount: 8
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        scaleDown:
          stabilizationWindowSeconds: 10
  triggers:
    - type: external
      metadata:
        scalerAddress: gantry-scaler.gantry-system:6000
        nameServers: rocketmq-namesrv.rocketmq:9876
        topic: orders
        consumerGroup: orders-twins
        lagThreshold: "380" # what a healthy worker handles in half the target
        offsetResetPolicy: earliest
