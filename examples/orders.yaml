# A burst of orders arrives, workers start from zero, the backlog falls, the workers go away again.
#
#   gantry up -f examples/orders.yaml       on one machine, in less than a minute
#   kubectl apply -f examples/orders.yaml   on a cluster with KEDA and `gantry scaler`, unmodified (docs/autoscaling/keda.md)
#
# The gantry/... annotations are for the first; a cluster carries them along without effect.
apiVersion: v1
kind: ConfigMap
metadata:
  name: orders
data:
  # equal to nameServers below: `gantry up` replaces both by the cluster that it uses
  namesrv: rocketmq-namesrv.rocketmq:9876
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: orders-worker
  labels:
    app: orders-worker
spec:
  replicas: 0
  selector:
    matchLabels:
      app: orders-worker
  template:
    metadata:
      labels:
        app: orders-worker
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: worker
          image: gantry:0.11.0 # of `make image`
          imagePullPolicy: IfNotPresent
          command: ["gantry", "consume", "--namesrv", "$(NAMESRV)", "--topic", "orders"]
          # 20 ms of pretended work a message: one worker does about 50 a second. The JSON lines let `gantry up` count
          # what was lost or delivered twice.
          args: ["--group", "orders-workers", "--mode", "pull", "--cost", "20ms", "-o", "json"]
          env:
            - name: NAMESRV
              valueFrom:
                configMapKeyRef:
                  name: orders
                  key: namesrv
          resources:
            requests:
              cpu: 50m
              memory: 64Mi
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: orders
  annotations:
    gantry/embedded-broker: "true"
    gantry/generator: '{"topic": "orders", "messages": 12000, "body_size": 256, "start_after": "2s"}'
    gantry/hpa-sync-period: 1s
spec:
  scaleTargetRef:
    name: orders-worker
  pollingInterval: 1
  cooldownPeriod: 8
  minReplicaCount: 0
  maxReplicaCount: 8
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        scaleUp:
          stabilizationWindowSeconds: 0
          policies:
            - type: Pods
              value: 4
              periodSeconds: 3
        scaleDown:
          stabilizationWindowSeconds: 5
          policies:
            - type: Percent
              value: 100
              periodSeconds: 1
  triggers:
    - type: external-push
      metadata:
        scalerAddress: gantry-scaler.gantry-system:6000
        nameServers: rocketmq-namesrv.rocketmq:9876
        topic: orders
        consumerGroup: orders-workers
        # one worker for each 300 messages that wait
        lagThreshold: "300"
        activationLagThreshold: "0"
        offsetResetPolicy: earliest
