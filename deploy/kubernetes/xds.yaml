# Rendered by tools/manifests from deploy/helm/gantry-xds with profiles/xds.yaml. Change those.
#   One cluster, plaintext, two replicas.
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
  name: gantry-xds
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: xds
    app.kubernetes.io/instance: gantry-xds
    app.kubernetes.io/name: gantry-xds
    app.kubernetes.io/version: "0.11.0"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: gantry-xds
      app.kubernetes.io/instance: gantry-xds
      app.kubernetes.io/component: xds
  policyTypes: [Ingress, Egress]
  ingress:
    # Proxies.
    - ports:
        - {port: xds, protocol: TCP}
    # Prometheus and operators.
    - from:
        - podSelector: {}
      ports:
        - {port: admin, protocol: TCP}
  egress:
    - {}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: gantry-xds
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: xds
    app.kubernetes.io/instance: gantry-xds
    app.kubernetes.io/name: gantry-xds
    app.kubernetes.io/version: "0.11.0"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: gantry-xds
      app.kubernetes.io/instance: gantry-xds
      app.kubernetes.io/component: xds
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: gantry-xds
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: xds
    app.kubernetes.io/instance: gantry-xds
    app.kubernetes.io/name: gantry-xds
    app.kubernetes.io/version: "0.11.0"
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gantry-xds
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: xds
    app.kubernetes.io/instance: gantry-xds
    app.kubernetes.io/name: gantry-xds
    app.kubernetes.io/version: "0.11.0"
data:
  mesh.yaml: |
    clusters:
      default: "rocketmq-namesrv.rocketmq:9876"
---
apiVersion: v1
kind: Service
metadata:
  name: gantry-xds
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: xds
    app.kubernetes.io/instance: gantry-xds
    app.kubernetes.io/name: gantry-xds
    app.kubernetes.io/version: "0.11.0"
spec:
  selector:
    app.kubernetes.io/name: gantry-xds
    app.kubernetes.io/instance: gantry-xds
    app.kubernetes.io/component: xds
  ports:
    - name: xds
      port: 18000
      targetPort: xds
      # As gRPC, a service mesh would answer the clients' keepalive pings in place of a dead replica.
      appProtocol: tcp
    - name: admin
      port: 18001
      targetPort: admin
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gantry-xds
  namespace: gantry-system
  labels:
    app.kubernetes.io/component: xds
    app.kubernetes.io/instance: gantry-xds
    app.kubernetes.io/name: gantry-xds
    app.kubernetes.io/version: "0.11.0"
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: gantry-xds
      app.kubernetes.io/instance: gantry-xds
      app.kubernetes.io/component: xds
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/component: xds
        app.kubernetes.io/instance: gantry-xds
        app.kubernetes.io/name: gantry-xds
        app.kubernetes.io/version: "0.11.0"
    spec:
      serviceAccountName: gantry-xds
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: gantry-xds
              app.kubernetes.io/instance: gantry-xds
              app.kubernetes.io/component: xds
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: xds
          image: "gantry:0.11.0"
          imagePullPolicy: IfNotPresent
          args:
            - xds
            - --config=/etc/gantry/xds/mesh.yaml
            - --listen=:18000
            - --admin-listen=:18001
            - --poll-interval=1s
            - --connections-max=10000
          ports:
            - name: xds
              containerPort: 18000
            - name: admin
              containerPort: 18001
          readinessProbe:
            httpGet: {path: /ready, port: admin}
            periodSeconds: 5
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {path: /healthz, port: admin}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              # Leave the Service first, so that proxies reconnect to another replica.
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
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 128Mi
          volumeMounts:
            # A subPath mount would not follow changes of the ConfigMap.
            - name: config
              mountPath: /etc/gantry/xds
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: gantry-xds
