# Rendered by tools/manifests from deploy/helm/gantry-scaler with profiles/scaler-mtls.yaml. Change those.
#   KEDA and the scaler show each other certificates (a TriggerAuthentication holds KEDA's), credentials of clusters in Secrets,
#   brokers with TLS, the exporter.
---
apiVersion: v1
kind: Namespace
metadata:
  name: gantry-system
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: gantry-scaler-exporter
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: exporter
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: gantry-scaler
      app.kubernetes.io/instance: gantry-scaler
      app.kubernetes.io/component: exporter
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - {port: metrics, protocol: TCP}

      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
  egress:
    - {}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: gantry-scaler
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: gantry-scaler
      app.kubernetes.io/instance: gantry-scaler
      app.kubernetes.io/component: scaler
  policyTypes: [Ingress, Egress]
  ingress:
    # KEDA's operator; the kubelet's probes come from the node and are not held back
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: keda
      ports:
        - {port: grpc, protocol: TCP}
    - ports:
        - {port: metrics, protocol: TCP}

      from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
    # the page is for `kubectl port-forward` and for what runs in its namespace
    - from:
        - podSelector: {}
      ports:
        - {port: http, protocol: TCP}
  egress:
    - {}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gantry-scaler
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: gantry-scaler
      app.kubernetes.io/instance: gantry-scaler
      app.kubernetes.io/component: scaler
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: gantry-scaler
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
# the pods that need a token say so
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gantry-scaler
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
data:
  scaler.yaml: |
    credentials:
      directory: /etc/gantry/credentials
    grpc:
      tls:
        certificate: /etc/gantry/tls/grpc/tls.crt
        clientCa: /etc/gantry/tls/grpc/ca.crt
        key: /etc/gantry/tls/grpc/tls.key
    rocketmq:
      tls:
        ca: /etc/gantry/tls/broker/ca.crt
