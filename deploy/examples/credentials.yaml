# A cluster with ACL and TLS, in a RocketMQ namespace. The trigger names credentials; they are a Secret that the scaler mounts
# (chart: credentials: [{name: orders-cluster, secretName: rocketmq-orders}]). No key passes through KEDA, and a rotated
# Secret needs no restart.
apiVersion: v1
kind: Secret
metadata:
  name: rocketmq-orders # in the scaler's namespace
stringData:
  accessKey: orders-reader
  secretKey: change-me
  namespaces: default # whose ScaledObjects may use the name; without it all may
  nameServers: rocketmq-namesrv.rocketmq:9876 # the only servers that a trigger may name with these keys
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: orders
spec:
  scaleTargetRef:
    name: orders-worker
  triggers:
    - type: external-push
      metadata:
        scalerAddress: gantry-scaler.gantry-system:6000
        nameServers: rocketmq-namesrv.rocketmq:9876
        topic: orders
        consumerGroup: orders-workers
        namespace: production
        lagThreshold: "300"
        tls: enable
        authMode: acl
        credentials: orders-cluster
