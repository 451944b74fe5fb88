# An ordinary pull consumer. It scales past the topic's 4 queues only because its name server is a proxy with
# `--pull-via-pop billing --pull-via-pop-unordered billing`. Start everything with `make run-pop`.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: billing
spec:
  replicas: 0
  selector:
    matchLabels: {app: billing}
  template:
    metadata:
      labels: {app: billing}
    spec:
      containers:
        - name: worker
          image: gantry:0.11.0
          command: [gantry, consume, --topic, invoices, --group, billing, --mode, pull, --cost, 50ms, -o, json]
          env:
            - {name: NAMESRV_ADDR, value: "gantry-proxy.rocketmq:8080"}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: billing
  annotations:
    gantry/generator: '{"topic": "invoices", "messages": 6000, "start_after": "2s"}'
    gantry/hpa-sync-period: 1s
spec:
  scaleTargetRef:
    name: billing
  pollingInterval: 1
  cooldownPeriod: 5
  maxReplicaCount: 16
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        scaleUp:
          policies:
            - {type: Pods, value: 4, periodSeconds: 2}
        scaleDown:
          stabilizationWindowSeconds: 5
  triggers:
    - type: external-push
      metadata:
        scalerAddress: gantry-scaler.gantry-system:6000
        nameServers: gantry-proxy.rocketmq:8080
        topic: invoices
        consumerGroup: billing
        lagThreshold: "100"
        offsetResetPolicy: earliest