---
# The scaler writes the data. The chart sets none, so that an upgrade keeps it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: gantry-scaler-state
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
---
# The page shows what scales on us: only reading, and only these.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gantry-scaler-page
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
rules:
  - apiGroups: [keda.sh]
    resources: [scaledobjects]
    verbs: [get, list, watch]
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get, list, watch]
  # `gantry init` compares a workload's replicas with its group's members.
  - apiGroups: [apps]
    resources: [deployments/scale, statefulsets/scale]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gantry-scaler-page
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gantry-scaler-page
subjects:
  - kind: ServiceAccount
    name: gantry-scaler
    namespace: gantry-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gantry-scaler-state
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [gantry-scaler-state]
    verbs: [list, watch, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gantry-scaler-state
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gantry-scaler-state
subjects:
  - kind: ServiceAccount
    name: gantry-scaler
    namespace: gantry-system
---
apiVersion: v1
kind: Service
metadata:
  name: gantry-scaler-exporter
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: exporter
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
spec:
  selector:
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/component: exporter
  ports:
    - name: metrics
      port: 5557
      targetPort: metrics
---
apiVersion: v1
kind: Service
metadata:
  name: gantry-scaler
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
spec:
  selector:
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/component: scaler
  ports:
    - name: grpc
      port: 6000
      targetPort: grpc
      appProtocol: kubernetes.io/h2c
    - name: metrics
      port: 9090
      targetPort: metrics
    - name: http
      port: 8090
      targetPort: http
---
# KEDA polls one replica. The one that receives `gantry explain` finds the others by this name.
apiVersion: v1
kind: Service
metadata:
  name: gantry-scaler-peers
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/component: scaler
  ports:
    - name: http
      port: 8090
      targetPort: http
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gantry-scaler
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: gantry-scaler
      app.kubernetes.io/instance: gantry-scaler
      app.kubernetes.io/component: scaler
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/component: scaler
        app.kubernetes.io/instance: gantry-scaler
        app.kubernetes.io/name: gantry-scaler
        app.kubernetes.io/version: "0.11.0"
      annotations:
        # a changed configuration is a new pod
        gantry/config-sha256: dec5b5dfc4e3933152f8283a53e4f5638e2867ab3224be1963124a36af14eb9f
    spec:
      serviceAccountName: gantry-scaler
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30

      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: scaler
          image: "gantry:0.11.0"
          imagePullPolicy: IfNotPresent
          args:
            - scaler
            - --config=/etc/gantry/scaler.yaml
            - --grpc-listen=:6000
            - --metrics-listen=:9090
            - --http=:8090
          env:
            - name: GANTRY_SCALER_CONFIG
              value: /etc/gantry/scaler.yaml
            - name: GANTRY_SCALER_ADDRESS
              value: gantry-scaler.gantry-system:6000
            - name: GANTRY_SCALER_NODE_LOCAL
              value: "false"
            - name: GANTRY_SCALER_PAGE
              value: 127.0.0.1:8090
            - name: GANTRY_SCALER_KEDA_NAMESPACE
              value: "keda"
            - name: GANTRY_SCALER_PEERS
              value: gantry-scaler-peers.gantry-system.svc:8090
            - name: GANTRY_SCALER_STATE
              value: gantry-system/gantry-scaler-state
          ports:
            - name: grpc
              containerPort: 6000
            - name: metrics
              containerPort: 9090
            - name: http
              containerPort: 8090
          readinessProbe:
            tcpSocket:
              port: grpc
            periodSeconds: 5
          livenessProbe:
            tcpSocket:
              port: grpc
            periodSeconds: 10
            failureThreshold: 6
          lifecycle:
            preStop:
              # until every node knows that this copy is going; then SIGTERM, and streams end with OK
              sleep:
                seconds: 3
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 50m
              memory: 64Mi
          volumeMounts:
            - name: config
              mountPath: /etc/gantry/scaler.yaml
              subPath: scaler.yaml
              readOnly: true
            - name: credentials-orders-cluster
              mountPath: /etc/gantry/credentials/orders-cluster
              readOnly: true
            - name: grpc-tls
              mountPath: /etc/gantry/tls/grpc
              readOnly: true
            - name: broker-ca
              mountPath: /etc/gantry/tls/broker
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: gantry-scaler
        - name: credentials-orders-cluster
          secret:
            secretName: rocketmq-orders
            defaultMode: 0440
        - name: grpc-tls
          secret:
            secretName: gantry-scaler-tls
            defaultMode: 0440
        - name: broker-ca
          configMap:
            name: rocketmq-ca
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: gantry-scaler
              app.kubernetes.io/instance: gantry-scaler
              app.kubernetes.io/component: scaler
---
# One copy: a second one would only ask the cluster the same again.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gantry-scaler-exporter
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: exporter
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: gantry-scaler
      app.kubernetes.io/instance: gantry-scaler
      app.kubernetes.io/component: exporter
  template:
    metadata:
      labels:
        app.kubernetes.io/component: exporter
        app.kubernetes.io/instance: gantry-scaler
        app.kubernetes.io/name: gantry-scaler
        app.kubernetes.io/version: "0.11.0"
    spec:
      serviceAccountName: gantry-scaler
      automountServiceAccountToken: false
      enableServiceLinks: false

      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: exporter
          image: "gantry:0.11.0"
          imagePullPolicy: IfNotPresent
          args:
            - exporter
            - --namesrv=rocketmq-namesrv.rocketmq:9876
            - --listen=:5557
            - --interval=15s
            - --names=all
            - --tls
            - --tls-ca=/etc/gantry/tls/broker/ca.crt
          env:
            - name: GANTRY_ACCESS_KEY
              valueFrom:
                secretKeyRef: {name: rocketmq-orders, key: accessKey}
            - name: GANTRY_SECRET_KEY
              valueFrom:
                secretKeyRef: {name: rocketmq-orders, key: secretKey}
          ports:
            - name: metrics
              containerPort: 5557
          readinessProbe:
            tcpSocket:
              port: metrics
            periodSeconds: 5
          livenessProbe:
            tcpSocket:
              port: metrics
            periodSeconds: 10
            failureThreshold: 6
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 64Mi
          volumeMounts:
            - name: broker-ca
              mountPath: /etc/gantry/tls/broker
              readOnly: true
      volumes:
        - name: broker-ca
          configMap:
            name: rocketmq-ca
