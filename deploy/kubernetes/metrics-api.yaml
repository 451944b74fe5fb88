# Rendered by tools/manifests from deploy/helm/gantry-scaler with profiles/metrics-api.yaml. Change those.
#   For clusters with the HPA alone: the scaler is a metrics API server. caBundle has to be put in.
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

    # the API server, which has no pod in most clusters; it shows a certificate
    - ports:
        - {port: metrics-api, protocol: TCP}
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
    metricsApi:
      clusters:
      - metadata:
          nameServers: rocketmq-namesrv.rocketmq:9876
        name: main
      tls:
        certificate: /etc/gantry/tls/metrics-api/tls.crt
        key: /etc/gantry/tls/metrics-api/tls.key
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
# A pod's lag is that of the queues whose consumer connects from the pod's address.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gantry-scaler-pods
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
---
# The HPA controller may read nobody's metrics unless somebody says so.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gantry-scaler-metrics-reader
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
rules:
  - apiGroups:
      - custom.metrics.k8s.io
      - external.metrics.k8s.io
    resources: ["*"]
    verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gantry-scaler-pods
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gantry-scaler-pods
subjects:
  - kind: ServiceAccount
    name: gantry-scaler
    namespace: gantry-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gantry-scaler-metrics-reader
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gantry-scaler-metrics-reader
subjects:
  - kind: ServiceAccount
    name: horizontal-pod-autoscaler
    namespace: kube-system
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
# Who a caller is: the aggregator's certificate, by the authority that this ConfigMap names.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gantry-scaler-authentication-reader
  namespace: kube-system
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: extension-apiserver-authentication-reader
subjects:
  - kind: ServiceAccount
    name: gantry-scaler
    namespace: gantry-system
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
    - name: metrics-api
      port: 443
      targetPort: metrics-api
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
        gantry/config-sha256: 294f912b15a7b8c24f75d45e9e5aae87358ce8ae7ca652ad3b1162a41a3c5ec1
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
            - --api-listen=:6443
          env:
            - name: GANTRY_SCALER_CONFIG
              value: /etc/gantry/scaler.yaml
            - name: GANTRY_SCALER_ADDRESS
              value: gantry-scaler.gantry-system:6000
            - name: GANTRY_SCALER_NODE_LOCAL
              value: "false"
            - name: GANTRY_SCALER_KEDA_NAMESPACE
              value: "keda"
            - name: GANTRY_SCALER_STATE
              value: gantry-system/gantry-scaler-state
          ports:
            - name: grpc
              containerPort: 6000
            - name: metrics
              containerPort: 9090
            - name: metrics-api
              containerPort: 6443
          readinessProbe:
            grpc:
              port: 6000
            periodSeconds: 5
          livenessProbe:
            grpc:
              port: 6000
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
            - name: metrics-api-tls
              mountPath: /etc/gantry/tls/metrics-api
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: gantry-scaler
        - name: metrics-api-tls
          secret:
            secretName: gantry-metrics-api-tls
            defaultMode: 0440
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
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata:
  name: v1beta1.external.metrics.k8s.io
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
spec:
  group: external.metrics.k8s.io
  version: v1beta1
  groupPriorityMinimum: 100
  versionPriority: 100
  caBundle: UFVUIFRIRSBBVVRIT1JJVFkgSEVSRQ==
  service:
    name: gantry-scaler
    namespace: gantry-system
    port: 443
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata:
  name: v1beta2.custom.metrics.k8s.io
  labels:
    app.kubernetes.io/component: scaler
    app.kubernetes.io/instance: gantry-scaler
    app.kubernetes.io/name: gantry-scaler
    app.kubernetes.io/version: "0.11.0"
spec:
  group: custom.metrics.k8s.io
  version: v1beta2
  groupPriorityMinimum: 100
  versionPriority: 100
  caBundle: UFVUIFRIRSBBVVRIT1JJVFkgSEVSRQ==
  service:
    name: gantry-scaler
    namespace: gantry-system
    port: 443
