# Two name servers and one replica set of three Apache brokers, under the controllers of the gantry-controller chart.
# docs/failover/brokers-on-kubernetes.md has the steps. Java is started directly, so that it receives SIGTERM.
apiVersion: v1
kind: Namespace
metadata: {name: rocketmq}
---
apiVersion: v1
kind: Service
metadata: {name: rocketmq-namesrv}
spec:
  selector: {app: rocketmq-namesrv}
  ports: [{name: remoting, port: 9876}]
---
# Brokers register with every name server, so each of those needs a name.
apiVersion: v1
kind: Service
metadata: {name: namesrv}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: rocketmq-namesrv}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: namesrv}
spec:
  serviceName: namesrv
  replicas: 2
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: rocketmq-namesrv}}
  template:
    metadata: {labels: {app: rocketmq-namesrv}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: rocketmq-namesrv}}}
      securityContext: {runAsUser: 3000, runAsGroup: 3000, fsGroup: 3000}
      containers:
        - name: namesrv
          image: rocketmq-with-gantry
          command:
            - sh
            - -ec
            - >-
              exec java $JAVA_OPTIONS -Duser.home=/data -Drmq.logback.configurationFile=rmq.namesrv.logback.xml
              -cp "$ROCKETMQ_HOME/conf:$ROCKETMQ_HOME/lib/*" org.apache.rocketmq.namesrv.NamesrvStartup
          env:
            - {name: JAVA_OPTIONS, value: -Xmx512m}
          resources: {requests: {cpu: 100m, memory: 1Gi}}
          # A new name server knows no route until the brokers register again, which they do every 30 s. Their JVMs
          # can keep its old address for 30 s before that.
          readinessProbe: {tcpSocket: {port: 9876}, initialDelaySeconds: 70, periodSeconds: 5}
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, emptyDir: {}}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: namesrv}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: rocketmq-namesrv}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: broker-a}
spec:
  serviceName: broker-a
  replicas: 3
  # After an outage, the broker with the whole log may be any of them. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: rocketmq-broker, set: broker-a}}
  template:
    metadata: {labels: {app: rocketmq-broker, set: broker-a}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {set: broker-a}}}
      securityContext: {runAsUser: 3000, runAsGroup: 3000, fsGroup: 3000, fsGroupChangePolicy: OnRootMismatch}
      terminationGracePeriodSeconds: 600 # For the drain's timeout, the switch and the broker's shutdown.
      containers:
        - name: broker
          image: rocketmq-with-gantry
          command:
            - sh
            - -ec
            - |
              cat /etc/rocketmq/broker.conf - > /data/broker.conf <<END
              brokerName=$BROKER_NAME
              brokerId=-1
              brokerRole=SLAVE
              brokerIP1=$POD_IP
              brokerIP2=$POD_IP
              namesrvAddr=$NAMESRV_ADDR
              controllerAddr=$ROCKETMQ_CONTROLLER_ADDR
              END
              exec java $JAVA_OPTIONS -Duser.home=/data -Drmq.logback.configurationFile=rmq.broker.logback.xml \
                -cp "$ROCKETMQ_HOME/conf:$ROCKETMQ_HOME/lib/*" org.apache.rocketmq.broker.BrokerStartup -c /data/broker.conf
          env:
            - {name: JAVA_OPTIONS, value: "-Xmx2g -XX:MaxDirectMemorySize=2g -XX:+UseG1GC"}
            - {name: BROKER_NAME, value: broker-a}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            # The controllers read these names from the brokers, so they must resolve in every namespace.
            - name: NAMESRV_ADDR
              value: namesrv-0.namesrv.rocketmq.svc.cluster.local:9876;namesrv-1.namesrv.rocketmq.svc.cluster.local:9876
            - {name: PEERS, value: "gantry-controller-peers.gantry-system.svc.cluster.local:9878"}
            - name: ROCKETMQ_CONTROLLER_ADDR
              value: gantry-controller-0.$(PEERS);gantry-controller-1.$(PEERS);gantry-controller-2.$(PEERS)
            # The hook needs these if the controllers restrict administration.
            - name: GANTRY_ACCESS_KEY
              valueFrom: {secretKeyRef: {name: gantry-controller-operator, key: accessKey, optional: true}}
            - name: GANTRY_SECRET_KEY
              valueFrom: {secretKeyRef: {name: gantry-controller-operator, key: secretKey, optional: true}}
          resources: {requests: {cpu: "1", memory: 4Gi}}
          lifecycle:
            preStop:
              exec:
                # No broker can take over while the whole set stops, so that procedure creates this file first.
                # The pod stops even if the drain fails, and a crash election would lose more than the switch.
                command:
                  - sh
                  - -c
                  - test -e /tmp/skip-drain || gantry controller drain --host $POD_IP --timeout 240s --abort-on-loss=false
          # Ready means in sync, so an update or an eviction waits until this broker has caught up.
          readinessProbe:
            exec:
              command: [sh, -c, "gantry controller ready $BROKER_NAME --broker $POD_IP:10911"]
            periodSeconds: 5
            timeoutSeconds: 15
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: settings, mountPath: /etc/rocketmq, readOnly: true}
      volumes: [{name: settings, configMap: {name: rocketmq-broker}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 100Gi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: broker-a}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: rocketmq-broker, set: broker-a}}
