# Two Apache brokers of one replica set, run by the tests' own launcher with the machine's Java.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: broker}
spec:
  replicas: 2
  selector: {matchLabels: {app: broker}}
  template:
    metadata: {labels: {app: broker}}
    spec:
      nodeName: node-1
      terminationGracePeriodSeconds: 300
      containers:
        - name: broker
          image: localhost/pause:1
          command: [/launcher/rocketmq, broker-ctl, /store/$(POD_NAME), "10911", "10.200.0.1:19876", $(ROCKETMQ_CONTROLLER_ADDR)]
          args: [bindAddress=0.0.0.0, brokerIP1=$(POD_IP), brokerIP2=$(POD_IP), minInSyncReplicas=1]
          env:
            - {name: PATH, value: "/gantry:/usr/bin"}
            - {name: XDG_CACHE_HOME, value: /cache}
            - {name: ROCKETMQ_VERSION, value: "5.5.1"}
            - {name: ROCKETMQ_CONTROLLER_ADDR, value: "gantry-controller-0.gantry-controller-peers.failover.svc.cluster.local:9878"}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          readinessProbe: {tcpSocket: {port: 10911}, periodSeconds: 2}
          volumeMounts:
            - {name: store, mountPath: /store}
            - {name: launcher, mountPath: /launcher, readOnly: true}
            - {name: gantry, mountPath: /gantry, readOnly: true}
            - {name: peers, mountPath: /cache/gantry/peers, readOnly: true}
            - {name: usr, mountPath: /usr, readOnly: true}
            - {name: alternatives, mountPath: /etc/alternatives, readOnly: true}
            - {name: java, mountPath: /etc/java-17-openjdk, readOnly: true}
      volumes:
        - {name: store, hostPath: {path: /run/node/brokers, type: DirectoryOrCreate}}
        - {name: launcher, hostPath: {path: /run/launcher}}
        - {name: gantry, hostPath: {path: /run/gantry}}
        - {name: peers, hostPath: {path: /run/peers}}
        - {name: usr, hostPath: {path: /usr}}
        - {name: alternatives, hostPath: {path: /etc/alternatives}}
        - {name: java, hostPath: {path: /etc/java-17-openjdk}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: controller}
spec:
  capacity: {storage: 2Gi}
  accessModes: [ReadWriteOnce]
  local: {path: /run/node/controller}
  nodeAffinity:
    required:
      nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node-2]}]}]
